/**
 * Reads one source in step with the copies that the target holds of it. Copies normally come in
 * rising order. If the order restarts, the source was recreated or was copied a second time.
 */
import { counted, groupedRange } from '../../base/text.js';
import { IntervalSet } from '../../core/stream/intervals.js';
import type { StoredMessage } from '../../core/stream/types.js';
import { messagesOf } from '../../nats/jetstream/batches.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import type { StreamReader } from '../../nats/jetstream/stream-reader.js';
import { refuseIfEnded } from '../../io/waits.js';
import { readLeader } from '../reading.js';
import { changeBetween, factsUnlessAbsent } from '../resolve-streams.js';
import { isBeforeStart } from '../retention.js';
import { leastHeld } from '../scope.js';
import { Absences, type Capacity } from './absences.js';
import type { SourceCheck } from './source-check.js';
import type { SourceHeader } from './source-header.js';
import type { Position } from './target.js';

const DUPLICATE_RANGES_SHOWN = 20;

export class SourceMerge {
  readonly check: SourceCheck;
  absences: Absences;
  readonly #capacity: Capacity;
  readonly #bufferBytes: number;
  #cursor: Cursor;
  /** The latest copy. */
  #previous: Position;
  /** When the source stored the latest message that was compared; null: none was. */
  #publishedAt: bigint | null = null;
  /** Sequences of the source that had no copy in their turn, and those whose copy came later. */
  readonly #skipped = new IntervalSet();
  readonly #late = new IntervalSet();
  /** Sequences of the source that were copied under filters that are no longer configured. */
  readonly #underOldRules = new IntervalSet();
  /** Sequences of the target that hold a second copy. */
  readonly #duplicates = new IntervalSet();
  /** Copies from a deleted stream that had the source's name. */
  #ofPredecessor = 0;

  constructor(check: SourceCheck, capacity: Capacity, bufferBytes: number) {
    this.check = check;
    this.#capacity = capacity;
    this.#bufferBytes = bufferBytes;
    this.absences = new Absences(check, capacity);
    this.#cursor = new Cursor(check, bufferBytes);
    const { unused } = check.target;
    this.#previous = { seq: unused, timestamp: 0n, removed: unused };
  }

  /** Takes a copy whose original is next in the buffer, without a promise. False: call `take`. */
  tryTake(copy: StoredMessage, header: SourceHeader, position: Position): boolean {
    const original = this.#cursor.current;
    if (original?.seq !== header.seq) return false;
    this.#cursor.advance();
    this.#compare(original, copy, header, position);
    return true;
  }

  /** Errors: timeout, originRefused, interrupted. */
  async take(copy: StoredMessage, header: SourceHeader, position: Position): Promise<void> {
    if (header.seq <= this.check.held.last) {
      if (!this.#wasRecreated) {
        await this.#takeRepeated(copy, header);
        return;
      }
      await this.#restart();
    }
    for (;;) {
      const original = this.#cursor.current ?? (await this.#cursor.fill());
      if (original === null || original.seq >= header.seq) break;
      await this.check.target.refreshIfStale();
      this.#skip(original, position, false);
    }
    if (!this.tryTake(copy, header, position)) this.#compare(null, copy, header, position);
  }

