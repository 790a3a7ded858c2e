/** Finds mirrors and sources that may not have copied everything yet. */
import { listOf, numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { MET, type Look } from '../../testbed/until.js';

/**
 * Whether a server reads this consumer, for a mirror or a source. Its traffic passes no proxy. Since
 * 2.14 the consumer is durable if the origin is a work queue or an interest stream.
 */
export function feedsCopy({ config }: Json): boolean {
  const { ack_policy: policy, sourcing, direct } = objectOf(config);
  return policy === 'flow_control' || sourcing === true || direct === true;
}

/**
 * A copy that has lost its origin still reports its old lag. So it must also have heard from the
 * origin since the given time, at least by a heartbeat.
 */
export async function lookAtCopies(admin: JetStreamAdmin, sinceMs: number): Promise<Look<void>> {
  const names = await admin.streamNames();
  for (const name of names.length > 1 ? names : []) {
    const askedMs = Date.now();
    const { mirror, sources } = await admin.streamInfo(name);
    for (const { name: from, external, lag, active } of [objectOf(mirror), ...listOf(sources)]) {
      const origin = textOf(from);
      if (external !== undefined || !names.includes(origin)) continue;
      // In nanoseconds, and -1 before the first contact.
      const silentMs = typeof active === 'number' ? active / 1e6 : -1;
      const hasHeard = silentMs >= 0 && askedMs - silentMs > sinceMs;
      if (!hasHeard || numberOf(lag) > 0)
        return { seen: `${name} has not caught up with ${origin}` };
    }
  }
  return MET;
}
