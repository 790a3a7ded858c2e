/** The work of a stream that is still failing at the end of a span which a fault has begun. */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import type { Span } from './disturbances.js';
import { DELIVERED_WITHIN_MS, type Due, type Duty, type RemovedMs } from './duties.js';
import { Room } from './room.js';
import type { TestedStream } from './stream.js';

/** The clients of a server that has left are still connecting. */
export const AFTERMATH_MS = 2_000;
/** A request has an answer of its own, so fewer failures than those of a consumer make a stall. */
const REQUESTS_MIN = 3;
/** Failures between successes belong together if they are no further apart, and this many make a stall. */
export const LAPSES = { apartMs: 10_000, countMin: 10 };
const CONFLICT = 'wrong last sequence';

/** A duty, or its requests of one kind, with the attempts of one span. */
export interface Part extends Duty {
  readonly kind?: string;
}

function isRequest({ symptom, consumer }: Part): boolean {
  return symptom === 'unavailable' && consumer === undefined;
}

/** The failures after its last success. The list is empty if those may only be under way. */
export function openRowOf({ attempts }: Part, { untilMs }: Span): Due[] {
  const succeededMs = maxOf(attempts.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs)));
  const row = attempts.filter(({ atMs }) => atMs > succeededMs);
  const isRecent = row.length < attempts.length && untilMs - startOf(row) < DELIVERED_WITHIN_MS;
  return isRecent ? [] : row;
}

export function startOf(row: readonly Due[]): number {
  return minOf(row.map(({ atMs }) => atMs));
}

/** A success must not hide a request that has failed, or a message that has not been delivered. */
export function lapsesOf(part: Part, { fromMs, untilMs }: Span, stream: TestedStream): Due[] {
  // The fault explains the first ones, and the last ones may be under way.
  const failed = failuresIn(part, fromMs + AFTERMATH_MS, untilMs - DELIVERED_WITHIN_MS);
  if (part.symptom === 'unavailable') return failed;
  if (part.symptom !== 'undelivered') return [];
  const removedMs = removalsIn(stream);
  return failed.filter(
    ({ staysDue, seq, atMs }) =>
      staysDue === false && removedMs(seq ?? 0) > atMs + DELIVERED_WITHIN_MS,
  );
}

/** Whether a copy or a consumer has let a message wait for long after this time, in a pause or behind a backlog. */
export function hasPaused(part: Part, fromMs: number): boolean {
  if (isRequest(part)) return false;
  let dueMs = Infinity;
  for (const { atMs, hasFailed, doneMs = 0 } of part.attempts.toSorted(
    (one, other) => one.atMs - other.atMs,
  )) {
    if (doneMs - Math.max(atMs, fromMs) > LAPSES.apartMs) return true;
    if (atMs - Math.max(dueMs, fromMs) > LAPSES.apartMs) return true;
    dueMs = hasFailed ? Math.min(dueMs, atMs) : Infinity;
  }
  return false;
}

function failuresIn({ attempts, competes = false }: Part, fromMs: number, untilMs: number): Due[] {
  return attempts.filter(
    ({ atMs, hasFailed, failure = '' }) =>
      hasFailed && atMs >= fromMs && atMs <= untilMs && !(competes && failure.includes(CONFLICT)),
  );
}

/** Before a reading, only the removals by its own clients are known. Otherwise a message counts while it is reported. */
export function removalsIn(stream: TestedStream): RemovedMs {
  if (!stream.mayLackMessages) return () => Infinity;
  if (stream.origin !== null || stream.mayHaveReachedLimits)
    return (seq) => stream.watch.stays.untilMs(seq);
  const messages = new Map(stream.ledger.messages.map((each) => [each.seq, each]));
  return (seq) => (messages.has(seq) ? stream.releasedMs(seq, messages.get(seq)!) : 0);
}

/** The lapses of a request or an acknowledgement that still go on. Those that may be under way only continue others. */
export function recurringIn(part: Part, span: Span, stream: TestedStream): Due[] {
  const failed = unexplainedIn(part, span, stream);
  const last = failed.findLastIndex(
    ({ atMs }, at) => (failed[at + 1]?.atMs ?? span.untilMs) - atMs > LAPSES.apartMs,
  );
  return failed.slice(last + 1).filter(({ atMs }) => atMs <= span.untilMs - DELIVERED_WITHIN_MS);
}

/** The failed requests or acknowledgements that no limit can explain, by time. The last ones may be under way. */
export function unexplainedIn(part: Part, span: Span, stream: TestedStream): Due[] {
  if (part.symptom !== 'unavailable') return [];
  const failed = failuresIn(part, span.fromMs + AFTERMATH_MS, span.untilMs);
  const isLimited = failed.length > 0 && isRequest(part) && mayHaveRefused(stream, span);
  return failed
    .filter(({ isOverLimit = true }) => !(isLimited && isOverLimit))
    .sort((one, other) => one.atMs - other.atMs);
}

/** A stream that is full at times has a right to lapses. A step of a workload does not say whether that was why it failed. */
function mayHaveRefused(stream: TestedStream, { untilMs }: Span): boolean {
  const { fullFromMs, fitsWorkloads } = new Room(stream);
  return fullFromMs <= untilMs || !fitsWorkloads(untilMs);
}

/** A request that has kept failing to the end of the span, for longer than the limit; null: it has not. */
export function requestStallOf(
  part: Part,
  span: Span,
  stream: TestedStream,
  limitMs: number,
): { readonly ms: number; readonly text: string } | null {
  const candidates = [
    { row: isRequest(part) ? openRowOf(part, span) : [], countMin: REQUESTS_MIN, how: '' },
    { row: recurringIn(part, span, stream), countMin: LAPSES.countMin, how: ', again and again' },
  ];
  const stall = candidates.find(
    ({ row, countMin }) => row.length >= countMin && span.untilMs - startOf(row) > limitMs,
  );
  if (stall === undefined) return null;
  return { ms: span.untilMs - startOf(stall.row), text: `${part.text}${stall.how}` };
}

export function partsIn(duties: readonly Duty[], { fromMs, untilMs }: Span): Part[] {
  return duties.flatMap(byKind).map((part) => {
    const attempts = part.attempts
      .filter(({ atMs }) => atMs >= fromMs && atMs <= untilMs)
      .map((each) => ((each.doneMs ?? 0) > untilMs ? { ...each, doneMs: untilMs } : each));
    return { ...part, attempts };
  });
}

/** One kind of request must not stand for another. */
export function byKind(duty: Duty): Part[] {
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
