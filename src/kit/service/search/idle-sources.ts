/** A source that gives no work after a fault may just have had none. These tell when it had, and name the others. */
import { countsBy } from '../../../base/collections.js';
import { plain } from '../../../base/one-line.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { FaultPoint } from './fault-point.js';
import { isFinish, sourceNameOf, type Recovery } from './recovery.js';
import type { TrialRun } from './trial.js';

/**
 * The idle sources that delivered a message after the fault which neither their instance finished, nor one that shares them.
 *
 * @param earlier  the steps without a fault, where a message may stay unfinished by design
 * @param untilMs  later messages do not count
 */
export function neglectedSources(
  { idleSteps, endedMs, mayTake }: Pick<Recovery, 'idleSteps' | 'endedMs' | 'mayTake'>,
  steps: readonly TimedStep[],
  earlier: readonly TimedStep[],
  untilMs = Infinity,
): string[] {
  if (idleSteps.length === 0) return [];
  const names = new Set(steps.map(({ consumer }) => consumer));
  // Other consumers have another name in each trial.
  const lasting = new Set(
    earlier.map(({ consumer }) => consumer).filter((name) => names.has(name)),
  );
  const sourceOf = (step: Step): string =>
    `${sourceNameOf(step)} ${lasting.has(step.consumer) ? (step.consumer ?? '') : ''}`;
  const keyOf = (step: Step): string => `${sourceOf(step)} ${step.label}`;
  const unfinishedIn = (own: readonly TimedStep[]): TimedStep[] => {
    const finished = new Set(own.filter(isFinish).map(keyOf));
    // A core message without a reply subject asks for no answer.
    return inputsIn(own).filter((step) => step.kind !== 'message' && !finished.has(keyOf(step)));
  };
  const left = idleSteps.flatMap((idle) => {
    const isOwn = ({ service }: Step): boolean => mayTake(service, idle);
    const later = steps.filter(
      (step) =>
        step.atMs >= endedMs && !step.isLost && sourceKey(step) === sourceKey(idle) && isOwn(step),
    );
    const usual = earlier.filter(isOwn);
    const wasFinished = new Set(usual.filter(isFinish).map(keyOf));
    // A body with an id or a time differs in each trial, so it can be any of those.
    const leavesSome = new Set(unfinishedIn(usual).map(sourceOf));
    return unfinishedIn(later).filter(
      (step) =>
        step.atMs <= untilMs && (wasFinished.has(keyOf(step)) || !leavesSome.has(sourceOf(step))),
    );
  });
  return [...new Set(left.map(sourceNameOf))];
}

/** As a pass names one of those. */
export function neglectText(source: string, { fault }: FaultPoint): string {
  return `new work on ${source} after ${fault} (it got messages, and finished none)`;
}

/** The sources that `recoverWithin` did not cover at some points, since only others gave work there. */
export function untimedSources(runs: readonly Pick<TrialRun, 'trial' | 'arm'>[]): string[] {
  const timed = runs.filter(
    ({ trial, arm }) =>
      arm.recoverWithin !== undefined && trial.outcome === 'passed' && trial.recoveryMs !== null,
  );
  const idle = timed.flatMap(({ trial }) => trial.idleSources);
  return Array.from(
    countsBy(idle, (name) => name),
    ([name, count]) =>
      `recoverWithin for ${plain(name)} at ${count} of ${timed.length} points (no work on it followed)`,
  );
}
