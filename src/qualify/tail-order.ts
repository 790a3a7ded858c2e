/**
 * Judges the ephemeral consumer that reads a stream during the run, as ordered consumers and watchers
 * do. Such a client notices only a gap in the numbers of its deliveries. So the numbers have to rise,
 * and between two in a row the sequence has to rise too, and may not pass a message that the stream holds.
 */
import { sumOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import type { Disturbances } from './disturbances.js';
import { windowOf } from './sightings.js';
import { proven, type Obstacle } from './symptoms.js';

const PART = 'ephemeral consumer';

/** Times are milliseconds since 1970. */
interface Tailed {
  readonly seq: number;
  /** 0 stands for the start of a consumer. */
  readonly deliverySeq: number;
  readonly atMs: number;
}

type Pair = readonly [before: Tailed, after: Tailed];
type Excuses = Pick<Disturbances, 'isStruck' | 'mayHaveRecovered'>;

export class TailOrder {
  /** How many of its messages had no sequence. */
  malformed = 0;
  #latest: Tailed = { seq: 0, deliverySeq: 0, atMs: 0 };
  readonly #jumps: Pair[] = [];
  /** The second one has a number that was used before. */
  readonly #reuses: Pair[] = [];
  /** The last two deliveries in a row of each second. */
  readonly #samples = new Map<number, Pair>();

  /** A new consumer is requested. */
  begin(startSeq: number, atMs: number): void {
    this.#latest = { seq: startSeq - 1, deliverySeq: 0, atMs };
  }

  add(after: Tailed): void {
    const before = this.#latest;
    const isFirst = before.deliverySeq === 0;
    this.#latest = after;
    if (after.deliverySeq <= before.deliverySeq) {
      this.#reuses.push([before, after]);
      if (after.seq > before.seq + 1) this.#jumps.push([before, after]);
    }
    if (after.deliverySeq !== before.deliverySeq + 1) return;
    // On a replica that is behind, a consumer may begin before its start.
    if (isFirst && after.seq <= before.seq) return;
    if (after.seq !== before.seq + 1) this.#jumps.push([before, after]);
    if (!isFirst) this.#samples.set(Math.floor(after.atMs / 1_000), [before, after]);
  }

  /** Whether two deliveries in a row came at a time when a jump would have counted. */
  hasJudged(faults: Excuses): boolean {
    return [...this.#samples.values()].some(([one, next]) => !faults.isStruck(one.atMs, next.atMs));
  }

  /**
   * @param held  the sequences of the stream's messages at the end
   * @param removedMs  a replica that replays its log holds expired messages again for a while
   */
  obstacles(
    held: Iterable<number>,
    faults: Excuses,
    removedMs: (seq: number) => number,
  ): Obstacle[] {
    const seqs = [...held].sort((one, other) => one - other);
    const jumps = this.#jumps.filter(([one, next]) => !faults.isStruck(one.atMs, next.atMs));
    const skipped = jumps.flatMap(([before, after]) => {
      const { from, to } = windowOf(seqs, { first: before.seq + 1, last: after.seq - 1 });
      return seqs.slice(from, to).filter((seq) => removedMs(seq) > after.atMs);
    });
    const back = [
      ...jumps.filter(([before, after]) => after.seq <= before.seq),
      // A consumer in memory counts from 1 again when its server has restarted.
      ...this.#reuses.filter(([one, next]) => !faults.mayHaveRecovered(one.atMs, next.atMs)),
    ];
    const amount = sumOf(back, ([before, after]) => Math.max(1, before.seq - after.seq + 1));
    const text = `an ${PART} got ${counted(this.malformed, 'message')} without a sequence`;
    const changed: Obstacle = {
      symptom: 'changed',
      amount: this.malformed,
      parts: [PART],
      isFinal: true,
      text,
    };
    return [
      ...(this.malformed > 0 ? [changed] : []),
      ...proven('skipped', PART, skipped, (seq, amount) => {
        return `an ${PART} skipped ${counted(amount, 'message')} that it holds, the first is ${grouped(seq)}`;
      }),
      ...proven('redelivered', PART, back, ([before, after], times) => {
        const example = `first from ${grouped(before.seq)} to ${grouped(after.seq)}`;
        return `an ${PART} without acknowledgements went back ${counted(times, 'time')}, ${example}`;
      }).map((each) => ({ ...each, amount })),
    ];
  }
}
