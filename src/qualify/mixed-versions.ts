/** Judges the work of a stream between two upgrades, while its servers have different versions. */
import { defined } from '../base/collections.js';
import { duration } from '../base/text.js';
import type { Span } from './disturbances.js';
import { dutiesOf, type Due } from './duties.js';
import {
  AFTERMATH_MS,
  hasPaused,
  lapsesOf,
  openRowOf,
  partsIn,
  recurringIn,
  removalsIn,
  requestStallOf,
  startOf,
  type Part,
} from './lapses.js';
import type { TestedStream } from './stream.js';
import { MIXED_KINDS, MIXED_WORK } from './untested.js';

/** Long enough for each card of a workload's deck. */
export const TOGETHER_MS = 15_000;

/**
 * Whether some work fails, and has not yet done so for long enough to be a stall.
 *
 * @param dueMs  since when the next upgrade waits
 */
export function isAwaited(
  stream: TestedStream,
  span: Span,
  limitMs: number,
  dueMs = span.fromMs,
): boolean {
  const forAStallMs = limitMs + TOGETHER_MS;
  // Short stalls can follow one another for ever.
  if (span.untilMs - dueMs >= 2 * forAStallMs) return false;
  return workIn(stream, span).some((part) => {
    // A subject that met the upgrade itself may not come again.
    const counts = ({ atMs }: Due): boolean =>
      part.isSteady === true || atMs >= span.fromMs + AFTERMATH_MS;
    const rows = [openRowOf(part, span), recurringIn(part, span, stream)];
    return (
      rows.some((row) => row.some(counts)) && span.untilMs - startOf(rows.flat()) < forAStallMs
    );
  });
}

export function noteUnmet(stream: TestedStream, span: Span, limitMs: number): void {
  if (dutiesOf(stream, () => Infinity).wasBehindAt(span.untilMs)) stream.untested.push(MIXED_WORK);
  for (const part of workIn(stream, span)) {
    const { symptom, parts, consumer, attempts, kind, isSteady = false } = part;
    const stall = requestStallOf(part, span, stream, limitMs);
    if (stall !== null) {
      const found = { symptom, parts, amount: Math.ceil(stall.ms / 1_000), isFinal: true };
      const text = `for ${duration(stall.ms)} between two upgrades ${stall.text}`;
      stream.mixedStalls.push({ ...found, ...defined({ consumer }), text });
    } else if (
      openRowOf(part, span).length > 0 ||
      lapsesOf(part, span, stream).length > 0 ||
      hasPaused(part, span.fromMs + AFTERMATH_MS)
    )
      stream.untested.push(MIXED_WORK);
    else if (isSteady && attempts.length === 0)
      stream.untested.push(kind === undefined ? MIXED_WORK : MIXED_KINDS);
  }
}

/** Whether it has had no stall, and none of its steady work is failing at the end. */
export function isWorking(stream: TestedStream, span: Span): boolean {
  const isFailing = (part: Part): boolean =>
    part.isSteady === true && openRowOf(part, span).length > 0;
  return stream.mixedStalls.length === 0 && !workIn(stream, span).some(isFailing);
}

function workIn(stream: TestedStream, span: Span): Part[] {
  const duties = dutiesOf(stream, removalsIn(stream));
  const { copying, workloads, updates } = duties;
  const stored = [...duties.loadByServer(), ...copying, ...duties.seenCopying()];
  return partsIn([...stored, ...workloads, ...duties.consumers(null), ...updates], span);
}
