/**
 * Checks the differences between a mirror and its origin, message by message: which ones the
 * mirror's configuration explains, and which ones nothing explains. A merge or single reads report
 * the messages; this class reads nothing itself.
 */
import { getOrInsert } from '../base/collections.js';
import { digestText, type Hasher } from '../base/hasher.js';
import { subjectOf } from '../nats/jetstream/batches.js';
import { digestParts } from '../core/stream/store.js';
import type { SeqRange, StoredMessage } from '../core/stream/types.js';
import { intersect, span, subtract } from '../core/stream/ranges.js';
import { acknowledgementOf } from './acknowledgements.js';
import { boundsOf, Findings, type DifferenceKind, type Explanation } from './findings.js';
import { LaterOnSubject } from './later-on-subject.js';
import type { MergeSink } from './merge.js';
import { differingParts, type MessagePart } from './record-compare.js';
import { Selection } from './selection.js';
import { SharedSubject } from './shared-subject.js';
import type { Facts } from './resolve-streams.js';
import { expiryOf, isBeforeStart, isOverdue, roomFor, storedBytes } from './retention.js';

export interface Example {
  readonly seq: number;
  readonly kind: DifferenceKind;
  readonly parts: readonly MessagePart[];
}

export interface ComparisonOptions extends Facts {
  readonly hasher: Hasher;
  /** Nanoseconds since 1970 by the servers' clock. */
  readonly now: () => bigint;
  /**
   * Whether every message of the mirror is reported, in order. If not, later messages explain
   * nothing.
   */
  readonly isWhole: boolean;
  /** Parts that the copy may rightly store otherwise than its origin; omitted: none. */
  readonly ownParts?: readonly MessagePart[];
  /** Called for each missing message that has no explanation. */
  readonly onMissing?: (message: StoredMessage) => void;
}

/** A message of the origin, identified by a digest of its content. */
export interface Border {
  readonly seq: number;
  readonly digest: string;
}

const EXAMPLES_MAX = 10;
/** The largest message that a server accepts. Upstream: const.go, MAX_PAYLOAD_MAX_SIZE. */
const MESSAGE_BYTES_MAX = 64 * 1024 * 1024;

export class MirrorComparison implements MergeSink {
  readonly differences = new Findings<DifferenceKind>();
  readonly explained = new Findings<Explanation>();
  examples: Example[] = [];
  /** Which parts differ in messages that both sides have. */
  readonly parts = new Findings<MessagePart>();
  /** The common part of the subjects, for each kind of finding. */
  readonly subjects = new Map<DifferenceKind | Explanation, SharedSubject>();
  readonly selection: Selection;
  /** Messages that both sides have and that were compared. */
  compared = 0;
  /** Sequences that at least one side has, counted since this object was created. */
  visited = 0;
  /** Every sequence below this one was compared. */
  next = 0;
  /** The last message that was compared and reported through `border`. */
  lastBorder: Border | null = null;
  /** Set if the mirror's message at `from` is the one that the origin has `by` sequences later. */
  shift: { readonly from: number; readonly by: number } | null = null;
  /** The mirror's first changed message. */
  #firstChanged: StoredMessage | null = null;
  readonly #options: ComparisonOptions;
  readonly #later: LaterOnSubject;
  /**
   * Messages below the mirror's first sequence that a limit on bytes may have dropped. `size` is
   * the size of the last one.
   */
  #dropped = { first: 0, last: 0, count: 0, size: 0 };
  /** Whether the limit on messages may have dropped some of `#dropped`. */
  #isDroppedPossible = false;

