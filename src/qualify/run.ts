/** One run of a scenario with `streams`, and its summary. */
import { pushAll } from '../base/collections.js';
import { LockstepError } from '../base/errors.js';
import type { ServerSummary } from '../base/server-summary.js';
import { versionOf } from '../nats/servers/binary.js';
import { isAtLeast } from '../nats/version.js';
import { decide, examined } from '../run/decide.js';
import type { TimedEvent } from '../run/events.js';
import type { Verdict } from '../run/types.js';
import type { Created } from './defaults.js';
import type { FaultOutcome } from './faults.js';
import { followersReport } from './inventory.js';
import { UNJUDGED, type StreamResult } from './stream-result.js';
import { monitoringPanicsIn, withCatchUpRetries } from './log-signs.js';
import type { StreamsPlan } from './plan.js';
import { notTestedOf, untestedOf, type NotTested, type Untested } from './untested.js';
import { Runner, type RunOptions, type RunReason } from './runner.js';

export interface StreamsSummary extends ServerSummary, NotTested {
  readonly schema: 1;
  readonly name: string;
  readonly verdict: Verdict;
  /** Reasons that concern the whole run. Each stream has its own. */
  readonly reasons: readonly RunReason[];
  readonly seed: number;
  readonly servers: number;
  /** By server: the version that it reported at the end. */
  readonly endedOn: Readonly<Record<string, string>>;
  readonly faults: readonly FaultOutcome[];
  readonly streams: readonly StreamResult[];
  /** The names of the origins that the scenario did not list. */
  readonly addedOrigins: readonly string[];
  /** By stream: the full storage blocks before the faults, in the files of the copy with the fewest. */
  readonly blocks: Readonly<Record<string, number>>;
  /** By server: the error of `/healthz` at the end. It explains, and decides nothing. */
  readonly unhealthy: Readonly<Record<string, string>>;
  readonly elapsedMs: number;
}

export interface StreamsRun {
  readonly plan: StreamsPlan;
  readonly summary: StreamsSummary;
  readonly untested: Untested;
  readonly created: readonly Created[];
  /** The logs, configurations and stacks of the servers, by name. Empty if the run passed. */
  readonly serverFiles: ReadonlyMap<string, string>;
  /** In order, in milliseconds since the servers were ready. */
  readonly events: readonly TimedEvent[];
  /** The end of the run, on the same clock. */
  readonly endMs: number;
}

/** Errors: usage, if the servers refuse a configuration. */
export async function runStreams(plan: StreamsPlan, options: RunOptions): Promise<StreamsRun> {
  const { binary, upgradeTo } = options.setup;
  const startedMs = performance.now();
  const upgrades = plan.faults.some(({ action }) => action.kind === 'upgrade');
  const versions = {
    version: await versionOf(binary),
    upgradeTo: upgrades ? await versionOf(upgradeTo!) : null,
  };
  checkSystemRoutes(plan, versions.version);
  const compared = await Promise.all((options.compared ?? []).map((each) => versionOf(each)));
  const runner = new Runner(
    plan,
    options,
    followersReport([...Object.values(versions), ...compared]),
  );
  await runner.run();
  const { reasons, faults, blocks, endedOn, unhealthy, serverFiles } = runner;
  const streams = runner.streams.map((stream) => withCatchUpRetries(stream, serverFiles));
  const untested = untestedOf(plan, runner, runner.topics, runner.hasFollowerStates);
  const evidence = [examined('streams', streams.length, plan.streams.length)];
  const verdict = decide([...reasons, ...streams], evidence);
  if (verdict === 'inconclusive') pushAll(reasons, monitoringPanicsIn(serverFiles));
  const summary: StreamsSummary = {
    schema: 1,
    name: plan.scenario.name,
    verdict,
    reasons,
    seed: plan.seed,
    servers: plan.servers,
    ...versions,
    config: options.setup.sealed?.changes ?? null,
    endedOn,
    faults,
    streams,
    addedOrigins: plan.addedOrigins,
    blocks,
    ...notTestedOf(untested),
    unhealthy,
    elapsedMs: Math.round(performance.now() - startedMs),
  };
  const events = runner.events.all(streams);
  return {
    plan,
    summary,
    untested,
    created: runner.created,
    events,
    endMs: runner.events.nowMs,
    serverFiles: verdict === 'held' ? new Map() : serverFiles,
  };
}

/** Errors: usage, if a partition is to delay routes that this version does not have. */
function checkSystemRoutes({ faults, placeOf }: StreamsPlan, version: string): void {
  const fault = faults.find(({ action }) => 'systemDelayMs' in action);
  if (fault === undefined || isAtLeast(version, [2, 10])) return;
  const text = `nats-server ${version} has no routes of its own for the system account; leave it out`;
  throw new LockstepError('usage', `${placeOf(fault.where)}: ${fault.where}.systemDelay: ${text}`);
}

/** Why a run proves less than it should, apart from its findings; null: it does not. */
export function gapOf({ reasons, streams }: StreamsSummary): string | null {
  const reason = reasons.find(({ verdict }) => verdict !== 'violated');
  if (reason !== undefined) return reason.text;
  if (streams.length === 0) return 'it ended before its streams were checked';
  // The origin of such a copy has a finding or a doubt of its own.
  const stream = streams.find(({ doubts }) => doubts.some((text) => !text.startsWith(UNJUDGED)));
  return stream === undefined ? null : `${stream.name}: ${stream.doubts.join('; ')}`;
}
