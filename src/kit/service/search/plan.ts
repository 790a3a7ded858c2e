/** The trials of a search: their order, and how a point is tried again if it tested nothing. */
import { defined, sumOf } from '../../../base/collections.js';
import { createPrng } from '../../../base/prng.js';
import { parsePositiveDuration } from '../../../base/units.js';
import type { Baseline } from './baseline.js';
import type { ArmOptions, FaultPoint, ServiceFault } from './fault-point.js';
import { FAULTS, isOutage } from './faults.js';
import type { Proof } from './injection.js';
import type { Goal } from './points.js';
import type { OmittedFault } from './report.js';
import { withoutIds } from './sites.js';

export interface PlannedTrial {
  readonly point: FaultPoint;
  /** Trials with the same goal have the same object here. */
  readonly goal: Goal;
}

export interface SearchPlan {
  readonly trials: readonly PlannedTrial[];
  readonly omitted: readonly OmittedFault[];
}

export interface PlanOptions {
  readonly faults: readonly ServiceFault[];
  readonly seed: number;
  readonly arm: ArmOptions;
  readonly needsLaterWork: boolean;
}

/** These take seconds, so they come after all tries of the others. */
const SLOW = ['dependency', 'network', 'server'];

/** Every quick point is tried once before any is tried again. */
export function planSearch(baseline: Baseline, options: PlanOptions): SearchPlan {
  const setting = { baseline, options: options.arm, prng: createPrng(options.seed) };
  const rounds: (PlannedTrial & { readonly round: number })[] = [];
  const omitted: OmittedFault[] = [];
  const needsAlone = aloneRule(baseline, options);
  for (const fault of options.faults) {
    const goals = FAULTS[fault].points(setting);
    if ('cause' in goals) omitted.push({ fault, ...goals });
    for (const goal of 'cause' in goals ? [] : goals) {
      for (const [round, where] of goal.points.entries()) {
        const point = withHold({ fault, ...where }, baseline);
        rounds.push({
          round: isSlow(fault) ? Number.MAX_SAFE_INTEGER : round,
          point: needsAlone(point) ? { ...point, alone: true } : point,
          goal,
        });
      }
    }
  }
  rounds.sort((one, other) => one.round - other.round);
  return { trials: rounds.map(({ point, goal }) => ({ point, goal })), omitted };
}

export function isSlow(fault: ServiceFault): boolean {
  return SLOW.includes(FAULTS[fault].hits);
}

/** Whether as much work as possible follows the fault. */
export function holdsAllWork({ at, nth = 1, hold }: FaultPoint): boolean {
  return at === 'ready' || (nth === 1 && hold === 2);
}

/** The point of the next attempt; null: there is no other way. */
export function anotherWay(
  point: FaultPoint,
  { miss, handlerMs = Infinity }: Proof,
  baseline: Baseline,
): FaultPoint | null {
  const { nth = 1, delay = '1ms', subject, at } = point;
  const { consumer, ...anyConsumer } = point;
  const first = withHold({ ...point, nth: 1 }, baseline);
  switch (miss) {
    case null:
      return null;
    case 'late':
    case 'noEffect':
      return point;
    case 'handlerDone': {
      const ms = parsePositiveDuration('delay', delay);
      return {
        ...point,
        delay: `${Math.max(1, Math.floor(0.85 * Math.min(ms, handlerMs)) - 1)}ms`,
      };
    }
    case 'noLaterWork':
      if (at === 'ready') return null;
      return holdsAllWork(point) || baseline.sentByTest < 2
        ? beforeAnyWork(point, baseline)
        : { ...first, hold: 2 };
    case 'unreached':
      if (nth > 1 && at !== 'ready') return first;
      // The name of that kind of subject may be an id after all, which differs in each trial.
      if (subject !== undefined && withoutIds(subject) !== subject)
        return { ...point, subject: withoutIds(subject) };
      if (consumer !== undefined) return anyConsumer;
      if (at === 'work') return { ...point, at: 'receive' };
      return subject === undefined ? point : { ...point, subject: widened(subject) };
  }
}

/** `orders.*.paid` for `orders.acme.paid`, and then `orders.>`. */
function widened(subject: string): string {
  const tokens = subject.split('.');
  const ends = tokens
    .map((token, at) => (at === 0 || at === tokens.length - 1 ? token : '*'))
    .join('.');
  return ends === subject ? subject.replace(/\..*/, '.>') : ends;
}

/**
 * The point after the usual attempts; null: none. A signal that keeps missing its handler comes twice as
 * early each time, because a busy machine makes a handler seem to last until the signal.
 */
export function lastResort(point: FaultPoint, { miss }: Proof): FaultPoint | null {
  const halfMs = Math.floor(parsePositiveDuration('delay', point.delay ?? '1ms') / 2);
  return miss === 'handlerDone' && halfMs > 0 ? { ...point, delay: `${halfMs}ms` } : null;
}

/** Work that lockstep cannot hold back, such as the test's own HTTP requests, all follows this point. */
function beforeAnyWork(point: FaultPoint, { services }: Baseline): FaultPoint {
  const { fault, service, stream, dependency, server, alone } = point;
  const nth = sumOf(
    services.filter(({ name }) => name === (service ?? name)),
    ({ instances }) => instances,
  );
  const target = FAULTS[fault].hits === 'leader' ? stream : undefined;
  return {
    fault,
    ...defined({ service, stream: target, dependency, server, alone }),
    at: 'ready',
    nth,
  };
}

/**
 * A crash needs work in flight, and one later message that can overtake the redeliveries. After an
 * outage each source needs later work, so most messages wait.
 */
function withHold(point: FaultPoint, { sentByTest, sentSingly }: Baseline): FaultPoint {
  const { fault, at, nth = 1 } = point;
  if (at === 'test' || at === 'ready' || sentByTest < 2) return point;
  if (at === 'idle') return { ...point, hold: Math.min(nth + 1, sentByTest) };
  if (isOutage(fault)) return { ...point, hold: Math.min(nth + 2, sentByTest) };
  return sentSingly < 2 ? point : { ...point, hold: sentByTest };
}

/** The instance that was hit has to work again after each outage, one restart and one broken publish. */
function aloneRule(
  { services }: Baseline,
  { needsLaterWork, arm }: PlanOptions,
): (point: FaultPoint) => boolean {
  const shown = new Set<string>();
  return ({ fault, service }) => {
    const own = services.filter(({ name }) => name === (service ?? name));
    if (!needsLaterWork || !own.some(({ hasSiblings }) => hasSiblings)) return false;
    const key = `${service ?? ''} ${FAULTS[fault].hits}`;
    const isFirst = !shown.has(key);
    shown.add(key);
    return isFirst || isOutage(fault) || arm.recoverWithin !== undefined;
  };
}