  constructor(options: ComparisonOptions) {
    const { mirror, hasher, isWhole } = options;
    this.#options = options;
    this.selection = new Selection(mirror.mirror);
    this.#later = new LaterOnSubject(isWhole ? mirror.maxPerSubject : 0, hasher, (seq) => {
      this.explained.tally('trimmed', seq);
    });
  }

  /** Whether subjects and payloads are compared. */
  get comparesContent(): boolean {
    return this.selection.isUnderstood && this.#options.ownParts?.includes('payload') !== true;
  }

  get wantsAlike(): boolean {
    return this.#later.isWaiting;
  }

  passed(seq: number): void {
    this.visited++;
    this.next = seq + 1;
  }

  border(message: StoredMessage): void {
    this.lastBorder = borderOf(message, this.#options.hasher);
  }

  alike(_copy: number, message: StoredMessage | null): void {
    this.compared++;
    if (message !== null) this.#later.there(message.subject);
  }

  missing(_copy: number, message: StoredMessage): void {
    const { seq } = message;
    const subject = this.selection.rewrittenBytes(message.subject) ?? message.subject;
    // This message counts towards the limit per subject, whatever happened to it since.
    this.#later.there(subject);
    const explanation = this.#explanationOf(message);
    const dependsOnOthers =
      this.#options.mirror.maxBytes > 0 || (explanation === 'unknown' && this.#limitsSubjects);
    const isOpen = dependsOnOthers && this.#isHead(seq);
    if (explanation !== null && (explanation !== 'unknown' || !isOpen)) {
      this.explained.add(explanation, seq);
      return;
    }
    if (isOpen) {
      this.#addToHead({ ...message, subject }, explanation === 'unknown');
      // Later messages on its subject explain it for certain, however full the mirror is.
      if (!this.#limitsSubjects) return;
    }
    if (!this.#later.gone(seq, subject)) {
      this.#differs('missing', message, []);
      this.#options.onMissing?.(message);
    }
  }

  /**
   * The mirror has this message and the origin does not. Deleted, purged and expired messages look
   * alike.
   */
  extra(_copy: number, message: StoredMessage): void {
    const { origin } = this.#options;
    this.#later.there(message.subject);
    if (message.seq > origin.state.last_seq) this.#differs('beyond', message, []);
    else if (isOverdue(message, this.#options.now())) this.explained.add('ttl', message.seq);
    else {
      this.explained.add('kept', message.seq);
      this.#subjectsOf('kept').add(subjectOf(message));
    }
  }

  unlike(_copy: number, reference: StoredMessage, message: StoredMessage): void {
    this.compared++;
    this.#later.there(message.subject);
    const parts = differingParts(
      reference,
      message,
      this.selection.rewrittenBytes(reference.subject),
    ).filter((part) => this.#options.ownParts?.includes(part) !== true);
    if (parts.length === 0) return;
    for (const part of parts) this.parts.add(part, message.seq);
    this.#differs('changed', reference, parts);
    this.#detectShift(reference, message);
  }

  /** A mirror that once refused a message may store all later ones under lower sequences. */
  #detectShift(reference: StoredMessage, message: StoredMessage): void {
    const first = (this.#firstChanged ??= message);
    if (this.shift !== null || first.timestamp !== reference.timestamp) return;
    if (first.seq < reference.seq && differingParts(reference, first, null).length === 0) {
      this.shift = { from: first.seq, by: reference.seq - first.seq };
    }
  }

  /** Decides the cases that had to wait for the end. A second call has no effect. */
  settle(): void {
    for (const seq of this.#later.unexplained()) this.reportMissing(seq, null);
    const { first, last, count, size } = this.#dropped;
    if (count === 0) return;
    this.#dropped = { first: 0, last: 0, count: 0, size: 0 };
    // The mirror was full, or nearly full, when it dropped the last of them.
    const { mirror, isWhole, onMissing } = this.#options;
    const mayHaveBeenFull = this.#isDroppedPossible || this.#wasFullPossible;
    const explanation =
      roomFor(size, mirror) === 0 ? 'trimmed' : mayHaveBeenFull ? 'unknown' : null;
    if (this.#limitsSubjects) {
      // A sample knows no later messages, so it leaves a doubt to the second reading.
      const isFinal = explanation === 'trimmed' || isWhole || onMissing !== undefined;
      if (explanation === null || !isFinal) return;
      for (const range of intersect(this.differences.ranges('missing'), span(first, last)))
        this.explain(range.first, explanation, range.last);
    } else if (explanation !== null) this.explained.tally(explanation, first, last, count);
    else {
      this.differences.tally('missing', first, last, count);
      this.forget('missing');
    }
  }

  get #limitsSubjects(): boolean {
    return this.#options.mirror.maxPerSubject > 0 && this.selection.isUnderstood;
  }

  /**
   * Whether all messages that the origin ever had could have filled the mirror up to its limit on
   * bytes.
   */
  get #wasFullPossible(): boolean {
    const { origin, mirror } = this.#options;
    const { bytes, num_deleted } = origin.state;
    return bytes + num_deleted * MESSAGE_BYTES_MAX >= mirror.maxBytes;
  }

  /** Records sequences that the mirror has after the end of its origin. */
  beyond({ first, last }: SeqRange): void {
    this.differences.add('beyond', first, last);
  }

  /**
   * Returns this comparison with its differences replaced by those of `again`, which read them a
   * second time.
   *
   * @param reread  explained ranges that were read again as well
   */
  confirmedBy(again: MirrorComparison, reread: readonly SeqRange[] = []): MirrorComparison {
    const confirmed = new MirrorComparison(this.#options);
    confirmed.compared = this.compared;
    confirmed.next = this.next;
    confirmed.lastBorder = this.lastBorder;
    confirmed.explained.addAll(this.explained.all());
    for (const { first, last } of reread) confirmed.explained.remove('kept', first, last);
    confirmed.explained.addAll(again.explained.all());
    confirmed.differences.addAll(again.differences.all());
    const upToEnd = span(1, again.#options.origin.state.last_seq);
    const beyond = this.differences.ranges('beyond');
    for (const { first, last } of subtract(beyond, upToEnd)) {
      confirmed.differences.add('beyond', first, last);
    }
    // Differences that are gone now stay in the report as `settled`. A replica that lacks messages
    // looks the same when it is read beside a sound leader.
    const seen = [
      ...this.differences.all().filter(({ kind }) => kind !== 'beyond'),
      ...[...intersect(beyond, upToEnd), ...reread].map((range) => ({
        ...range,
        count: range.last - range.first + 1,
      })),
    ];
    const count = seen.reduce((sum, found) => sum + found.count, 0);
    const settled = count - again.differences.total - again.explained.total;
    if (settled > 0) {
      const { first, last } = boundsOf(seen);
      confirmed.explained.tally('settled', first, last, settled);
    }
    confirmed.parts.addAll(again.parts.all());
    confirmed.shift = again.shift;
    for (const example of again.examples) confirmed.#keep(example);
    confirmed.#join(again);
    const kept = this.subjects.get('kept');
    if (kept !== undefined) confirmed.#subjectsOf('kept').join(kept);
    return confirmed;
  }

  /** Adds differences that only another reading found. */
  add(other: MirrorComparison): void {
    this.differences.addAll(other.differences.all());
    this.parts.addAll(other.parts.all());
    for (const example of other.examples) this.#keep(example);
    this.#join(other);
  }

  #join({ subjects }: MirrorComparison): void {
    for (const [kind, shared] of subjects) this.#subjectsOf(kind).join(shared);
  }

  /** Moves missing messages to the explained ones. */
  explain(first: number, explanation: Explanation, last = first): void {
    this.differences.remove('missing', first, last);
    this.explained.tally(explanation, first, last);
    this.examples = this.examples.filter(({ seq }) => seq < first || seq > last);
  }

  /** Marks the subjects of this kind as unknown. */
  forget(kind: DifferenceKind | Explanation): void {
    this.#subjectsOf(kind).forget();
  }

  #subjectsOf(kind: DifferenceKind | Explanation): SharedSubject {
    return getOrInsert(this.subjects, kind, () => new SharedSubject());
  }

  /** @param subject  null: it was not kept */
  reportMissing(seq: number, subject: string | null): void {
    this.differences.add('missing', seq);
    if (subject === null) this.forget('missing');
    else this.#subjectsOf('missing').add(subject);
    this.#keep({ seq, kind: 'missing', parts: [] });
  }

  #differs(kind: DifferenceKind, message: StoredMessage, parts: readonly MessagePart[]): void {
    this.differences.add(kind, message.seq);
    this.#subjectsOf(kind).add(subjectOf(message));
    this.#keep({ seq: message.seq, kind, parts });
  }

  #keep(example: Example): void {
    if (this.examples.length < EXAMPLES_MAX) this.examples.push(example);
  }

  #explanationOf(message: StoredMessage): Explanation | null {
    const { mirror } = this.#options;
    const { seq } = message;
    const isAtHead = mirror.state.messages === 0 || seq < mirror.state.first_seq;
    if (isBeforeStart(message, mirror.mirror, isAtHead)) return 'outOfScope';
    const expiry = expiryOf(message, mirror, this.#options.now(), isAtHead);
    if (expiry !== null) return expiry;
    const isLimited = this.#isHead(seq) && mirror.maxMessages > 0;
    const explanation = isLimited ? this.#explanationOfMaxMessages(seq) : null;
    if (explanation === 'trimmed') return explanation;
    const subject = this.selection.rewritten(subjectOf(message));
    const acknowledgement = acknowledgementOf({ ...message, subject }, mirror);
    return acknowledgement ?? explanation ?? (this.#leavesNoTrace ? 'unknown' : null);
  }

  /**
   * Whether a message can be absent without a trace: its subject is unknown and may be over the
   * limit, or the rules that select messages are unknown.
   */
  get #leavesNoTrace(): boolean {
    const { maxPerSubject, mirror } = this.#options.mirror;
    const isSelected = (mirror?.consumer?.problem ?? null) === null;
    const isCounted = maxPerSubject <= 0 || this.selection.isUnderstood;
    return !isSelected || !isCounted;
  }

  /**
   * Whether a limit may have dropped this message. A stream that discards new messages drops none.
   */
  #isHead(seq: number): boolean {
    const { discardsNew, state } = this.#options.mirror;
    return !discardsNew && seq < state.first_seq;
  }

  /**
   * The limit explains a missing message only if at least `maxMessages` came after it. Some of them
   * may be gone since, so a low count in the mirror proves nothing. Messages that the origin no
   * longer has may have counted too.
   */
  #explanationOfMaxMessages(seq: number): Explanation | null {
    const { origin, mirror } = this.#options;
    const { first_seq, last_seq, messages } = origin.state;
    const upTo = mirror.state.last_seq;
    const ofOrigin = messages - (seq - first_seq + 1) - Math.max(0, last_seq - upTo);
    const known = Math.max(mirror.state.messages, this.selection.isAll ? ofOrigin : 0);
    if (known >= mirror.maxMessages) return 'trimmed';
    return upTo - seq >= mirror.maxMessages ? 'unknown' : null;
  }

  #addToHead(copy: StoredMessage, isDoubtful: boolean): void {
    const { seq } = copy;
    const { first, count } = this.#dropped;
    const size = storedBytes(copy, this.#options.mirror);
    this.#dropped = { first: count === 0 ? seq : first, last: seq, count: count + 1, size };
    this.#isDroppedPossible ||= isDoubtful;
  }
}

export function borderOf(message: StoredMessage, hasher: Hasher): Border {
  const { seq, timestamp, subject, headers, payload } = digestParts(message, hasher);
  const text = [timestamp, subject, headers, payload].map(String).join(' ');
  return { seq, digest: digestText(hasher.hash64(Buffer.from(text))) };
}
