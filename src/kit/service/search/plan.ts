/** The trials of a search: their points and their order. */
import { groupBy } from '../../../base/collections.js';
import { createPrng } from '../../../base/prng.js';
import { HTTP } from '../proxy/traffic.js';
import { backlogGoals } from './backlog.js';
import type { Baseline } from './baseline.js';
import { holdsPartOfItsBatch } from './batches.js';
import { withinLimit } from './extra-points.js';
import type { ArmOptions, FaultPoint, ServiceFault } from './fault-point.js';
import {
  delaysRepeats,
  FAULTS,
  isKillAfterTheEnd,
  isOutage,
  isOutsideHandlers,
  leavesMessage,
} from './faults.js';
import { goalsWith, type Goal } from './goal.js';
import { inputAt, withHold } from './holds.js';
import { overtakenGoals } from './overtaking.js';
import { pointKey } from './point-text.js';
import type { OmittedFault } from './report.js';
import { responseOf } from './responses.js';
import { numbersOf } from './sends.js';
import { sideRelayGoals } from './side-relays.js';
import { connectedGoals, hasSiblings, isForTeam, standbyGoals, teamGoals } from './team-points.js';

export interface PlannedTrial {
  readonly point: FaultPoint;
  /** Trials with the same goal have the same object here. */
  readonly goal: Goal;
  /** It runs without the search's `recoverWithin`, because it may leave no work to time. */
  readonly isUntimed?: boolean;
}

export interface SearchPlan {
  readonly trials: readonly PlannedTrial[];
  readonly omitted: readonly OmittedFault[];
  /** The extra points for which `extraPoints` has no room. */
  readonly beyondLimit: readonly FaultPoint[];
}

type AimedPlan = Omit<SearchPlan, 'beyondLimit'>;

export interface PlanOptions {
  readonly faults: readonly ServiceFault[];
  readonly seed: number;
  readonly arm: ArmOptions;
  readonly needsLaterWork: boolean;
  readonly extraPoints: number;
}

/** These take seconds, so they come after all tries of the others. */
const SLOW = ['dependency', 'network', 'server'];

/**
 * The extra points come last, since each is less likely to find a bug. No other point takes the place of
 * one: a message that is held back changes the order, and with it the message that a count leads to.
 */
export function planSearch(baseline: Baseline, options: PlanOptions): SearchPlan {
  const { trials, omitted } = planAimed(baseline, options);
  const extra = extraTrials(baseline, options);
  const taken = withinLimit(extra, options.extraPoints);
  const beyondLimit = extra.filter((trial) => !taken.has(trial)).map(({ point }) => point);
  return { trials: [...trials, ...taken], omitted, beyondLimit };
}

/** Most hold no message back, so they need not leave work to time. */
function extraTrials(baseline: Baseline, options: PlanOptions): PlannedTrial[] {
  const setting = { baseline, options: untimed(options.arm), prng: createPrng(options.seed) };
  return options.faults.flatMap((fault) => {
    const goals = FAULTS[fault].extraPoints?.(setting) ?? [];
    return ('cause' in goals ? [] : goals).map((goal) => ({
      point: withSiblings({ fault, ...goal.points[0] }, baseline, options),
      goal,
      isUntimed: true,
    }));
  });
}

/** `recoverWithin` adds a check, so it must not cost a point: those that it cannot time come last. */
function planAimed(baseline: Baseline, options: PlanOptions): AimedPlan {
  const plan = planRounds(baseline, options);
  if (options.arm.recoverWithin === undefined) return plan;
  const { trials, omitted } = planRounds(baseline, { ...options, arm: untimed(options.arm) });
  const timed = plan.trials.filter(({ point }) => !followsAllWork(point, baseline));
  const hasRequests = baseline.services.some(({ steps }) =>
    steps.some(({ kind, subscription }) => kind === 'request' && subscription !== HTTP),
  );
  // A timed trial repeats a request at once, which can repair the damage, and leaves no message to another instance.
  const whole = timed.filter(
    ({ point: { fault, alone } }) =>
      !(hasRequests && delaysRepeats(fault)) &&
      !(alone === true && FAULTS[fault].hits === 'process'),
  );
  const keys = new Set(whole.map(keyOf));
  const others = trials
    .filter((trial) => !keys.has(keyOf(trial)))
    .map((trial) => ({ ...trial, isUntimed: true }));
  return { trials: [...timed, ...others], omitted };
}

/** Whether it comes after the answer to the test's last message, which may be the only one of its kind. */
function followsAllWork(point: FaultPoint, baseline: Baseline): boolean {
  const { services, streams, sends, sentByTest } = baseline;
  if (!isKillAfterTheEnd(point.fault)) return false;
  const service = services.find(({ name }) => name === point.service);
  const struck = service && inputAt(point, service, streams);
  return struck !== undefined && numbersOf(services, sends)(struck) === sentByTest;
}

