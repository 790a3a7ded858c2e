/**
 * Judges the messages of one source that have no copy in the target. A copy would have been stored
 * between the copies of its neighbours. A rule of the target explains its absence only if the target
 * has an empty sequence there, and if the rule can have removed a message at that place and time.
 * What depends on the other sources is left to across-sources.ts.
 */
import { getOrInsert } from '../../base/collections.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { StoredMessage } from '../../core/stream/types.js';
import { subjectOf } from '../../nats/jetstream/batches.js';
import { nanosecondsOf } from '../../nats/jetstream/descriptions.js';
import { acknowledgementOf } from '../acknowledgements.js';
import type { Explanation } from '../findings.js';
import { headerOf } from '../record-compare.js';
import { CLOCK_SLACK_NS, discardsOld, expiryOf, roomFor, storedBytes } from '../retention.js';
import type { SourceCheck } from './source-check.js';
import { sourceHeaderBytes } from './source-header.js';
import type { Position } from './target.js';

/** The part of the target in which a copy would lie. */
export interface Gap {
  readonly after: Position;
  readonly before: Position;
  /** True: no later copy exists, and `before` is the end of the target. */
  readonly isTail: boolean;
}

/** How many more absent messages, and ids of removed ones, all sources together may remember. */
export interface Capacity {
  messages: number;
  ids: number;
}

export interface Absent {
  readonly seq: number;
  readonly gap: Gap;
  readonly originalSubject: string;
  /** The subject of its copy; null: the transform is not supported. */
  readonly subject: string | null;
  /** Its `Nats-Msg-Id`, if the target drops duplicates. */
  readonly id: string | null;
  /** The size of its copy in the target's store. */
  readonly bytes: number;
  /** The earliest time and the lowest sequence at which its copy can have been stored. */
  readonly earliest: bigint;
  readonly lowest: number;
  /** Whether the target has certainly moved past it, so that it will not arrive any more. */
  readonly isPassed: boolean;
  readonly mayHaveBeenStored: boolean;
  /** Whether it removed all earlier messages from the target, if it was stored. */
  readonly rollsUpAll: boolean;
  /** Whether its copy can have been below the target's first message. */
  readonly isAtHead: boolean;
  /** The limit on age that can have removed its copy; `unknown`: only in a restored target. */
  readonly expiry: 'expired' | 'ttl' | 'unknown' | null;
}

interface Claims {
  passed: number;
  /** Only the removal of a copy would show that the target has moved past these. */
  inferred: number;
  last: { readonly seq: number; readonly explanation: Explanation } | null;
}

/** The absent messages of a subject that wait for successors, and the count of all its messages. */
interface SubjectQueue {
  seen: number;
  readonly waiting: { readonly absent: Absent; readonly nth: number }[];
}

export class Absences {
  readonly check: SourceCheck;
  /** Messages that another message in the target may yet explain. */
  readonly deferred = new Set<Absent>();
  /** Messages that only `max_msgs` or `max_bytes` can explain, and the last of them. */
  readonly head = new IntervalSet();
  lastOfHead: Absent | null = null;
  /** How many copies are taken to have been below the target's first message, and the last one. */
  readonly belowFirst: { count: number; withId: number; last: Absent | null } = {
    count: 0,
    withId: 0,
    last: null,
  };
  /** The ids of removed copies, each with the latest time at which it can have been stored. */
  readonly removedIds = new Map<string, bigint>();
  /** Copies that may have been stored, those that left room behind, and the bytes of that room. */
  readonly removed = { count: 0, freedMessages: 0, freedBytes: 0, largestAtHead: 0 };
  /** The explained messages that each need an empty sequence of the target, and the last one. */
  readonly claims: Claims = { passed: 0, inferred: 0, last: null };
  /** The target's sequence below which a rollup that is gone itself can have removed everything. */
  rolledUpBelow = 0;
  readonly #capacity: Capacity;
  readonly #bySubject = new Map<string, SubjectQueue>();
  /** Messages of the current gap that each need a sequence of the target. */
  #inGap = 0;

  constructor(check: SourceCheck, capacity: Capacity) {
    this.check = check;
    this.#capacity = capacity;
  }

