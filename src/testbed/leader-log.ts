/** Reads from a server's log when it became a leader. No other source has the exact times. */
import type { TimedEvent } from '../run/events.js';

/** Only the new leader logs this. Upstream: jetstream_cluster.go, process…LeaderChange. */
const NEW_LEADER = /(\d{4}\/\d\d\/\d\d [\d:.]+) \[INF\] .* new \w+ leader for '(.*)'/g;

/**
 * The times are milliseconds since 1970.
 *
 * @param account  null: all accounts
 */
export function leadersIn(slot: string, log: string, account: string | null): TimedEvent[] {
  return [...log.matchAll(NEW_LEADER)].flatMap(([, time = '', path = '']) => {
    const [owner, stream = '', consumer = null] = path.split(' > ');
    if (account !== null && owner !== account) return [];
    const atMs = Date.parse(time.replaceAll('/', '-').replace(' ', 'T'));
    return { atMs, body: { kind: 'leader', slot, stream, consumer } };
  });
}
