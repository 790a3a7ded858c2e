/** Observers of a test's cluster, and the result of a cluster that was not checked. */
import type { ClusterEvent, RunningCluster } from '../../run/driver.js';
import type { RunRecord } from '../../run/record.js';
import { resultOf, type PlayResult } from '../../run/run.js';
import type { Plan } from '../../scenario/types.js';
import type { FaultKinds } from '../../run/events.js';
import type { TestDriver } from '../../drivers/driver-names.js';

/** Receives everything from a cluster's first event to its end. */
export interface ClusterObserver {
  /** @param faults  those of the plan and those that the test adds */
  readonly begins: (plan: Plan, driver: TestDriver, faults: FaultKinds) => void;
  readonly event: (event: ClusterEvent) => void;
  /** Called once, with the verdict or, if there is none, with the results so far. */
  readonly ended: (result: PlayResult) => void;
}

/** The result of a run whose copies were not compared. */
export function uncheckedResult(run: {
  readonly record: RunRecord;
  readonly running: RunningCluster;
  readonly replay: string;
}): PlayResult {
  const { record, running, replay } = run;
  record.ended(running);
  return resultOf(record, null, replay);
}
