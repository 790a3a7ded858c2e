/**
 * Finds the sequences that a stream has used, and that no published message can have taken. An
 * unanswered message explains one sequence, and only among the messages of its own time.
 */
import type { SeqRange } from '../core/stream/types.js';
import type { Disturbances } from './disturbances.js';

/**
 * @param placed  the messages whose sequences are known, in their order
 * @param unplacedMs  when each of the others was sent, in rising order
 * @param start  the first sequence of the stream
 */
export function foreignSequences(
  placed: readonly { readonly seq: number; readonly sentMs: number }[],
  unplacedMs: readonly number[],
  passedUntilMs: Disturbances['passedUntilMs'],
  start: number,
): SeqRange[] {
  // Both bounds have to rise with the sequence, so that the earliest message is the best choice.
  const earliestMs = placed.map(({ sentMs }) => sentMs);
  for (let at = placed.length - 2; at >= 0; at--)
    earliestMs[at] = Math.min(earliestMs[at]!, earliestMs[at + 1]!);
  const foreign: SeqRange[] = [];
  let [next, latestMs] = [0, -Infinity];
  for (const [at, { seq, sentMs }] of placed.entries()) {
    latestMs = Math.max(latestMs, sentMs);
    let first = (placed[at - 1]?.seq ?? start - 1) + 1;
    for (; first < seq && (unplacedMs[next] ?? Infinity) < passedUntilMs(latestMs); next++)
      if (passedUntilMs(unplacedMs[next]!) >= (earliestMs[at - 1] ?? 0)) first++;
    if (first < seq) foreign.push({ first, last: seq - 1 });
  }
  return foreign;
}