export function untimed({ recoverWithin: _, ...others }: ArmOptions): ArmOptions {
  return others;
}

/** Every quick goal is tried at one point before any is tried at another. */
function planRounds(baseline: Baseline, options: PlanOptions): AimedPlan {
  const setting = { baseline, options: options.arm, prng: createPrng(options.seed) };
  const rounds: (PlannedTrial & { readonly round: number })[] = [];
  const omitted: OmittedFault[] = [];
  // The others may finish all work while the instance that was hit is away, which leaves nothing to time.
  const isUntimed = options.arm.recoverWithin === undefined;
  for (const fault of options.faults) {
    const goals = FAULTS[fault].points(setting);
    if ('cause' in goals) omitted.push({ fault, ...goals });
    const found = 'cause' in goals ? [] : goals;
    const queued = needsNoHold(fault, options) ? backlogGoals(fault, found, baseline) : [];
    const planned = [...found, ...queued, ...overtakenGoals(fault, found, baseline)]
      .flatMap((goal) => [goal, ...inFullBatch(fault, goal, baseline, options)])
      .flatMap((goal) => [goal, ...atSameInstance(fault, goal, baseline, options)]);
    const ofSiblings = options.needsLaterWork
      ? [...teamGoals(fault, found, baseline), ...connectedGoals(fault, found, baseline)]
      : [];
    const ofTeams = isUntimed ? [...ofSiblings, ...standbyGoals(fault, found, baseline)] : [];
    const ofRelays = options.needsLaterWork ? sideRelayGoals(fault, found, baseline) : [];
    for (const goal of [...planned, ...ofTeams, ...ofRelays]) {
      for (const [round, where] of goal.points.entries()) {
        const keepsOrder = goal.path !== undefined && needsNoHold(fault, options);
        const given = { fault, ...where, ...(keepsOrder && { hold: 0 }) };
        const point = given.hold === undefined ? withHold(given, baseline) : given;
        rounds.push({
          round: isSlow(fault) || awaitsTimeOut(point) ? Number.MAX_SAFE_INTEGER : round,
          point: withSiblings(point, baseline, options),
          goal,
        });
      }
    }
  }
  rounds.sort((one, other) => one.round - other.round);
  return { trials: withoutRepeats(rounds), omitted };
}

/** Another instance would hide that the one that was hit has stopped working. */
function withSiblings(point: FaultPoint, baseline: Baseline, options: PlanOptions): FaultPoint {
  const isAlone = options.needsLaterWork && hasSiblings(point, baseline) && !isForTeam(point);
  return isAlone ? { ...point, alone: point.alone ?? true } : point;
}

/** A message that waits would take another place among redeliveries and in a batch. But some trials need later work. */
function needsNoHold(fault: ServiceFault, { arm }: PlanOptions): boolean {
  return !isOutage(fault) && arm.recoverWithin === undefined;
}

/** The same goal once more without a hold, if that would leave its batch unfinished. */
function inFullBatch(
  fault: ServiceFault,
  goal: Goal,
  baseline: Baseline,
  options: PlanOptions,
): Goal[] {
  if (goal.path !== undefined || goal.shape !== undefined || !needsNoHold(fault, options))
    return [];
  const points = goal.points.filter(
    (where) =>
      where.hold === undefined &&
      [undefined, 'work', 'receive'].includes(where.at) &&
      holdsPartOfItsBatch(withHold({ fault, ...where }, baseline), baseline),
  );
  return points.length === 0
    ? []
    : [{ ...goal, points: points.map((each) => ({ ...each, hold: 0 })) }];
}

/** Another instance would mostly get what a kill has left, and lacks the local state of the one that was hit. */
function atSameInstance(
  fault: ServiceFault,
  goal: Goal,
  baseline: Baseline,
  { needsLaterWork, arm }: PlanOptions,
): Goal[] {
  // With `recoverWithin`, every trial goes that way.
  const isNeeded = leavesMessage(fault) && needsLaterWork && arm.recoverWithin === undefined;
  const point = { fault, ...goal.points[0] };
  return isNeeded && hasSiblings(point, baseline) && !isOutsideHandlers(point)
    ? goalsWith({ sameInstance: true }, [goal])
    : [];
}

/** Two goals can share a point, and a short handler has few moments. Exchanges at one place may differ in shape. */
function withoutRepeats(trials: readonly PlannedTrial[]): PlannedTrial[] {
  const alike = groupBy(trials, keyOf);
  return Array.from(alike.values(), ([first]) => ({ point: first!.point, goal: first!.goal }));
}

function keyOf({ point, goal }: PlannedTrial): string {
  return JSON.stringify([pointKey(point), goal.shape]);
}

function awaitsTimeOut(point: FaultPoint): boolean {
  return responseOf(point).isLong || (point.fault === 'losePublishAck' && point.staysOpen === true);
}

export function isSlow(fault: ServiceFault): boolean {
  return SLOW.includes(FAULTS[fault].hits);
}
