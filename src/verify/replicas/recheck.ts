/**
 * Reads the replicas again where they differed, after a moment. A follower may have lagged, or a
 * message may have come or gone between two readings. Every replica applies the stream's limits
 * within seconds, so a limit explains only a difference that goes away. Replicas are identified by
 * their index in `servers`.
 */
import { batchOf } from '../../nats/jetstream/batches.js';
import { closeAll } from '../../nats/jetstream/stream-reader.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import { readMessage } from '../../core/stream/layout.js';
import type { SeqRange, StoredMessage } from '../../core/stream/types.js';
import {
  countOf,
  intersect,
  setOf,
  span,
  subtract,
  type Ranges,
} from '../../core/stream/ranges.js';
import { Findings } from '../findings.js';
import { merge } from '../merge.js';
import type { MessagePart } from '../record-compare.js';
import type { ReplicaAccess, ReplicaReader } from './access.js';
import {
  isDifference,
  kindOf,
  NONE,
  ReplicaComparison,
  UNREAD,
  type Held,
  type Pattern,
} from './comparison.js';
import { explanationOf, type ReplicaExplanation, type ReplicatedStream } from './facts.js';

/** The result of the second reading. */
export interface Rechecked {
  readonly differences: Findings<Pattern>;
  readonly explained: Findings<ReplicaExplanation>;
  /** Missing on a replica that is not current. These messages may still arrive. */
  readonly behind: Findings<Pattern>;
  /** Seen only once, because a replica could not be read again. */
  readonly unconfirmed: Ranges;
  /** The first differences, with the messages held there. */
  readonly examples: readonly HeldExample[];
  /** For each part, the number of sequences at which it differs. */
  readonly parts: Readonly<Record<MessagePart, number>>;
}

export interface HeldExample {
  readonly seq: number;
  /** By index of the server; null: no message there, or not read. */
  readonly held: readonly (StoredMessage | null)[];
  readonly pattern: Pattern;
}

/** How many times the differences are read again, a moment apart. Above `MANY` sequences, once. */
const ROUNDS = 3;
const ROUND_AFTER_MS = 1_000;
const MANY = 200_000;
/**
 * If a limit may explain a difference, one more reading follows after this time. By then every
 * replica has applied the limit.
 */
const LIMITS_AFTER_MS = 10_000;
/** Ranges closer together than this are read in one go. */
const NEAR = 10_000;
const WINDOWS_MAX = 100;
const EXAMPLES_MAX = 10;

const NOTHING_FOUND: Rechecked = {
  differences: new Findings(),
  explained: new Findings(),
  behind: new Findings(),
  unconfirmed: [],
  examples: [],
  parts: { time: 0, subject: 0, headers: 0, payload: 0 },
};

/**
 * @param servers  those that were read
 * @param found  sequences at which they differed
 *
 * Errors: timeout, originRefused.
 */
export async function recheckReplicas(
  access: ReplicaAccess,
  servers: readonly string[],
  found: Ranges,
): Promise<Rechecked> {
  const explained = new Findings<ReplicaExplanation>();
  // Without differences there is nothing to read again, so do not wait for followers.
  if (found.length === 0) return NOTHING_FOUND;
  const rounds = countOf(found) > MANY ? 1 : ROUNDS;
  const limited = new Findings<ReplicaExplanation>();
  let left = found;
  for (let round = 1; ; round++) {
    await access.pauseMs(round > rounds ? LIMITS_AFTER_MS : ROUND_AFTER_MS);
    const look = new RecheckRound(access, servers, await access.settled());
    await look.at(left);
    const { differences, behind, unconfirmed, comparison } = look;
    const open = setOf([...look.judged(), ...unconfirmed]).ranges();
    tallySettled(explained, limited, subtract(left, open), look.agreed.ranges());
    limited.addAll(look.limited.all());
    left = open;
    const isLimited = look.limited.total > 0;
    if (left.length === 0 || round > rounds || (round === rounds && !isLimited)) {
      const { parts } = comparison;
      const examples = look.examples.filter(({ seq, pattern }) => differences.has(pattern, seq));
      return { differences, explained, behind, unconfirmed, examples, parts };
    }
  }
}

/**
 * Explains the differences that went away. If all replicas hold the message now, it came late. If
 * none does, a limit may have removed it.
 */
