/** The state of the verification of one source, at either depth. Each source fails on its own. */
import { toErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { numberOf } from '../../base/json.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { StoredMessage } from '../../core/stream/types.js';
import { UNKNOWN_BACKLOG } from '../backlog.js';
import { MirrorComparison } from '../comparison.js';
import { withConsumerRules } from '../feeding-consumer.js';
import { factsUnlessAbsent, type Side } from '../resolve-streams.js';
import { isTtlRaised, withoutTtl } from '../retention.js';
import { absentStream, type StreamFacts } from '../stream-facts.js';
import { statusOf, type Source, type SourceStatus } from './source-config.js';
import { withoutSourceHeader, type SourceHeader } from './source-header.js';
import type { Target } from './target.js';

const NOTHING_HELD = { count: 0, first: 0, last: 0, since: 0n };

/** All sequences are those of the source. */
export class SourceCheck {
  readonly source: Source;
  readonly side: Side;
  readonly target: Target;
  /** What the target's server reported at the start. */
  readonly status: SourceStatus;
  /** Messages that have not arrived in the target, as far as they were read. */
  readonly pending = new IntervalSet();
  readonly notes: string[] = [];
  origin: StreamFacts;
  /** The target, described as a mirror of this source. */
  mirror: StreamFacts;
  comparison: MirrorComparison;
  /** The copies that were read, and when the first one was stored. */
  held = { ...NOTHING_HELD };
  /** The last sequence that the target is known to have passed. */
  reached = 0;
  /** Whether pending messages can arrive without leaving a trace in the target. */
  mayArriveUnseen = false;
  /** Whether a pending message is one that the target refuses. */
  isStuck = false;
  /** Whether all pending messages are so recent that they may be on their way. */
  isInFlight = false;
  /** Whether messages were published to the source while it was read. */
  isGrowing = false;
  backlog = UNKNOWN_BACKLOG;
  /** Why the verification of this source ended early; null: it did not. */
  failure: string | null = null;
  readonly #hasher: Hasher;

  constructor(source: Source, side: Side, target: Target, hasher: Hasher) {
    this.source = source;
    this.side = side;
    this.target = target;
    this.#hasher = hasher;
    this.status = statusOf(source, target.start);
    this.origin = { ...absentStream(side.stream), exists: true };
    this.mirror = { ...target.start, mirror: source.mirror };
    this.comparison = this.#newComparison();
  }

  get isActive(): boolean {
    return this.failure === null && this.origin.exists;
  }

  /** Whether the target stores the sum of its sources' counters in place of their values. */
  get sumsCounters(): boolean {
    return this.mirror.config['allow_msg_counter'] === true;
  }

  /** Whether the message is too large for the target, even before it gets the source's header. */
  refuses(original: StoredMessage): boolean {
    const limit = numberOf(this.mirror.config['max_msg_size']);
    return limit > 0 && original.payload.length > limit;
  }

  /** Runs a step unless an earlier one failed. An error of a server is kept as `failure`. */
  async attempt(step: () => Promise<void>): Promise<void> {
    if (!this.isActive) return;
    try {
      await step();
    } catch (error) {
      const { code, message } = toErrorData(error);
      if (code !== 'timeout' && code !== 'originRefused') throw error;
      this.failure = message;
    }
  }

  async describe(): Promise<void> {
    this.origin = await factsUnlessAbsent(this.side);
    this.mirror = await withConsumerRules(this.side.access.api, this.mirror);
    this.reset();
  }

  reset(): void {
    this.comparison = this.#newComparison();
    this.held = { ...NOTHING_HELD };
  }

  /** @param original  null: the source has no message at the sequence that the copy names */
  compare(
    original: StoredMessage | null,
    stored: StoredMessage,
    { seq, rest }: SourceHeader,
  ): void {
    const { timestamp, subject, payload } = stored;
    const copy = { seq, timestamp, subject, headers: rest, payload };
    if (original === null) this.comparison.extra(0, copy);
    else if (isTtlRaised(original, copy, this.mirror))
      this.comparison.unlike(0, withoutTtl(withoutSourceHeader(original)), withoutTtl(copy));
    else this.comparison.unlike(0, withoutSourceHeader(original), copy);
    const { held } = this;
    if (held.count++ === 0) held.since = timestamp;
    if (held.first === 0 || seq < held.first) held.first = seq;
    if (seq > held.last) held.last = seq;
  }

  /** Reports a position of the target that lies above the source's last sequence. */
  checkEnd(position: number): void {
    const first = this.origin.state.last_seq + 1;
    if (position >= first) this.comparison.beyond({ first, last: position });
  }

  #newComparison(): MirrorComparison {
    return new MirrorComparison({
      origin: this.origin,
      mirror: this.mirror,
      hasher: this.#hasher,
      isWhole: false,
      now: () => this.target.now,
      // A copy has the time of its arrival.
      ownParts: this.sumsCounters ? ['time', 'headers', 'payload'] : ['time'],
    });
  }
}