  /** Call for each copy, in order with `add`. */
  endGap(copy: StoredMessage): void {
    this.#inGap = 0;
    if (this.#bySubject.size > 0) this.#supersede(subjectOf(copy));
  }

  add(original: StoredMessage, gap: Gap): void {
    const absent = this.#describe(original, gap);
    const { id, subject, mayHaveBeenStored } = absent;
    const { maxPerSubject, allowsRollup } = this.check.target.facts;
    if (id === null) this.#inGap++;
    if (mayHaveBeenStored) {
      this.removed.count++;
      if (subject !== null) this.#supersede(subject);
      if (this.#explainAtOnce(absent)) return;
    }
    const mayBeReplaced = mayHaveBeenStored && (maxPerSubject > 0 || allowsRollup);
    if (id === null && !mayBeReplaced) this.conclude(absent, false);
    else if (this.#capacity.messages === 0) this.conclude(absent, true);
    else this.#defer(absent);
  }

  explain(absent: Absent, explanation: Explanation): void {
    this.#release(absent);
    this.check.comparison.explained.tally(explanation, absent.seq);
    if (explanation === 'deduplicated') {
      // Messages in flight may be duplicates too.
      this.check.mayArriveUnseen ||= this.check.isGrowing;
      if (absent.mayHaveBeenStored) this.removed.count--;
      return;
    }
    this.#rememberId(absent);
    this.#claim(absent, explanation);
    if (absent.rollsUpAll) this.rolledUpBelow = Math.max(this.rolledUpBelow, absent.gap.before.seq);
    if (explanation !== 'expired') this.removed.freedBytes += absent.bytes;
    else if (!this.#mayBeReplacedHigher(absent)) this.#countBelowFirst(absent);
    if (explanation === 'ttl' || explanation === 'acknowledged') this.removed.freedMessages++;
  }

  /**
   * Judges a message that no other message explains.
   *
   * @param isDoubtful  whether such a message may have existed
   */
  conclude(absent: Absent, isDoubtful: boolean): void {
    const { comparison, pending, target } = this.check;
    const { seq } = absent;
    this.#release(absent);
    if (absent.isAtHead && discardsOld(target.facts)) {
      this.#addToHead(absent, isDoubtful);
      return;
    }
    if (absent.mayHaveBeenStored) {
      this.removed.freedMessages++;
      this.removed.freedBytes += absent.bytes;
    }
    const isUnknown = isDoubtful || this.#leavesNoTrace(absent);
    if (!absent.isPassed) {
      pending.add(seq, seq);
      this.check.mayArriveUnseen ||= isUnknown;
    } else if (isUnknown) comparison.explained.add('unknown', seq);
    else comparison.reportMissing(seq, absent.originalSubject);
  }

  /** Takes back the explanation of the last message in `belowFirst`. */
  retractLast(isCertain: boolean): void {
    const { comparison, pending } = this.check;
    const { seq, expiry, isPassed, originalSubject } = this.belowFirst.last!;
    if (expiry === 'expired') comparison.explained.tally(expiry, seq, seq, -1);
    else this.head.remove(seq, seq);
    if (!isCertain) comparison.explained.add('unknown', seq);
    else if (isPassed) comparison.reportMissing(seq, originalSubject);
    else pending.add(seq, seq);
  }

  #describe(original: StoredMessage, gap: Gap): Absent {
    const {
      target: { facts },
      status,
      comparison,
      source,
    } = this.check;
    const { after, before, isTail } = gap;
    const { seq, timestamp, headers } = original;
    const originalSubject = subjectOf(original);
    const subject = comparison.selection.rewritten(originalSubject);
    const isPassed = !isTail || seq <= status.seq;
    // An interest stream skips a message that nobody wants, and does not record when.
    const isInTime =
      facts.retention === 'interest' || timestamp <= before.timestamp + CLOCK_SLACK_NS;
    const mayHaveArrived =
      isPassed ||
      (!status.isExact && status.isConnected && isInTime && !this.check.refuses(original));
    const mayHaveBeenStored = mayHaveArrived && this.#inGap < before.removed - after.removed;
    const lowest = after.seq + this.#inGap + 1;
    const { first_seq, first_ts, messages } = facts.state;
    const renamedBytes = Buffer.byteLength(subject ?? originalSubject) - original.subject.length;
    const earliest = timestamp > after.timestamp ? timestamp : after.timestamp;
    const isAtHead =
      mayHaveBeenStored &&
      lowest < first_seq &&
      (messages === 0 || timestamp <= nanosecondsOf(first_ts) + CLOCK_SLACK_NS);
    return {
      seq,
      gap,
      originalSubject,
      subject,
      id: facts.duplicateWindowNs > 0n ? headerOf(headers, 'Nats-Msg-Id') : null,
      bytes: storedBytes(original, facts) + renamedBytes + sourceHeaderBytes(original, source),
      earliest,
      lowest,
      isPassed,
      mayHaveBeenStored,
      rollsUpAll: facts.allowsRollup && headerOf(headers, 'Nats-Rollup') === 'all',
      isAtHead,
      expiry: this.#expiryOf({ ...original, timestamp: earliest }, isAtHead),
    };
  }

  /** A copy ages from its arrival, so it is older than the target only if that was restored. */
  #expiryOf(copy: StoredMessage, isAtHead: boolean): Absent['expiry'] {
    const { facts, now } = this.check.target;
    const { created, state } = facts;
    const expiry = expiryOf(copy, facts, now, isAtHead);
    if (expiry === null || copy.timestamp >= created) return expiry;
    const isRestored = state.messages > 0 && nanosecondsOf(state.first_ts) < created;
    if (isRestored) return expiry;
    return expiryOf({ ...copy, timestamp: created }, facts, now, isAtHead) ?? 'unknown';
  }

  /** Applies the rules that need no other message. False: none of them explains this one. */
  #explainAtOnce(absent: Absent): boolean {
    const { facts, isRolledUp } = this.check.target;
    const { isAtHead, expiry, bytes } = absent;
    if (expiry !== null && expiry !== 'unknown') this.explain(absent, expiry);
    else if (this.#acknowledgement(absent) === 'acknowledged') this.explain(absent, 'acknowledged');
    else if (isAtHead && isRolledUp) this.explain(absent, 'trimmed');
    else if (isAtHead && roomFor(bytes, facts) === 0 && !this.#mayBeReplacedHigher(absent))
      this.#addToHead(absent, false);
    else return false;
    return true;
  }

  #acknowledgement({ subject, lowest, gap }: Absent): 'acknowledged' | 'unknown' | null {
    return acknowledgementOf(
      { subject, seq: lowest, timestamp: gap.before.timestamp },
      this.check.target.facts,
    );
  }

  #leavesNoTrace(absent: Absent): boolean {
    const { mirror, maxPerSubject } = this.check.mirror;
    if ((mirror?.consumer?.problem ?? null) !== null) return true;
    if (!absent.mayHaveBeenStored) return false;
    if (absent.expiry === 'unknown') return true;
    return (absent.subject === null && maxPerSubject > 0) || this.#acknowledgement(absent) !== null;
  }

  /** Whether its copy can have been above the target's first message until another replaced it. */
  #mayBeReplacedHigher({ gap }: Absent): boolean {
    const { maxPerSubject, allowsRollup, state } = this.check.target.facts;
    return (maxPerSubject > 0 || allowsRollup) && gap.before.removed >= state.first_seq;
  }

