/** A rolling upgrade is over too soon to show a stall of two versions together, so each step waits for work. */
import { passes } from '../io/waits.js';
import type { Disturbances, Span } from './disturbances.js';
import { isAwaited, noteUnmet, TOGETHER_MS } from './mixed-versions.js';
import type { StallLimits } from './plan.js';
import type { TestedStream } from './stream.js';

const LOOK_EVERY_MS = 1_000;

/** Ends when all streams go on working. What does not is recorded as a stall, or else as not tested. */
export async function untilWorking(
  streams: readonly TestedStream[],
  { limits, disturbances }: { limits: StallLimits; disturbances: Disturbances },
  signal: AbortSignal,
): Promise<void> {
  const fromMs = Date.now();
  const soFar = (): Span => ({ fromMs, untilMs: Date.now() });
  const limitOf = ({ origin }: TestedStream): number =>
    origin === null ? limits.others : limits.copies;
  const isOpen = (stream: TestedStream): boolean => isAwaited(stream, soFar(), limitOf(stream));
  await passes(TOGETHER_MS, signal);
  while (streams.some(isOpen) && (await passes(LOOK_EVERY_MS, signal)));
  const isCalm = !disturbances.isStruck(fromMs + TOGETHER_MS, Date.now());
  for (const stream of streams) noteUnmet(stream, soFar(), isCalm ? limitOf(stream) : Infinity);
}
