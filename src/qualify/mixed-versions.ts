/** A rolling upgrade is over too soon to show a stall of two versions together, so each step waits for work. */
import { getOrInsert } from '../base/collections.js';
import { duration } from '../base/text.js';
import { passes } from '../io/waits.js';
import type { Disturbances, Span } from './disturbances.js';
import { dutiesOf, type Duty } from './duties.js';
import type { StallLimits } from './plan.js';
import type { TestedStream } from './stream.js';
import { MIXED_KINDS, MIXED_WORK } from './untested.js';

const LOOK_EVERY_MS = 1_000;
/** For work that comes only now and then. A stall, too, begins only with its first failure. */
const FOR_AN_ATTEMPT_MS = 15_000;
/** A workload draws the kind of each request. */
const STEPS_MIN = 10;
/** A request has an answer of its own, so fewer failures than those of a consumer make a stall. */
const REQUESTS_MIN = 3;

/** A duty, or its requests of one kind. */
interface Part extends Duty {
  readonly kind?: string;
}

/** Ends when all streams have worked. What has not is recorded as a stall, or else as not tested. */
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
  while ((await passes(LOOK_EVERY_MS, signal)) && streams.some(isOpen));
  const isCalm = !disturbances.isStruck(fromMs + FOR_AN_ATTEMPT_MS, Date.now());
  for (const stream of streams) noteUnmet(stream, soFar(), isCalm ? limitOf(stream) : Infinity);
}

export function isAwaited(stream: TestedStream, span: Span, limitMs: number): boolean {
  const ms = span.untilMs - span.fromMs;
  const unmet = unmetIn(stream, span).filter((duty) => !isUndrawn(duty));
  if (unmet.some(({ attempts }) => attempts.length > 0)) return ms < limitMs + FOR_AN_ATTEMPT_MS;
  const hasFewSteps = [...stream.steps.values()].some(
    (steps) => steps.filter(({ atMs }) => atMs >= span.fromMs).length < STEPS_MIN,
  );
  return (unmet.length > 0 || hasFewSteps) && ms < FOR_AN_ATTEMPT_MS;
}

export function noteUnmet(stream: TestedStream, span: Span, limitMs: number): void {
  for (const duty of unmetIn(stream, span)) {
    const { symptom, parts, text, consumer, attempts } = duty;
    const ms = span.untilMs - Math.min(span.untilMs, attempts[0]?.atMs ?? Infinity);
    const isRequest = symptom === 'unavailable' && consumer === undefined;
    if (!isRequest || attempts.length < REQUESTS_MIN || ms <= limitMs) {
      stream.untested.push(isUndrawn(duty) ? MIXED_KINDS : MIXED_WORK);
      continue;
    }
    const stall = { symptom, parts, amount: Math.ceil(ms / 1_000), isFinal: true };
    stream.mixedStalls.push({ ...stall, text: `for ${duration(ms)} between two upgrades ${text}` });
  }
}

function isUndrawn({ kind, attempts }: Part): boolean {
  return kind !== undefined && attempts.length === 0;
}

/** The duties without a success in this time, with their failures. */
function unmetIn(stream: TestedStream, { fromMs, untilMs }: Span): Part[] {
  const duties = dutiesOf(stream, () => Infinity);
  const { load, copying, workloads, updates } = duties;
  return [...load, ...copying, ...workloads, ...duties.consumers(null), ...updates]
    .flatMap(byKind)
    .flatMap((duty) => {
      const attempts = duty.attempts.filter(({ atMs }) => atMs >= fromMs && atMs <= untilMs);
      const isDue = duty.isSteady === true || attempts.length > 0;
      return isDue && attempts.every(({ hasFailed }) => hasFailed) ? { ...duty, attempts } : [];
    });
}

/** One kind of request must not stand for another. */
function byKind(duty: Duty): Part[] {
  const kinds = new Map<string, Duty['attempts'][number][]>();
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