  #addToHead(absent: Absent, isDoubtful: boolean): void {
    const { seq, bytes } = absent;
    this.head.add(seq, seq);
    if (!isDoubtful && absent.subject !== null) this.#countBelowFirst(absent);
    this.#rememberId(absent);
    this.#claim(absent, 'trimmed');
    this.removed.largestAtHead = Math.max(this.removed.largestAtHead, bytes);
    if (seq === this.head.last) this.lastOfHead = absent;
  }

  #countBelowFirst(absent: Absent): void {
    this.belowFirst.count++;
    if (absent.id !== null) this.belowFirst.withId++;
    if (absent.seq > (this.belowFirst.last?.seq ?? 0)) this.belowFirst.last = absent;
  }

  /** A duplicate takes no sequence, and a recent message may still be in flight. */
  #claim({ seq, id, isPassed, earliest }: Absent, explanation: Explanation): void {
    const { claims, check } = this;
    if (id !== null) return;
    if (isPassed) claims.passed++;
    else if (!check.target.isRecent(earliest)) claims.inferred++;
    else return;
    if (seq > (claims.last?.seq ?? 0)) claims.last = { seq, explanation };
  }

  #rememberId({ id, gap }: Absent): void {
    if (id === null || this.#capacity.ids === 0) return;
    this.#capacity.ids--;
    const latest = gap.isTail ? this.check.target.now : gap.before.timestamp;
    if (latest > (this.removedIds.get(id) ?? 0n)) this.removedIds.set(id, latest);
  }

  #defer(absent: Absent): void {
    const { subject, mayHaveBeenStored } = absent;
    this.#capacity.messages--;
    this.deferred.add(absent);
    if (subject === null || !mayHaveBeenStored || this.check.mirror.maxPerSubject <= 0) return;
    const queue = getOrInsert(this.#bySubject, subject, () => ({ seen: 0, waiting: [] }));
    queue.waiting.push({ absent, nth: queue.seen });
  }

  #release(absent: Absent): void {
    if (this.deferred.delete(absent)) this.#capacity.messages++;
  }

  /** Counts a later message of this source towards `max_msgs_per_subject`. */
  #supersede(subject: string): void {
    const queue = this.#bySubject.get(subject);
    if (queue === undefined) return;
    const { waiting } = queue;
    if (++queue.seen - waiting[0]!.nth < this.check.mirror.maxPerSubject) return;
    this.explain(waiting.shift()!.absent, 'trimmed');
    if (waiting.length === 0) this.#bySubject.delete(subject);
  }
}
