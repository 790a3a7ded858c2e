/** Work that fails without a fault is no stall if it succeeds again in time. A pass still has to name it. */
import { UNSETTLED_MS, type Disturbances } from './disturbances.js';
import { DELIVERED_WITHIN_MS, dutiesOf, type Duty } from './duties.js';
import { AFTERMATH_MS, hasPaused, lapsesOf, partsIn, removalsIn } from './lapses.js';
import type { TestedStream } from './stream.js';
import { CALM_WORK, SLOW_FAULT } from './untested.js';
import { SLOW_COMMITS } from './workloads/consumer.js';

/** Call it after the checks, which belong to the last calm. */
export function untestedInCalms(stream: TestedStream, disturbances: Disturbances): string[] {
  const { beganMs, overMs } = disturbances;
  const duties = dutiesOf(stream, removalsIn(stream));
  const { load, copying, workloads, updates } = duties;
  const all = [
    load,
    copying,
    duties.seenCopying(),
    workloads,
    updates,
    duties.consumers(null),
  ].flat();
  const calms = disturbances.calmsOf([stream, ...stream.origins].map(({ name }) => name));
  const hasFailed = calms.some((calm) => {
    const fromMs = calm.fromMs === beganMs ? beganMs : calm.fromMs + UNSETTLED_MS.after;
    const untilMs =
      calm.untilMs === overMs
        ? Date.now() - DELIVERED_WITHIN_MS
        : calm.untilMs - UNSETTLED_MS.before;
    // `lapsesOf` leaves these margins out again.
    const span = { fromMs: fromMs - AFTERMATH_MS, untilMs: untilMs + DELIVERED_WITHIN_MS };
    return partsIn(all, span).some(
      (part) =>
        lapsesOf(part, span, stream).length > 0 || hasPaused(whileDue(part, overMs), fromMs),
    );
  });
  // A comparison counts those as work that has failed.
  const hasLost = stream.untested.includes(SLOW_COMMITS);
  return [
    ...(hasFailed || hasLost ? [CALM_WORK] : []),
    ...(disturbances.hadSlowAttempt ? [SLOW_FAULT] : []),
  ];
}

/** Messages are rare after the load, so a wait counts then only if its message is known to have stayed. */
function whileDue(duty: Duty, overMs: number): Duty {
  const { attempts, endsWithLoad = false } = duty;
  const kept = endsWithLoad
    ? attempts.filter(({ atMs }) => atMs < overMs)
    : attempts.filter(
        ({ atMs, hasFailed, staysDue }) =>
          !hasFailed || staysDue === true || atMs < overMs - DELIVERED_WITHIN_MS,
      );
  return { ...duty, attempts: kept };
}
