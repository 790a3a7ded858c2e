/** Judges the work of a stream between two upgrades, while its servers have different versions. */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import { duration } from '../base/text.js';
import { refusingLimits } from './config.js';
import type { Span } from './disturbances.js';
import { DELIVERED_WITHIN_MS, dutiesOf, type Due, type Duty, type RemovedMs } from './duties.js';
import type { TestedStream } from './stream.js';
import { MIXED_KINDS, MIXED_WORK } from './untested.js';

/** Long enough for each card of a workload's deck. */
export const TOGETHER_MS = 15_000;
/** The clients of the upgraded server are still connecting. */
const AFTERMATH_MS = 2_000;
/** A request has an answer of its own, so fewer failures than those of a consumer make a stall. */
const REQUESTS_MIN = 3;
/** Failures between successes belong together if they are no further apart, and this many make a stall. */
const LAPSES = { apartMs: 10_000, countMin: 10 };
const CONFLICT = 'wrong last sequence';

/** A duty, or its requests of one kind, with the attempts between two upgrades. */
interface Part extends Duty {
  readonly kind?: string;
}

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
  return partsIn(stream, span).some((part) => {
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
  if (dutiesOf(stream, () => Infinity).lacksAnyBefore(span.untilMs - DELIVERED_WITHIN_MS))
    stream.untested.push(MIXED_WORK);
  for (const part of partsIn(stream, span)) {
    const { symptom, parts, text, attempts, kind, isSteady = false } = part;
    const open = openRowOf(part, span);
    const candidates = [
      { row: open, countMin: REQUESTS_MIN, how: '' },
      { row: recurringIn(part, span, stream), countMin: LAPSES.countMin, how: ', again and again' },
    ];
    const stall = candidates.find(
      ({ row, countMin }) => row.length >= countMin && span.untilMs - startOf(row) > limitMs,
    );
    if (stall !== undefined && isRequest(part)) {
      const ms = span.untilMs - startOf(stall.row);
      const found = { symptom, parts, amount: Math.ceil(ms / 1_000), isFinal: true };
      const when = `for ${duration(ms)} between two upgrades`;
      stream.mixedStalls.push({ ...found, text: `${when} ${text}${stall.how}` });
    } else if (
      open.length > 0 ||
      lapsesOf(part, span, stream).length > 0 ||
      (!isRequest(part) && hasPaused(part, span))
    )
      stream.untested.push(MIXED_WORK);
    else if (isSteady && attempts.length === 0)
      stream.untested.push(kind === undefined ? MIXED_WORK : MIXED_KINDS);
  }
}

function isRequest({ symptom, consumer }: Part): boolean {
  return symptom === 'unavailable' && consumer === undefined;
}

/** The failures after its last success. The list is empty if those may only be under way. */
function openRowOf({ attempts }: Part, { untilMs }: Span): Due[] {
  const succeededMs = maxOf(attempts.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs)));
  const row = attempts.filter(({ atMs }) => atMs > succeededMs);
  const isRecent = row.length < attempts.length && untilMs - startOf(row) < DELIVERED_WITHIN_MS;
  return isRecent ? [] : row;
}

/** Whether work has waited for long, even if it was done in the end. */
function hasPaused({ attempts }: Part, { fromMs }: Span): boolean {
  let dueMs = Infinity;
  for (const { atMs, hasFailed } of attempts.toSorted((one, other) => one.atMs - other.atMs)) {
    if (atMs - Math.max(dueMs, fromMs + AFTERMATH_MS) > LAPSES.apartMs) return true;
    dueMs = hasFailed ? Math.min(dueMs, atMs) : Infinity;
  }
  return false;
}

function startOf(row: readonly Due[]): number {
  return minOf(row.map(({ atMs }) => atMs));
}

/** A success must not hide a request that has failed, or a message that has not been delivered. */
function lapsesOf(part: Part, { fromMs, untilMs }: Span, stream: TestedStream): Due[] {
  const { symptom, attempts, competes = false } = part;
  // The upgrade explains the first ones, and the last ones may be under way.
  const failed = attempts.filter(
    ({ atMs, hasFailed }) =>
      hasFailed && atMs >= fromMs + AFTERMATH_MS && atMs <= untilMs - DELIVERED_WITHIN_MS,
  );
  if (symptom === 'unavailable')
    return failed.filter(({ failure = '' }) => !(competes && failure.includes(CONFLICT)));
  if (symptom !== 'undelivered') return [];
  const removedMs = removalsIn(stream);
  return failed.filter(
    ({ staysDue, seq, atMs }) => staysDue === false && removedMs(seq!) > atMs + DELIVERED_WITHIN_MS,
  );
}

/** Before a reading, only the removals by its own clients are known for each message. */
function removalsIn(stream: TestedStream): RemovedMs {
  if (!stream.mayLackMessages) return () => Infinity;
  if (stream.origin !== null || stream.mayHaveReachedLimits) return () => 0;
  const messages = new Map(stream.ledger.messages.map((each) => [each.seq, each]));
  return (seq) => (messages.has(seq) ? stream.releasedMs(seq, messages.get(seq)!) : 0);
}

/** The lapses of a request that still go on. A stream that is full at times has a right to them. */
function recurringIn(part: Part, span: Span, stream: TestedStream): Due[] {
  const mayRefuse = stream.revisions.configs.some((config) => refusingLimits(config).size > 0);
  if (!isRequest(part) || mayRefuse) return [];
  const lapses = lapsesOf(part, span, stream).sort((one, other) => one.atMs - other.atMs);
  const last = lapses.findLastIndex(
    ({ atMs }, at) => (lapses[at + 1]?.atMs ?? span.untilMs) - atMs > LAPSES.apartMs,
  );
  return lapses.slice(last + 1);
}

function partsIn(stream: TestedStream, { fromMs, untilMs }: Span): Part[] {
  const duties = dutiesOf(stream, removalsIn(stream));
  const { load, copying, workloads, updates } = duties;
  return [...load, ...copying, ...workloads, ...duties.consumers(null), ...updates]
    .flatMap(byKind)
    .map((part) => {
      const attempts = part.attempts.filter(({ atMs }) => atMs >= fromMs && atMs <= untilMs);
      return { ...part, attempts };
    });
}

/** One kind of request must not stand for another. */
function byKind(duty: Duty): Part[] {
  const kinds = new Map<string, Due[]>();
  for (const attempt of duty.attempts)
    if (attempt.kind !== undefined) getOrInsert(kinds, attempt.kind, () => []).push(attempt);
  if (kinds.size === 0) return [duty];
  return Array.from(kinds, ([kind, attempts]) => ({
    ...duty,
    kind,
    attempts,
    text: `${duty.text} to ${kind}`,
  }));
}
