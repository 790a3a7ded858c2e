/**
 * How fast the machine is at this moment: the time of a fixed piece of work. Two results are only
 * compared if it was about the same.
 */
import { Bench } from 'tinybench';
import type { Hasher } from '../base/hasher.js';

/** Small enough for one call of xxh64, so that no code of ours is timed. */
const BYTES = 32_768;
const FOR_MS = 100;

/** Microseconds to hash 64 KiB, the time included that other programs took from this thread. */
export async function measureSpeed(hasher: Hasher): Promise<number> {
  const bytes = new Uint8Array(BYTES).fill(7);
  const bench = new Bench({ time: FOR_MS, iterations: 1, warmup: false });
  bench.add('hash', () => {
    hasher.hash64(bytes, hasher.hash64(bytes));
  });
  const [task] = await bench.run();
  const result = task!.result;
  return result.state === 'completed' ? result.latency.mean * 1_000 : NaN;
}
