/** Finds the fault nearest to a message: the last one before it, or the next one after it. */
import type { SeqRange } from '../../core/stream/types.js';

/** An injected fault. */
export interface FaultMark {
  /** `the kill of n2 at 1.2 s`. */
  readonly text: string;
  /** The last message that had arrived when the fault was injected. */
  readonly seq: number;
}

/** The nearest fault, as `after the kill of n2 at 1.2 s`; null: there is no fault. */
export function faultNear(faults: readonly FaultMark[], { first, last }: SeqRange): string | null {
  let near: string | null = null;
  let least = Number.POSITIVE_INFINITY;
  for (const { text, seq } of faults) {
    const distance = Math.max(first - seq, seq - last, 0);
    if (distance > least) continue;
    least = distance;
    near = `${first > seq ? 'after' : last <= seq ? 'before' : 'around'} ${text}`;
  }
  return near;
}
