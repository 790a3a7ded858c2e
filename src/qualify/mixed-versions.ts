/** A rolling upgrade is over too soon to show a stall of two versions together, so each step waits for work. */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import { duration } from '../base/text.js';
import { passes } from '../io/waits.js';
import type { Disturbances, Span } from './disturbances.js';
import { DELIVERED_WITHIN_MS, dutiesOf, type Due, type Duty } from './duties.js';
import type { StallLimits } from './plan.js';
import type { TestedStream } from './stream.js';
import { MIXED_KINDS, MIXED_WORK } from './untested.js';

const LOOK_EVERY_MS = 1_000;
/** Long enough for each card of a workload's deck. */
const TOGETHER_MS = 15_000;
/** The clients of the upgraded server are still connecting. */
const AFTERMATH_MS = 2_000;
/** A request has an answer of its own, so fewer failures than those of a consumer make a stall. */
const REQUESTS_MIN = 3;
/** The writers of a compare-and-set compete, so some lose. */
const CONFLICT = /wrong last sequence/;

/** A duty, or its requests of one kind, with the attempts between two upgrades. */
interface Part extends Duty {
  readonly kind?: string;
}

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

/** Whether some work fails, and has not yet done so for long enough to be a stall. */
export function isAwaited(stream: TestedStream, span: Span, limitMs: number): boolean {
  const forAStallMs = limitMs + TOGETHER_MS;
  // Short stalls can follow one another for ever.
  if (span.untilMs - span.fromMs >= 2 * forAStallMs) return false;
  return partsIn(stream, span).some((part) => {
    const row = openRowOf(part, span);
    // A subject that met the upgrade itself may not come again.
    const counts = ({ atMs }: Due): boolean =>
      part.isSteady === true || atMs >= span.fromMs + AFTERMATH_MS;
    return row.some(counts) && span.untilMs - startOf(row) < forAStallMs;
  });
}

export function noteUnmet(stream: TestedStream, span: Span, limitMs: number): void {
  for (const part of partsIn(stream, span)) {
    const { symptom, parts, text, consumer, attempts, kind, isSteady = false } = part;
    const row = openRowOf(part, span);
    const ms = span.untilMs - startOf(row);
    const isRequest = symptom === 'unavailable' && consumer === undefined;
    if (isRequest && row.length >= REQUESTS_MIN && ms > limitMs) {
      const stall = { symptom, parts, amount: Math.ceil(ms / 1_000), isFinal: true };
      const when = `for ${duration(ms)} between two upgrades`;
      stream.mixedStalls.push({ ...stall, text: `${when} ${text}` });
    } else if (row.length > 0 || hasLapsed(part, span)) stream.untested.push(MIXED_WORK);
    else if (isSteady && attempts.length === 0)
      stream.untested.push(kind === undefined ? MIXED_WORK : MIXED_KINDS);
  }
}

/** The failures after its last success. The list is empty if those may only be under way. */
function openRowOf({ attempts }: Part, { untilMs }: Span): Due[] {
  const succeededMs = maxOf(attempts.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs)));
  const row = attempts.filter(({ atMs }) => atMs > succeededMs);
  const isRecent = row.length < attempts.length && untilMs - startOf(row) < DELIVERED_WITHIN_MS;
  return isRecent ? [] : row;
}

function startOf(row: readonly Due[]): number {
  return minOf(row.map(({ atMs }) => atMs));
}

/** A success must not hide that the servers refuse a share of the requests. */
function hasLapsed({ symptom, attempts }: Part, { fromMs, untilMs }: Span): boolean {
  const isLapse = ({ atMs, hasFailed, failure = '' }: Due): boolean =>
    hasFailed &&
    !CONFLICT.test(failure) &&
    atMs >= fromMs + AFTERMATH_MS &&
    atMs <= untilMs - DELIVERED_WITHIN_MS;
  return symptom === 'unavailable' && attempts.some(isLapse);
}

function partsIn(stream: TestedStream, { fromMs, untilMs }: Span): Part[] {
  const duties = dutiesOf(stream, () => Infinity);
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
