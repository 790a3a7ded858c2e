/** A rolling upgrade is over too soon to show a stall of two versions together, so each step waits for work. */
import { passes } from '../io/waits.js';
import { isOwing } from './pauses.js';
import type { StallLimits } from './plan.js';
import type { TestedStream } from './stream.js';

const LOOK_EVERY_MS = 1_000;
/** A stall begins with its first failure, and leaves out the time in which lockstep was late. */
const BEYOND_A_STALL_MS = 15_000;

/** Ends when all streams have worked, or else when their pause is long enough to be judged as a stall. */
export async function untilWorking(
  streams: readonly TestedStream[],
  limits: StallLimits,
  signal: AbortSignal,
): Promise<void> {
  const fromMs = Date.now();
  const isAwaited = (stream: TestedStream): boolean => {
    const untilMs = Date.now();
    const limitMs = stream.origin === null ? limits.others : limits.copies;
    return untilMs - fromMs < limitMs + BEYOND_A_STALL_MS && isOwing(stream, { fromMs, untilMs });
  };
  while ((await passes(LOOK_EVERY_MS, signal)) && streams.some(isAwaited));
}
