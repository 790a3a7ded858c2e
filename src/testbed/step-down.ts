/** Finds and moves the leaders of streams and consumers. */
import { ruleError } from '../base/errors.js';
import type { Json } from '../base/json.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import type { KitClient } from './client.js';
import { MET, seenInError, until, type Look } from './until.js';

/** A leader that still leads after this time is asked again, because it may have been re-elected. */
const ASK_AGAIN_MS = 2_000;

/** Null: there is no leader. A single server does not always name itself. */
export function leaderIn(info: Json, servers: readonly string[]): string | null {
  return servers.length === 1 ? servers[0]! : placementOf(info).leader;
}

export function isReplicated(info: Json): boolean {
  return placementOf(info).followers.length > 0;
}

/**
 * Resolves when another server leads. Errors: usage, if there is only one replica; timeout.
 *
 * @param consumer  null: the leader of the stream itself steps down
 */
export function moveLeader(
  client: KitClient,
  { stream, consumer }: { readonly stream: string; readonly consumer: string | null },
  old: string,
): Promise<void> {
  const name = consumer ?? stream;
  let askedMs = -Infinity;
  const look = (): Promise<Look<void>> =>
    client.ask(async (admin) => {
      const info = await (consumer === null
        ? admin.streamInfo(stream)
        : admin.consumerInfo(stream, consumer));
      const { leader } = placementOf(info);
      if (leader !== null && leader !== old) return MET;
      if (askedMs === -Infinity && !isReplicated(info)) {
        throw ruleError('stepDown', `${name} has one replica, so no other server can lead it`);
      }
      if (leader === null) return { seen: 'no leader' };
      if (Date.now() - askedMs > ASK_AGAIN_MS) {
        askedMs = Date.now();
        await (consumer === null
          ? admin.stepDown(stream, null)
          : admin.stepDownConsumer(stream, consumer));
      }
      return { seen: `${old} leads` };
    });
  return until(`the leader of ${name} to step down`, {}, () => look().catch(seenInError));
}
