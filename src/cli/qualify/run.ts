/** `lockstep run --on nats` for a scenario with `streams`. */
import { objectOf } from '../../base/json.js';
import { jsonLine, printable } from '../../base/text.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { listing } from '../../io/input-file.js';
import { commandLine } from '../../io/program.js';
import type { ScenarioSource } from '../../io/source.js';
import { planStreams } from '../../qualify/plan.js';
import { eventsOf } from '../../qualify/report/pages.js';
import { renderStreamsRun, streamsRunJunit } from '../../qualify/report/run.js';
import { runStreams, type StreamsRun } from '../../qualify/run.js';
import type { RunPhase } from '../../qualify/runner.js';
import { EXIT } from '../../run/types.js';
import { faultLine } from '../../scenario/lines.js';
import { shownConnection } from '../connection-options.js';
import { refuseGiven, wordsOf } from '../flag-rules.js';
import { hasColor } from '../output-flags.js';
import type { RunFlags } from '../run/plan.js';
import { Signals } from '../signals.js';
import { EvidenceFiles } from './files.js';
import { Progress } from './progress.js';
import { givenServerFlags, replayFlags, serverSetupOf, warnOfUnusedUpgrade } from './servers.js';

/** @param word  the scenario as it was typed */
export async function runWithStreams(
  word: string,
  source: ScenarioSource,
  flags: RunFlags,
): Promise<number> {
  refuseOthers(flags);
  const reads = [word];
  const options = { readFile: listing(reads), canUpgrade: flags.upgradeTo !== undefined };
  const plan = planStreams(withFlags(source, flags), options);
  const setup = await serverSetupOf(flags, reads);
  using files = await EvidenceFiles.open(flags, 'run-on-nats', reads);
  warnOfUnusedUpgrade(flags, plan.faults);
  using signals = new Signals();
  const runOnce = async (): Promise<StreamsRun> => {
    let phase: RunPhase = 'starting';
    let awaited: string[] = [];
    using _ = new Progress(flags, () => [phase, ...awaited]);
    return await runStreams(plan, {
      setup,
      signal: signals.asked,
      onPhase: (now) => (phase = now),
      onWait: (seen) => (awaited = seen === null ? [] : [printable(seen)]),
    });
  };
  const run = await runOnce();
  const { verdict } = run.summary;
  if (verdict !== 'held') files.keepScenario(verdict, run, setup);
  const words = wordsOf({
    '--on': 'nats',
    ...givenServerFlags(replayFlags(flags, setup, run.summary)),
    '--fault': flags.fault,
    '--seed': String(plan.seed),
  });
  const replay = commandLine(['run', word, ...words]);
  const summary = { ...run.summary, replay };
  const report = files.finish(
    summary,
    () => streamsRunJunit(summary, replay),
    eventsOf(run, replay),
  );
  const color = hasColor(flags, process.stdout, process.env);
  const { details = false, quiet = false, json = false } = flags;
  const text = renderStreamsRun(summary, {
    color,
    details,
    quiet,
    logs: files.path,
    report,
    replay,
  });
  process.stdout.write(json ? jsonLine(summary) : text);
  return EXIT[verdict];
}

/** Flags override the scenario's fields, and faults from flags are added to its faults. */
function withFlags({ raw, where }: ScenarioSource, flags: RunFlags): ScenarioSource {
  const { seed, timeLimit, fault = [] } = flags;
  if (timeLimit !== undefined) parsePositiveDuration('--time-limit', timeLimit);
  const { faults: own = [] } = objectOf(raw);
  if (!Array.isArray(own))
    refuseGiven(
      { '--fault': fault },
      ': it adds to a list of faults; leave it out, or write faults: [] in the scenario',
    );
  const listed: unknown[] = Array.isArray(own) ? own : [];
  const isTyped = (path: string): boolean =>
    Number(/^faults\[(\d+)/.exec(path)?.[1]) >= listed.length && fault.length > 0;
  return {
    raw: {
      ...objectOf(raw),
      ...(seed !== undefined && { seed: parseCount('--seed', seed, { min: 0 }) }),
      ...(timeLimit !== undefined && { timeLimit }),
      ...(fault.length > 0 && { faults: [...listed, ...fault.map(faultLine)] }),
    },
    where: (path) => (isTyped(path) ? '--fault' : where(path)),
  };
}

function refuseOthers(flags: RunFlags): void {
  const onTestbed = { '--cluster': flags.cluster, '--allow-faults': flags.allowFaults };
  refuseGiven(
    { ...onTestbed, '--cluster-name': flags.clusterName, ...shownConnection(flags) },
    ': a scenario with streams runs only on servers that lockstep starts',
  );
  refuseGiven(
    { '--replicas': flags.replicas },
    ': in a scenario with streams, write servers and num_replicas instead',
  );
  const ofOrigin = {
    '--origin': flags.origin,
    '--skip': flags.skip,
    '--election': flags.election,
    '--time-scale': flags.timeScale,
    '--timing': flags.timing,
    '--beyond-quorum': flags.beyondQuorum,
    '--dir': flags.dir,
    '--resume': flags.resume,
    '--replace': flags.replace,
    '--sync': flags.sync,
  };
  refuseGiven(ofOrigin, ': it does not apply to a scenario with streams; leave it out');
}
