/** How a point is tried again if its trial tested nothing. */
import { defined, sumOf } from '../../../base/collections.js';
import { parsePositiveDuration } from '../../../base/units.js';
import type { Aim } from './aimed-frame.js';
import type { Baseline } from './baseline.js';
import type { FaultPoint } from './fault-point.js';
import { FAULTS } from './faults.js';
import type { Goal } from './goal.js';
import { holdsAllWork, isBeforeWork, withHold } from './holds.js';
import type { Proof } from './injection.js';
import type { PlannedTrial } from './plan.js';
import { withoutIds } from './sites.js';
import type { TrialFault, TrialRun } from './trial.js';

/** A slow trial gets half of them. */
const ATTEMPTS_MAX = 6;
const SLOW_TRIAL_MS = 10_000;

/**
 * Yields the faults to try, and takes the result of each. It ends when a trial has failed, the fault
 * has made its situation, or no way is left.
 *
 * @param isAlone  no other trial keeps the machine busy
 * @internal
 */
export function* attemptsAt(
  { point: planned, goal }: PlannedTrial,
  baseline: Baseline,
  isAlone: boolean,
): Generator<TrialFault, void, TrialRun> {
  let point: FaultPoint | null = planned;
  let { shape = null, mayNotRecur: lingers = false } = goal;
  const isExtra = goal.isExtra === true;
  const isAtPublish = ['publish', 'publishAck'].includes(FAULTS[planned.fault].frame?.at ?? '');
  let aim: Aim = isExtra || isAtPublish ? 'either' : 'count';
  for (let count = 1; point !== null; count++) {
    const lingerMs = lingers ? 2 * baseline.elapsedMs : 0;
    const { failure, proof, trial }: TrialRun = yield {
      point,
      expected: { ...baseline, lingerMs, shape, aim },
    };
    if (failure !== null || (shape === null && isHopeless(proof!, goal))) return;
    // The points of the other messages pass over that frame.
    if (isExtra && aim === 'either' && proof!.metAnotherFrame === true) {
      aim = 'message';
      continue;
    }
    const isUnreached = proof!.miss === 'unreached';
    // Any other way leads to another message, which has its own point.
    if (isExtra && !lostRace(proof!, goal)) return;
    if (count >= (trial.elapsedMs > SLOW_TRIAL_MS ? ATTEMPTS_MAX / 2 : ATTEMPTS_MAX))
      point = isAlone ? lastResort(point, proof!) : null;
    // If the size of its request varies, as that of a batch does, the place of an exchange has to do.
    // So it is with the body of a publish.
    else if (!isUnreached || (shape === null && aim === 'count'))
      point = anotherWay(point, proof!, baseline);
    if (isUnreached) aim = 'count';
    lingers ||= isUnreached;
    shape = isUnreached && shape === goal.shape ? (goal.wordedShape ?? null) : null;
  }
}

/** Whether other trials may have kept the signal from coming in time. */
export function lostRace(proof: Proof, goal: Goal): boolean {
  return proof.miss === 'late' || (proof.miss === 'handlerDone' && !isHopeless(proof, goal));
}

/** Whether another attempt would miss in the same way. */
function isHopeless({ miss }: Proof, goal: Goal): boolean {
  return miss === 'handlerDone'
    ? goal.handler?.isQuick === true
    : miss === 'unreached' && goal.mayNotRecur === true;
}

/** The point of the next attempt; null: there is no other way. */
function anotherWay(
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
      // The first message may have been the only one for it.
      if (at === 'ready') return isBeforeWork(point) ? beforeAnyWork(point, baseline) : null;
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
export function beforeAnyWork(point: FaultPoint, { services }: Baseline): FaultPoint {
  const { fault, service, stream, dependency, server, alone, together } = point;
  const nth = sumOf(
    services.filter(({ name }) => name === (service ?? name)),
    ({ instances }) => instances,
  );
  const target = FAULTS[fault].hits === 'leader' ? stream : undefined;
  return {
    fault,
    ...defined({ service, stream: target, dependency, server, alone, together }),
    at: 'ready',
    nth,
  };
}
