/** The options of a raft member, and the bounds that it keeps. */
import { invariant } from '../../base/errors.js';
import {
  APPEND_BYTES_MAX,
  ELECTION_TICKS_MAX,
  ELECTION_TICKS_MIN,
  HEARTBEAT_TICKS,
  INFLIGHT_APPENDS_MAX,
  INFLIGHT_BYTES_MAX,
  KEPT_BYTES_MAX,
  KEPT_ENTRIES_MAX,
  LOG_ENTRIES_MAX,
  UNCOMMITTED_BYTES_MAX,
} from '../../base/limits.js';
import type { Member } from '../../base/member.js';
import type { Prng } from '../../base/prng.js';
import type { RaftJournal, StateMachine } from './types.js';

/** Times in ticks, sizes in bytes of entries; base/limits.ts says what each one bounds. */
export interface RaftLimits {
  readonly heartbeatTicks: number;
  /** Also the lease: a member that heard a leader this recently gives no vote against it. */
  readonly electionTicksMin: number;
  /** Also the time after which a leader without a majority, or a transfer, is given up. */
  readonly electionTicksMax: number;
  readonly inflightAppendsMax: number;
  readonly inflightBytesMax: number;
  readonly appendBytesMax: number;
  readonly uncommittedBytesMax: number;
  readonly logEntriesMax: number;
  /** Bounds of the applied entries that a log keeps for members that may still need them. */
  readonly keptEntriesMax: number;
  readonly keptBytesMax: number;
}

export interface RaftOptions {
  readonly member: Member;
  /** The voters that the cluster began with. A member that joins later is not among them. */
  readonly members: readonly Member[];
  readonly prng: Prng;
  /** Null on a first start. */
  readonly journal: RaftJournal | null;
  readonly machine: StateMachine;
  readonly preVote?: boolean;
  readonly checkQuorum?: boolean;
  /**
   * True: a heartbeat to every follower after each commit, as nats-server sends them. A follower
   * that lags is then noticed at once. Default: only to followers that hold the whole log.
   */
  readonly beatsCommits?: boolean | undefined;
  /** False: the member has no election time-outs and campaigns only when ordered to. */
  readonly timers: boolean;
  readonly limits?: Partial<RaftLimits>;
}

export function limitsOf({ limits }: RaftOptions): RaftLimits {
  const given = limits ?? {};
  const logEntriesMax = given.logEntriesMax ?? LOG_ENTRIES_MAX;
  const keptEntriesMax = given.keptEntriesMax ?? KEPT_ENTRIES_MAX;
  const all: RaftLimits = {
    heartbeatTicks: given.heartbeatTicks ?? HEARTBEAT_TICKS,
    electionTicksMin: given.electionTicksMin ?? ELECTION_TICKS_MIN,
    electionTicksMax: given.electionTicksMax ?? ELECTION_TICKS_MAX,
    inflightAppendsMax: given.inflightAppendsMax ?? INFLIGHT_APPENDS_MAX,
    inflightBytesMax: given.inflightBytesMax ?? INFLIGHT_BYTES_MAX,
    appendBytesMax: given.appendBytesMax ?? APPEND_BYTES_MAX,
    uncommittedBytesMax: given.uncommittedBytesMax ?? UNCOMMITTED_BYTES_MAX,
    logEntriesMax,
    keptEntriesMax: Math.min(keptEntriesMax, Math.floor(logEntriesMax / 2)),
    keptBytesMax: given.keptBytesMax ?? KEPT_BYTES_MAX,
  };
  invariant(all.heartbeatTicks < all.electionTicksMin, 'heartbeats come before a time-out');
  invariant(all.electionTicksMin <= all.electionTicksMax, 'the election time-out has a range');
  invariant(all.inflightAppendsMax > 0 && all.inflightBytesMax > 0, 'something may be under way');
  return all;
}
