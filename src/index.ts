/**
 * lockstep as a library: start a cluster, inject faults, and inspect its events and its result.
 *
 * @module lockstep
 */
/// <reference lib="esnext.disposable" preserve="true" />
export { EXIT_USAGE, LockstepError, type ErrorCode, type ErrorData } from './base/errors.js';
export { loadHasher, type Hasher } from './base/hasher.js';
export { checkCounter, type CounterOptions } from './kit/history/counter.js';
export { checkUniqueIds } from './kit/history/ids.js';
export type { Limits as HistoryLimits } from './kit/history/budget.js';
export type { History, Operation, OperationKind } from './kit/history/operation.js';
export { checkQueue, type QueueOptions } from './kit/history/queue.js';
export {
  recordHistory,
  type RecordedHistory,
  type RecorderOptions,
} from './kit/history/recorder.js';
export { checkRegister, type RegisterOptions } from './kit/history/register.js';
export type { HistoryReport } from './kit/history/report.js';
export { checkSet } from './kit/history/set.js';
export type { CheckReport } from './base/check-report.js';
export { checkFold, type Fold, type FoldOptions } from './kit/received/fold.js';
export { checkLedger, type Ledger } from './kit/received/ledger.js';
export type { ReceivedMessage, ReceivedOptions } from './kit/received/received.js';
export { searchFaults, withNats, type RunnerOptions } from './kit/service/any-runner.js';
export { SearchError } from './kit/service/search/report.js';
export type * from './kit/service/types.js';
export { startCluster, type Cluster, type Strikes } from './kit/cluster/cluster.js';
export type { ClusterOptions } from './kit/cluster/cluster-options.js';
export type { ClusterEventKind } from './kit/cluster/events.js';
export type { TestDriver } from './drivers/driver-names.js';
export type { MemberState } from './kit/cluster/members.js';
export type { WaitOptions } from './kit/cluster/pending-calls.js';
export { NatsServer, type ServerOptions } from './nats/servers/server.js';
export type { ConfigChanges } from './base/config-changes.js';
export type { ServerSummary } from './base/server-summary.js';
export { findServer } from './nats/servers/binary.js';
export {
  fault,
  scenario,
  type FaultOptions,
  type FaultWords,
  type ScenarioFields,
} from './scenario/builder.js';
export type { OpenOwnOrigin, OwnMessage, OwnOrigin } from './scenario/origins/module-origin.js';
export { parseScenario, type ReadFile } from './scenario/parse.js';
export { planForDrivers as planScenario } from './run/supported-faults.js';
export { play, type PlayOptions, type PlayResult } from './run/play.js';
export type { ClusterEvent, Driver, RunningCluster } from './run/driver.js';
export type { RunEvent } from './run/events.js';
export type { AddedFaultText, FaultText, Scenario } from './scenario/schema.js';
export type { DriverName, FaultPlan, OriginPlan, Plan } from './scenario/types.js';
export { simDriver } from './drivers/sim/driver.js';
export { threadsDriver } from './drivers/threads/driver.js';
export { renderRun } from './report/terminal.js';
export { EXIT } from './run/types.js';
export type { Difference, FaultSummary, Reason, RunSummary, Verdict } from './run/types.js';
