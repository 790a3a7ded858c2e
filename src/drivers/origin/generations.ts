/**
 * An origin over its lives: the stream that a mirror began to copy, and those that took its name
 * after it was deleted and made again (cases E5, #6206). A mirror is judged by the first one;
 * messages that a later one handed out are kept for the comparison.
 */
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { LedgerReport, OriginRecord } from '../../run/types.js';
import type { OriginContent } from './content.js';
import { OriginStream } from './stream.js';

interface Life {
  readonly stream: OriginStream;
  /** Sequences that some opening was handed in this life. */
  readonly delivered: IntervalSet;
}

export class OriginGenerations {
  readonly #generations: Life[];

  constructor(content: OriginContent) {
    this.#generations = [{ stream: new OriginStream(content), delivered: new IntervalSet() }];
  }

  get present(): OriginStream {
    return this.#generations.at(-1)!.stream;
  }

  /** How many there were. */
  get count(): number {
    return this.#generations.length;
  }

  delivered({ first, last }: SeqRange): void {
    this.#generations.at(-1)!.delivered.add(first, last);
  }

  recreate(content: OriginContent): void {
    this.#generations.push({ stream: new OriginStream(content), delivered: new IntervalSet() });
  }

  /** The judge's input: the current state, and the digests as they were made. */
  report(): Pick<LedgerReport, 'origin' | 'sentinel' | 'tailGap' | 'blocks'> {
    const { stream } = this.#generations[0]!;
    const { content } = stream;
    return {
      origin: stream.state(),
      sentinel: content.sentinel,
      tailGap: null,
      blocks: content.blockDigests(),
    };
  }

  /** Digests of a range by sequence; one that two lives handed out is there twice. */
  records(range: SeqRange): readonly OriginRecord[] {
    const [{ stream }, ...later] = this.#generations as [Life, ...Life[]];
    const records: OriginRecord[] = stream.content.partDigests(range);
    for (const [at, { stream: other, delivered }] of later.entries()) {
      for (const part of delivered.ranges(range.first, range.last)) {
        for (const record of other.content.partDigests(part))
          records.push({ ...record, generation: at + 1 });
      }
    }
    return later.length === 0 ? records : records.sort((one, two) => one.seq - two.seq);
  }
}