  /** Takes a copy that was made under filters that are no longer configured. */
  takeUnderOldRules(copy: StoredMessage, { seq, subject }: SourceHeader): void {
    const { origin, held, comparison } = this.check;
    if (copy.timestamp < origin.created) {
      this.#ofPredecessor++;
      return;
    }
    const isSelected = subject !== null && comparison.selection.selects(subject);
    const isHeld = isSelected && seq >= held.first && seq <= held.last && !this.#skipped.has(seq);
    if (isHeld || this.#underOldRules.has(seq)) this.#reportDuplicate(seq, copy);
    this.#underOldRules.add(seq, seq);
  }

  /** Reads what the source has after its last copy, until a message has certainly not arrived. */
  async readTail(end: Position): Promise<void> {
    const { check } = this;
    const { held, status, pending } = check;
    if (status.seq > held.last) check.checkEnd(status.seq);
    let last = 0;
    while (pending.count === 0) {
      const original = this.#cursor.current ?? (await this.#cursor.fill());
      if (original === null) break;
      last = original.seq;
      this.#skip(original, end, true);
      check.isStuck = pending.has(last) && check.refuses(original);
      check.isInFlight = check.target.isRecent(original.timestamp);
    }
    check.reached = Math.max(held.last, last);
    if (status.lag > 0 && !status.isExact && last > 0) pending.add(last, last);
    await this.close();
    await this.#confirmRead();
  }

  /** Completes the findings once all absent messages are checked. */
  finish(): void {
    const { comparison, notes, mirror, origin } = this.check;
    for (const { first, last } of this.#late.ranges()) {
      comparison.differences.remove('missing', first, last);
      comparison.explained.remove('unknown', first, last);
    }
    const note = (count: number, text: string): void => {
      if (count > 0) notes.push(`${mirror.name} holds ${counted(count, 'message')} ${text}`);
    };
    const ranges = this.#duplicates.ranges();
    const shown = ranges.slice(0, DUPLICATE_RANGES_SHOWN).map(groupedRange).join(', ');
    const more = ranges.length > DUPLICATE_RANGES_SHOWN ? ' and more' : '';
    note(this.#duplicates.count, `a second time, at its own sequences ${shown}${more}`);
    note(this.#late.count, 'out of order');
    note(
      this.#underOldRules.count,
      'copied under an earlier filter, whose content was not compared',
    );
    note(this.#ofPredecessor, `of an earlier ${origin.name}, which was deleted and recreated`);
  }

  close(): Promise<void> {
    return this.#cursor.close();
  }

  #compare(
    original: StoredMessage | null,
    copy: StoredMessage,
    header: SourceHeader,
    position: Position,
  ): void {
    this.check.compare(original, copy, header);
    if (original !== null) this.#publishedAt = original.timestamp;
    if (this.#underOldRules.has(header.seq)) this.#reportDuplicate(header.seq, copy);
    this.absences.endGap(copy);
    this.#previous = position;
  }

  #skip(original: StoredMessage, before: Position, isTail: boolean): void {
    const { comparison, held, mirror } = this.check;
    const { seq } = original;
    this.#cursor.advance();
    this.#skipped.add(seq, seq);
    if (this.#underOldRules.has(seq) || isBeforeStart(original, mirror.mirror, held.count === 0)) {
      comparison.explained.add('outOfScope', seq);
    } else this.absences.add(original, { after: this.#previous, before, isTail });
  }

  async #takeRepeated(copy: StoredMessage, header: SourceHeader): Promise<void> {
    const { seq } = header;
    if (!this.#skipped.has(seq) || this.#late.has(seq)) {
      this.#reportDuplicate(seq, copy);
      return;
    }
    const { access, stream } = this.check.side;
    this.#late.add(seq, seq);
    this.check.compare(await withRetries(() => access.api.messageAt(stream, seq)), copy, header);
  }

  #reportDuplicate(seq: number, copy: StoredMessage): void {
    this.check.comparison.differences.add('duplicate', seq);
    this.#duplicates.add(copy.seq, copy.seq);
  }

  /** Whether the copies so far are of another stream. A restored source is younger, but equal. */
  get #wasRecreated(): boolean {
    const {
      comparison: { differences, compared },
      origin,
    } = this.check;
    if (differences.count('beyond') > 0) return true;
    if (compared > 0 && differences.count('changed') === compared) return true;
    const copiedAt = this.#previous.timestamp;
    return this.#publishedAt === null
      ? origin.created > copiedAt
      : this.#publishedAt > copiedAt &&
          (origin.created > copiedAt || differences.count('changed') > 0);
  }

  async #restart(): Promise<void> {
    await this.close();
    this.#ofPredecessor += this.check.held.count;
    this.check.reset();
    this.absences = new Absences(this.check, this.#capacity);
    this.#cursor = new Cursor(this.check, this.#bufferBytes);
    this.#publishedAt = null;
    for (const set of [this.#skipped, this.#late, this.#duplicates]) set.clear();
  }

  /** Checks what was read against the source's counts from after the reading. */
  async #confirmRead(): Promise<void> {
    const { check } = this;
    const { origin, mirror, pending, reached, comparison } = check;
    const now = await factsUnlessAbsent(check.side);
    check.isGrowing = now.state.last_seq > origin.state.last_seq;
    check.failure = changeBetween({ origin, mirror }, { origin: now, mirror });
    if (check.failure !== null || pending.count > 0) return;
    const last = origin.state.last_seq;
    const undelivered = leastHeld(now, { first: 1, last }) - this.#cursor.count;
    if (comparison.selection.isAll && undelivered > 0) {
      check.failure = `${origin.name} counts ${counted(undelivered, 'message')} more than it delivers`;
    }
    // A busy bucket replaces its last messages before they are read. Their successors must arrive.
    const added = now.state.last_seq - last;
    const wasReplaced = added > 0 && now.state.messages < origin.state.messages + added;
    if (wasReplaced && reached < last) pending.add(reached + 1, reached + 1);
  }
}

/** The selected messages of a source, one at a time. Its reader opens at the first `fill`. */
class Cursor {
  /** Null: the buffer is empty. */
  current: StoredMessage | null = null;
  /** How many messages were delivered. */
  count = 0;
  readonly #check: SourceCheck;
  readonly #bufferBytes: number;
  #reader: StreamReader | null = null;
  #buffer: Iterator<StoredMessage, undefined> = [].values();
  #isClosed = false;

  constructor(check: SourceCheck, bufferBytes: number) {
    this.#check = check;
    this.#bufferBytes = bufferBytes;
  }

  advance(): void {
    this.current = this.#buffer.next().value ?? null;
  }

  /** Reads the next batch and returns its first message; null: there are no more. */
  async fill(): Promise<StoredMessage | null> {
    const { side, origin, target, comparison } = this.#check;
    if (this.#isClosed || origin.state.messages === 0) return null;
    refuseIfEnded(side.access.signal);
    this.#reader ??= await readLeader(
      side,
      origin,
      { first: 1, last: origin.state.last_seq },
      {
        ...target.readOptions,
        subjects: comparison.selection.subjects,
        bufferBytes: this.#bufferBytes,
      },
    );
    const batch = await this.#reader.next();
    if (batch === null) await this.close();
    else {
      this.count += batch.count;
      this.#buffer = messagesOf(batch);
      this.advance();
    }
    return this.current;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reader?.close();
  }
}
