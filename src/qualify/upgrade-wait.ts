/** A rolling upgrade is over too soon to show a stall of two versions together, so each step waits for work. */
import { passes } from '../io/waits.js';
import type { Disturbances, Span } from './disturbances.js';
import { inTurns } from './in-turns.js';
import { isAwaited, isWorking, noteUnmet, TOGETHER_MS } from './mixed-versions.js';
import { stallLimitOf, type StallLimits } from './stall-limits.js';
import type { TestedStream } from './stream.js';
import { MIXED_WORK } from './untested.js';

const LOOK_EVERY_MS = 1_000;
/** A fault that is in effect this long after an upgrade is another one. */
const APART_MS = 3_000;

interface Setting {
  readonly limits: StallLimits;
  readonly disturbances: Disturbances;
  /** When the latest upgrade was over. */
  readonly upgradedMs: number;
}

/**
 * Ends when all streams go on working. What does not is recorded as a stall, or else as not tested.
 *
 * @returns  the streams that work
 */
export async function untilWorking(
  streams: readonly TestedStream[],
  { limits, disturbances, upgradedMs }: Setting,
  signal: AbortSignal,
): Promise<TestedStream[]> {
  const dueMs = Date.now();
  const apartMs = upgradedMs + APART_MS;
  // Another fault may explain what has failed so far.
  const wasStruck = apartMs < dueMs && disturbances.isStruck(apartMs, dueMs);
  if (wasStruck) for (const { untested } of streams) untested.push(MIXED_WORK);
  const fromMs = wasStruck ? dueMs : upgradedMs;
  const soFar = (): Span => ({ fromMs, untilMs: Date.now() });
  const limitOf = (stream: TestedStream): number => stallLimitOf(stream, limits);
  const isOpen = (stream: TestedStream): boolean =>
    isAwaited(stream, soFar(), limitOf(stream), dueMs);
  await passes(Math.max(0, fromMs + TOGETHER_MS - dueMs), signal);
  while ((await inTurns(streams, isOpen)).includes(true) && (await passes(LOOK_EVERY_MS, signal)));
  const isCalm = !disturbances.isStruck(fromMs + TOGETHER_MS, Date.now());
  await inTurns(streams, (stream) =>
    noteUnmet(stream, soFar(), isCalm ? limitOf(stream) : Infinity),
  );
  return streams.filter((stream) => isWorking(stream, soFar()));
}
