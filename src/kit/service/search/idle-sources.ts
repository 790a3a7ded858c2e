/** A source that gives no work after a fault may just have had none. These tell when it had, and name the others. */
import { countsBy } from '../../../base/collections.js';
import { plain } from '../../../base/one-line.js';
import { sourceKey } from '../proxy/in-hand.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import { isFinish, sourceNameOf, type Recovery } from './recovery.js';
import type { TrialRun } from './trial.js';

/**
 * The idle sources that delivered a message after the fault which nobody finished.
 *
 * @param earlier  the steps without a fault, where a message may stay unfinished by design; null: not known
 */
export function neglectedSources(
  { idleSteps, endedMs }: Pick<Recovery, 'idleSteps' | 'endedMs'>,
  steps: readonly TimedStep[],
  earlier: readonly TimedStep[] | null,
): string[] {
  if (idleSteps.length === 0) return [];
  const idle = new Set(idleSteps.map(sourceKey));
  // Other consumers have another name in each trial.
  const lasting = new Set(earlier?.map(({ consumer }) => consumer));
  const keyOf = ({ label, consumer }: Step): string =>
    lasting.has(consumer) ? `${label} ${consumer ?? ''}` : label;
  const wasFinished = new Set(earlier?.filter(isFinish).flatMap((end) => [end.label, keyOf(end)]));
  const later = steps.filter(
    (step) => step.atMs >= endedMs && !step.isLost && idle.has(sourceKey(step)),
  );
  const finished = new Set(later.filter(isFinish).map(keyOf));
  const left = inputsIn(later).filter(
    (step) => !finished.has(keyOf(step)) && (earlier === null || wasFinished.has(keyOf(step))),
  );
  return [...new Set(left.map(sourceNameOf))];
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
