/** The longest time in which no store of a cluster got a new sequence. */
import type { Lane, Pause } from './types.js';

/** @param timesMs  ends of the buckets. Null: nothing was stored, or there was no pause. */
export function longestPause(lanes: readonly Lane[], timesMs: readonly number[]): Pause | null {
  let longest: Pause | null = null;
  let best = 0;
  let since = 0;
  timesMs.forEach((toMs, bucket) => {
    const last = Math.max(0, ...lanes.map((lane) => lane.last[bucket] ?? 0));
    if (last > best) {
      best = last;
      since = toMs;
    } else if (best > 0 && toMs - since > (longest === null ? 0 : longest.toMs - longest.fromMs)) {
      longest = { fromMs: since, toMs };
    }
  });
  return longest;
}
