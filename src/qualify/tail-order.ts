/**
 * Judges the ephemeral consumer that reads a stream during the run, as ordered consumers and watchers
 * do. Such a client notices only a gap in the numbers of its deliveries. So between two deliveries in
 * a row, the sequence has to rise, and may not pass a message that the stream holds.
 */
import { counted, grouped } from '../base/text.js';
import { windowOf } from './sightings.js';
import { proven, type Obstacle } from './symptoms.js';

const PART = 'ephemeral consumer';

/** Times are milliseconds since 1970. */
interface Tailed {
  readonly seq: number;
  readonly atMs: number;
}

type Pair = readonly [before: Tailed, after: Tailed];
/** Whether a fault can explain a jump between these times. */
type Excuse = (fromMs: number, untilMs: number) => boolean;

export class TailOrder {
  readonly #jumps: Pair[] = [];
  /** The last pair of each second. */
  readonly #samples = new Map<number, Pair>();

  /** Call it with two deliveries whose numbers follow each other, or with the start and the first one. */
  note(before: Tailed, after: Tailed): void {
    if (after.seq !== before.seq + 1) this.#jumps.push([before, after]);
    this.#samples.set(Math.floor(after.atMs / 1_000), [before, after]);
  }

  /** Whether a delivery came at a time when a jump would have counted. */
  hasJudged(isExcused: Excuse): boolean {
    return [...this.#samples.values()].some(
      ([before, after]) => !isExcused(before.atMs, after.atMs),
    );
  }

  /** @param held  the sequences of the stream's messages at the end */
  obstacles(held: Iterable<number>, isExcused: Excuse): Obstacle[] {
    const seqs = [...held].sort((one, other) => one - other);
    const jumps = this.#jumps.filter(([before, after]) => !isExcused(before.atMs, after.atMs));
    const skipped = jumps.flatMap(([before, after]) => {
      const { from, to } = windowOf(seqs, { first: before.seq + 1, last: after.seq - 1 });
      return seqs.slice(from, to);
    });
    const back = jumps.filter(([before, after]) => after.seq <= before.seq);
    return [
      ...proven('skipped', PART, skipped, (seq, amount) => {
        return `an ${PART} skipped ${counted(amount, 'message')} that it holds, the first is ${grouped(seq)}`;
      }),
      ...proven('redelivered', PART, back, ([before, after], amount) => {
        const example = `first from ${grouped(before.seq)} to ${grouped(after.seq)}`;
        return `an ${PART} without acknowledgements went back ${counted(amount, 'time')}, ${example}`;
      }),
    ];
  }
}
