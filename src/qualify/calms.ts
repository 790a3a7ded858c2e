/** Work that fails without a fault is no stall if it succeeds again in time. A pass still has to name it. */
import { UNSETTLED_MS, type Disturbances } from './disturbances.js';
import { dutiesOf } from './duties.js';
import { hasPaused, lapsesOf, partsIn, removalsIn, unexplainedIn } from './lapses.js';
import type { TestedStream } from './stream.js';
import { CALM_WORK } from './untested.js';

export function untestedInCalms(stream: TestedStream, disturbances: Disturbances): string[] {
  const { beganMs, overMs } = disturbances;
  const settled = disturbances
    .calmsOf([stream, ...stream.origins].map(({ name }) => name))
    .map(({ fromMs, untilMs }) => ({
      fromMs: fromMs === beganMs ? fromMs : fromMs + UNSETTLED_MS.after,
      untilMs: untilMs === overMs ? untilMs : untilMs - UNSETTLED_MS.before,
    }))
    .filter(({ fromMs, untilMs }) => fromMs < untilMs);
  if (settled.length === 0) return [];
  const duties = dutiesOf(stream, removalsIn(stream));
  const all = [...duties.load, ...duties.copying, ...duties.workloads, ...duties.consumers(null)];
  const hasFailed = settled.some((span) =>
    partsIn(all, span).some((part) => {
      const hasLapsed = lapsesOf(part, span, stream).length > 0;
      return part.symptom === 'unavailable'
        ? hasLapsed && unexplainedIn(part, span, stream).length > 0
        : hasLapsed || hasPaused(part, span.fromMs);
    }),
  );
  return hasFailed ? [CALM_WORK] : [];
}
