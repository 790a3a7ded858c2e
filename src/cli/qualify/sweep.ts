/** `lockstep sweep --on nats`: runs a cluster of real servers for each seed. */
import type { Command } from 'commander';
import { ruleError } from '../../base/errors.js';
import { counted, jsonLine } from '../../base/text.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { listing } from '../../io/input-file.js';
import { versionOf } from '../../nats/servers/binary.js';
import { labelOf } from '../../qualify/findings.js';
import { generateScenario } from '../../qualify/generate.js';
import { knownBugOf } from '../../qualify/known.js';
import { planExplicit } from '../../qualify/plan.js';
import { sweepPage } from '../../qualify/report/pages.js';
import { renderStreamsSweep, streamsSweepJunit, summaryOf } from '../../qualify/report/sweep.js';
import { StreamsSweep, type Group, type SweepOptions } from '../../qualify/sweep.js';
import { EXIT } from '../../run/types.js';
import { shownConnection } from '../connection-options.js';
import { refuseGiven, refuseTyped } from '../flag-rules.js';
import { hasColor } from '../output-flags.js';
import { Signals } from '../signals.js';
import type { SweepFlags } from '../sweep/request.js';
import { clustersOf } from './clusters.js';
import { EvidenceFiles, type KeptRun } from './files.js';
import { Progress } from './progress.js';
import { seededScenario } from './scenario.js';
import { serverSetupOf, warnOfUnusedUpgrade } from './servers.js';

const SHRINK_LIMIT_DEFAULT = '10m';
const SIMULATED = 'it belongs to the simulator';
const OF_THE_SIMULATOR = {
  untilPlateau: SIMULATED,
  mustHit: SIMULATED,
  details: 'use --json',
  coverage: SIMULATED,
  conditions: SIMULATED,
  timing: SIMULATED,
  checkDeterminism: 'real servers do not repeat a run',
  beyondQuorum: 'any number of servers may be down',
  focus: SIMULATED,
  for: 'use --time-limit',
  keep: 'use --out-dir',
  shard: 'give each machine another --seed',
  scaling: SIMULATED,
} satisfies Partial<Record<keyof SweepFlags, string>>;

export async function sweepOnNats(
  scenario: string | undefined,
  flags: SweepFlags,
  command: Command,
): Promise<number> {
  refuseTyped(command, '--on nats', OF_THE_SIMULATOR);
  refuseGiven(
    { '--via': flags.via, ...shownConnection(flags) },
    ': not with --on nats, which starts its own servers',
  );
  const limits = limitsOf(flags);
  const reads: string[] = [];
  const canUpgrade = flags.upgradeTo !== undefined;
  if (scenario === undefined)
    refuseGiven({ '--upgrade-to': flags.upgradeTo }, ': name a scenario with the fault upgrade');
  const given =
    scenario === undefined
      ? null
      : seededScenario(scenario, { readFile: listing(reads), canUpgrade });
  const setup = await serverSetupOf(flags, reads);
  const version = await versionOf(setup.binary);
  const planOf = given ?? ((seed: number) => planExplicit(generateScenario(seed, version), false));
  const upgradeTo = setup.upgradeTo === undefined ? null : await versionOf(setup.upgradeTo);
  using files = await EvidenceFiles.open(flags, 'sweep-on-nats', reads);
  if (given !== null) warnOfUnusedUpgrade(flags, given(limits.first).faults);
  using signals = new Signals();
  const kept = new Map<Group, KeptRun>();
  const onGroup = (group: Group): void => {
    const label = labelOf({ ...group.finding, traits: group.traits });
    const isNew = !kept.has(group);
    const own = files.keep(label, group.run, setup);
    kept.set(group, own);
    if (!isNew) return;
    const known = knownBugOf(group.finding, version) === null ? '' : ', known';
    progress.line.keep(`seed ${group.run.plan.seed}: ${label}${known}: ${own.replay}`);
  };
  const sweep = new StreamsSweep({ ...limits, setup, planOf, signal: signals.asked, onGroup });
  using progress = new Progress(flags, () => progressOf(sweep));
  await sweep.run();
  progress[Symbol.dispose]();
  const about = {
    version,
    upgradeTo: sweep.hasUpgraded ? upgradeTo : null,
    config: setup.sealed?.changes ?? null,
    elapsedMs: progress.elapsedMs,
  };
  const summary = summaryOf(sweep, about, (group) => kept.get(group)!);
  const report = files.finish(summary, () => streamsSweepJunit(summary), sweepPage(summary));
  const color = hasColor(flags, process.stdout, process.env);
  const text = renderStreamsSweep(summary, { color, report, quiet: flags.quiet === true });
  process.stdout.write(flags.json === true ? jsonLine(summary) : text);
  return EXIT[summary.verdict];
}

type Limits = Pick<SweepOptions, 'first' | 'seeds' | 'timeLimitMs' | 'clusters' | 'shrinkLimitMs'>;

function limitsOf(flags: SweepFlags): Limits {
  const { seed, seeds, timeLimit, shrinkLimit = SHRINK_LIMIT_DEFAULT } = flags;
  const shrinks = flags.shrink === true || flags.shrinkLimit !== undefined;
  const limits = {
    first: parseCount('--seed', seed, { min: 0, max: 1e15 }),
    seeds: seeds === undefined ? null : parseCount('--seeds', seeds, { min: 1 }),
    timeLimitMs: timeLimit === undefined ? null : parsePositiveDuration('--time-limit', timeLimit),
    clusters: clustersOf(flags),
    shrinkLimitMs: shrinks ? parsePositiveDuration('--shrink-limit', shrinkLimit) : null,
  };
  if (seeds !== undefined || timeLimit !== undefined) return limits;
  throw ruleError('sweep', 'give --seeds or --time-limit, or it has no end');
}

function progressOf({ phase, results, groups }: StreamsSweep): string[] {
  const shrunk = [...groups.values()].filter((group) => group.shrunk !== null).length;
  const found = `${counted(groups.size, 'kind')} of finding`;
  return [
    counted(results.length, 'cluster'),
    found,
    ...(phase === 'shrinking' ? [`${shrunk} shrunk`] : []),
  ];
}
