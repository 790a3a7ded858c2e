/** Finds the stall of a stalled run on its timeline, and the faults that can explain a failure. */
import type { FaultBand, Focus, Interval, Lane, Stall } from './types.js';

/** A fault may exempt the longest pauses from the limit, so several are kept. */
const PAUSES_KEPT = 64;
/** Summaries round their times, and threads report their progress slightly out of order. */
const TOLERANCE_MS = 1;

/** The stall as the run measured it. Null: the file of events does not have this field. */
export interface MeasuredStall {
  readonly ms: number | null;
  readonly fromMs: number | null;
  readonly limitMs: number | null;
}

/** The longest intervals in which no replica reached a new sequence. */
export class Pauses {
  /** The longest one first. */
  readonly #longest: Interval[] = [];
  #highest = 0;
  #sinceMs: number | null = null;

  /** From the first delivery on there is something to store. */
  start(atMs: number): void {
    this.#sinceMs ??= atMs;
  }

  addProgress(atMs: number, last: number): void {
    if (!(last > this.#highest)) return;
    const pause = { fromMs: this.#sinceMs ?? atMs, toMs: atMs };
    const at = this.#longest.findLastIndex((other) => lengthOf(other) >= lengthOf(pause)) + 1;
    this.#longest.splice(at, 0, pause);
    if (this.#longest.length > PAUSES_KEPT) this.#longest.pop();
    this.#highest = last;
    this.#sinceMs = atMs;
  }

  /**
   * The longest one first, in milliseconds since `zeroMs`.
   *
   * @param target  the origin's last sequence; the time after it was reached is not a pause
   */
  all(zeroMs: number, endMs: number, target: number): Interval[] {
    const open = this.#highest < target ? [{ fromMs: this.#sinceMs ?? 0, toMs: endMs }] : [];
    return [...this.#longest, ...open]
      .map(({ fromMs, toMs }) => ({ fromMs: fromMs - zeroMs, toMs: toMs - zeroMs }))
      .sort((one, other) => lengthOf(other) - lengthOf(one));
  }
}

/** Null: the events do not show when the run exceeded its limit. */
export function locateStall(
  { ms, fromMs, limitMs }: MeasuredStall,
  pauses: readonly Interval[],
  lanes: readonly Lane[],
): Stall | null {
  if (ms === null) {
    const [longest] = pauses;
    return longest === undefined ? null : { ...longest, ms: lengthOf(longest) };
  }
  if (limitMs !== null && ms < limitMs) {
    const leaderless = longestWithoutLeader(lanes);
    return lengthOf(leaderless) > limitMs ? { ...leaderless, ms: lengthOf(leaderless) } : null;
  }
  // A pause includes exempt time, so it is at least as long as the stall.
  const pause = pauses.findLast(
    (each) =>
      lengthOf(each) > ms - TOLERANCE_MS &&
      Math.abs(each.fromMs - (fromMs ?? each.fromMs)) < TOLERANCE_MS,
  );
  if (pause !== undefined) return { ...pause, ms };
  // One replica stalled while the others went on.
  return fromMs === null ? null : { fromMs, toMs: fromMs + ms, ms };
}

function longestWithoutLeader(lanes: readonly Lane[]): Interval {
  const spans = lanes.flatMap((lane) => lane.spans).sort((one, other) => one.fromMs - other.fromMs);
  const endMs = spans.reduce((last, { toMs }) => Math.max(last, toMs), 0);
  const terms = spans.filter(({ role, isFrozen }) => role === 'leader' && !isFrozen);
  let longest = { fromMs: 0, toMs: 0 };
  let sinceMs = spans[0]?.fromMs ?? 0;
  for (const { fromMs, toMs } of [...terms, { fromMs: endMs, toMs: endMs }]) {
    if (fromMs - sinceMs > lengthOf(longest)) longest = { fromMs: sinceMs, toMs: fromMs };
    sinceMs = Math.max(sinceMs, toMs);
  }
  return longest;
}

/**
 * The fault nearest to the start of a failure, then the others that overlap it. A stall starts at
 * the last progress, so the fault that caused it is often injected a little later.
 */
export function focusOn(
  on: Focus['on'],
  { fromMs, toMs }: Interval,
  faults: readonly FaultBand[],
): Focus {
  const distanceOf = (fault: FaultBand): number => Math.abs(fault.fromMs - fromMs);
  const near = faults
    .filter((fault) => fault.state === 'installed' && fault.fromMs <= toMs)
    .sort((one, other) => distanceOf(one) - distanceOf(other))
    .filter((fault, at) => at === 0 || (fault.toMs ?? fault.fromMs) >= fromMs);
  return { on, atMs: fromMs, faults: near };
}

function lengthOf({ fromMs, toMs }: Interval): number {
  return toMs - fromMs;
}
