/**
 * A replicated consumer sends a delivery once its group has committed it. If that takes an ack wait, it counts
 * another in its place. So a busy machine loses deliveries without a fault, and uses up `max_deliver`.
 * Upstream: consumer.go, addReplicatedQueuedMsg.
 */
import { passes } from '../io/waits.js';
import { consumerGroupsOn, type GroupProgress } from '../nats/servers/monitor.js';
import type { NatsServer } from '../nats/servers/server.js';
import { POLL_MS } from '../testbed/monitor.js';
import { ACCOUNT } from '../testbed/testbed.js';
import { ALL_GROUPS, type Disturbances } from './disturbances.js';

/** Two looks take this long if a server has stood still for an ack wait. */
const LOOKS_MS_MAX = 2 * POLL_MS;

export interface Look {
  readonly fromMs: number;
  readonly untilMs: number;
  /** One entry for each replica of each consumer. */
  readonly groups: readonly GroupProgress[];
}

/** Resolves after the signal. */
export async function watchCommits(
  servers: readonly NatsServer[],
  disturbances: Pick<Disturbances, 'slow'>,
  signal: AbortSignal,
): Promise<void> {
  let before: Look | null = null;
  do {
    const fromMs = Date.now();
    const groups = await Promise.all(servers.map((server) => consumerGroupsOn(server, ACCOUNT)));
    const look = { fromMs, untilMs: Date.now(), groups: groups.flat() };
    if (before !== null)
      for (const group of slowGroups(before, look))
        disturbances.slow(group, { fromMs: before.fromMs, untilMs: look.untilMs });
    before = look;
  } while (await passes(POLL_MS, signal));
}

/** Those whose leader was replaced or has yet to apply what it had proposed, or all if a server was late to answer. */
export function slowGroups(before: Look, after: Look): string[] {
  if (after.untilMs - before.fromMs > LOOKS_MS_MAX) return [ALL_GROUPS];
  const leaders = new Map(
    before.groups.filter(({ role }) => role === 'leader').map((each) => [each.name, each]),
  );
  const slow = after.groups.filter(({ name, role, term, applied }) => {
    const leader = leaders.get(name);
    return leader && (term > leader.term || (role === 'leader' && applied < leader.proposed));
  });
  return [...new Set(slow.map(({ name }) => name))];
}
