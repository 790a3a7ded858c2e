/**
 * Turns one server's report about its copy of the mirror into what is known of that member. A
 * restarted server names itself as leader until the copy's raft group runs, although nobody elected
 * it.
 */
import type { SeenGroup, SeenStream } from '../../nats/servers/monitor.js';
import type { ReplicaObservation } from './observer.js';

export interface ServerReport {
  /** The server's name. */
  readonly server: string;
  readonly stream: SeenStream;
  /** Null: the server does not report it. */
  readonly group: SeenGroup | null;
}

export interface ObservationOptions {
  /** Whether servers of this version report a copy's place in its raft group. */
  readonly reportsGroups: boolean;
  /** The leaders that the other servers with a copy reported last. */
  readonly namedByOthers: readonly (string | null)[];
}

/** Null: nothing is known about the member at this moment. */
export function observationOf(
  { server, stream, group }: ServerReport,
  { reportsGroups, namedByOthers }: ObservationOptions,
): ReplicaObservation | null {
  const { state, leader } = stream;
  // A single copy has no group, and no other server.
  if (namedByOthers.length === 0) return { role: 'leader', term: null, state };
  if (reportsGroups) return group === null ? null : { ...group, state };
  const isLeader = leader === server && namedByOthers.includes(server);
  return { role: isLeader ? 'leader' : 'follower', term: null, state };
}