function tallySettled(
  explained: Findings<ReplicaExplanation>,
  limited: Findings<ReplicaExplanation>,
  settled: Ranges,
  agreed: Ranges,
): void {
  let rest = subtract(settled, agreed);
  const tally = (kind: ReplicaExplanation, ranges: Ranges): void => {
    for (const { first, last } of ranges) explained.tally(kind, first, last);
  };
  tally('settled', intersect(settled, agreed));
  for (const { kind, ranges } of limited.all()) {
    tally(kind, intersect(rest, ranges ?? []));
    rest = subtract(rest, ranges ?? []);
  }
  tally('settled', rest);
}

/** One reading of all remaining differences. */
class RecheckRound {
  readonly differences = new Findings<Pattern>();
  readonly behind = new Findings<Pattern>();
  /** Differences that a limit explains if they go away. */
  readonly limited = new Findings<ReplicaExplanation>();
  /** Sequences at which all replicas hold the same. */
  readonly agreed = new IntervalSet();
  readonly unconfirmed: SeqRange[] = [];
  readonly examples: HeldExample[] = [];
  readonly comparison: ReplicaComparison;
  readonly #access: ReplicaAccess;
  readonly #servers: readonly string[];
  readonly #stream: ReplicatedStream;
  /** By index of the server. */
  readonly #isCurrent: readonly boolean[];
  #sources: readonly ReplicaReader[] = [];
  #wanted = setOf([]);

  constructor(access: ReplicaAccess, servers: readonly string[], stream: ReplicatedStream) {
    this.#access = access;
    this.#servers = servers;
    this.#stream = stream;
    this.#isCurrent = servers.map((server) => {
      const replica = stream.replicas.find((each) => each.server === server);
      return replica?.isCurrent === true && !replica.isOffline;
    });
    this.comparison = new ReplicaComparison({
      replicas: servers.length,
      isUnread: (replica, seq) => seq > this.#sources[replica]!.readTo,
      isWanted: (seq) => this.#wanted.has(seq),
      onAgreement: (seq) => {
        this.agreed.add(seq, seq);
      },
      onDifference: (seq, pattern, held) => {
        this.#judge(seq, pattern, held);
      },
    });
  }

  async at(ranges: Ranges): Promise<void> {
    this.#wanted = setOf(ranges);
    for (const window of windowsOf(ranges)) await this.#read(window, ranges);
  }

  /** The sequences at which the replicas still disagree. */
  judged(): SeqRange[] {
    return setOf([...this.differences.sequences(), ...this.behind.sequences()]).ranges();
  }

  async #read(window: SeqRange, ranges: Ranges): Promise<void> {
    const sources = await this.#access.open(this.#servers, window);
    try {
      this.#sources = sources;
      await merge(sources[0]!, sources.slice(1), this.comparison);
      const readTo = sources.reduce((lowest, each) => Math.min(lowest, each.readTo), Infinity);
      if (readTo >= window.last) return;
      const unread = intersect(ranges, span(Math.max(readTo + 1, window.first), window.last));
      for (const range of subtract(unread, this.judged())) this.unconfirmed.push(range);
    } finally {
      await closeAll(sources);
    }
  }

  #judge(seq: number, pattern: Pattern, held: Held): void {
    const { facts } = this.#stream;
    if (this.examples.length < EXAMPLES_MAX) {
      this.examples.push({ seq, pattern, held: held.map(copied) });
    }
    const message = held.find((each) => each !== null);
    if (kindOf(pattern) === 'changed' || message === undefined) this.differences.add(pattern, seq);
    else if (!isDifference(this.#withoutLate(pattern))) this.behind.add(pattern, seq);
    else {
      this.differences.add(pattern, seq);
      const explanation = explanationOf(message, facts, this.#access.now());
      if (explanation !== null) this.limited.add(explanation, seq);
    }
  }

  /** Ignores missing messages on a replica that is not current. */
  #withoutLate(pattern: Pattern): Pattern {
    return Array.from(pattern, (held, at) =>
      held === NONE && !this.#isCurrent[at]! ? UNREAD : held,
    ).join('');
  }
}

/** Copies a message, because its views are valid only during the call. */
function copied(message: StoredMessage | null): StoredMessage | null {
  if (message === null) return null;
  return readMessage(batchOf([message]).bytes, 0);
}

/** Merges the ranges into a few windows that cover them all. */
function windowsOf(ranges: Ranges): SeqRange[] {
  if (ranges.length === 0) return [];
  const whole = ranges.at(-1)!.last - ranges[0]!.first + 1;
  const near = Math.max(NEAR, whole / WINDOWS_MAX);
  const windows: SeqRange[] = [];
  for (const { first, last } of ranges) {
    const before = windows.at(-1);
    if (before === undefined || first - before.last > near) windows.push({ first, last });
    else windows[windows.length - 1] = { first: before.first, last };
  }
  return windows;
}
