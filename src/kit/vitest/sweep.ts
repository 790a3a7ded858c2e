/** One test that plays many seeds on several cores, then shrinks and reports the first failure. */
import { expect, type TestContext } from 'vitest';
import { LockstepError } from '../../base/errors.js';
import { loadHasher } from '../../base/hasher.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { planOnSim } from '../../drivers/drivers.js';
import { parseCores } from '../environment.js';
import {
  canShrink,
  scenarioAt,
  SHRINK_LIMIT_DEFAULT,
  writeReplay,
} from '../../sweep/replay/replay-files.js';
import { scenarioFile } from '../../sweep/replay/scenario-file.js';
import { onSimulator, executeSweep, type SweepRequest } from '../../sweep/run.js';
import { version } from '../../io/version.js';
import { missedFaults, missedText } from '../../sweep/report/coverage.js';
import { counted, printable } from '../../base/text.js';
import { withOptionalFaults } from '../../run/required-faults.js';
import { readInput } from '../../io/input-file.js';
import { scenarioSource } from '../../scenario/parse.js';
import type { Scenario } from '../../scenario/schema.js';
import { checkKeys } from '../../io/usage-errors.js';
import { checkMustHit } from '../../sweep/must-hit.js';
import type { SweepSubject } from '../../sweep/seeds.js';
import type { SwarmFocus } from '../../drivers/sim/swarm/focus.js';
import {
  nothingCompared,
  SweepTally,
  type FailedSeed,
  type SweepSummary,
} from '../../sweep/summary.js';
import { recordRun } from './artifacts.js';
import { SharedCores } from './cores.js';
import type { Asked } from './environment.js';
import { indented } from './lines.js';
import { replayOf } from './replay.js';
import { addLines, nextErrorOf, withoutStack } from './test-error.js';
import { ARTIFACTS_DIR } from '../../io/layout.js';
import { TestFolder } from './test-folder.js';

/**
 * The path of a scenario file, a scenario, or `drawn`: clusters, loads and faults drawn at random.
 */
export type SweepScenario = string | Scenario;

/** The options of `test.sweep`. */
export interface SweepOptions {
  /** The number of seeds; default 100, or as many as fit into the time limit. */
  readonly seeds?: number;
  /** The first seed; default: the scenario's, or 1. */
  readonly seed?: number;
  /** The number of threads; default: all cores, shared by all sweeps of a run. */
  readonly cores?: number;
  /** Ends the sweep. If `seeds` was given and not reached, the result is inconclusive. */
  readonly timeLimit?: string;
  /** The conditions for links and disks of a scenario; default calm. */
  readonly conditions?: 'calm' | 'drawn';
  /** Plays every seed twice and checks that both runs are identical. */
  readonly checkDeterminism?: boolean;
  /** For drawn runs: allows faults beyond what the cluster tolerates. */
  readonly beyondQuorum?: boolean;
  /** For drawn runs: the kind of run to prefer; default: each run draws it. */
  readonly focus?: SwarmFocus;
  /** Coverage cells that must be reached, such as `leader:skipping:kill`. */
  readonly mustHit?: readonly string[];
  /** How long to shrink the first failure; false: do not shrink it. Default 30s. */
  readonly shrink?: string | false;
  /**
   * The timeout of the test, including shrinking. Default 10m; with a time limit, one minute more
   * than the limit and shrinking need.
   */
  readonly timeout?: string;
}

const OPTIONS: readonly (keyof SweepOptions)[] = [
  'seeds',
  'seed',
  'cores',
  'timeLimit',
  'conditions',
  'checkDeterminism',
  'beyondQuorum',
  'focus',
  'mustHit',
  'shrink',
  'timeout',
];
const DRAWN = 'drawn';
const SEEDS_DEFAULT = 100;
const TIMEOUT_DEFAULT_MS = 600_000;
const SLACK_MS = 60_000;
const ENDED = { timeLimit: 'its time limit', plateau: 'a plateau', signal: 'a signal' } as const;

/** The work of a test, checked before it runs. */
interface SweepPlan {
  readonly request: SweepRequest;
  readonly shrinkMs: number | null;
  readonly timeoutMs: number;
  /** Null: the runs are drawn. */
  readonly scenario: Scenario | null;
}

/** Errors: usage. */
export function planSweep(of: SweepScenario, options: SweepOptions, asked: Asked): SweepPlan {
  checkKeys('test.sweep', options, OPTIONS);
  const { timeLimit, shrink = SHRINK_LIMIT_DEFAULT, focus } = options;
  // A replay of one seed need not meet the demands on all seeds together.
  const isReplay = asked.seed !== undefined && asked.seeds === undefined;
  const source =
    of === DRAWN ? null : onSimulator(sourceOf(of), { conditions: options.conditions });
  const plan = source && planOnSim(source, readInput, 'use test.scenario with on:');
  const own = timeLimit === undefined ? null : parsePositiveDuration('timeLimit', timeLimit);
  const limitMs = asked.timeLimitMs ?? own;
  const beyondQuorum = options.beyondQuorum ?? false;
  const shrinkMs = shrink === false ? null : parsePositiveDuration('shrink', shrink);
  const cores = options.cores === undefined ? asked.cores : parseCores('cores', options.cores);
  const subject: SweepSubject =
    plan === null
      ? { kind: DRAWN, beyondQuorum, focus }
      : { kind: 'scenario', plan: isReplay ? withOptionalFaults(plan) : plan };
  const mustHit = checkMustHit('mustHit', options.mustHit ?? [], subject);
  return {
    shrinkMs,
    timeoutMs: timeoutOf(options, limitMs, shrinkMs),
    scenario: source && (source.raw as Scenario),
    request: {
      subject,
      cores,
      shared: new SharedCores(Math.max(cores, asked.cores)),
      shard: null,
      asked: {
        version: version(),
        scenario: typeof of === 'string' && of !== DRAWN ? of : (plan?.name ?? null),
        conditions: plan === null ? DRAWN : (plan.conditions ?? 'calm'),
        beyondQuorum,
        focus: focus ?? null,
        checkDeterminism: options.checkDeterminism ?? asked.checkDeterminism,
        first: asked.seed ?? parseCount('seed', options.seed ?? plan?.seed ?? 1, { min: 0 }),
        seeds: seedCount(options, limitMs, asked),
        untilPlateau: null,
        timeLimitMs: limitMs,
        mustHit: isReplay ? [] : mustHit,
        shard: null,
      },
    },
  };
}

/** The body of the test. */
export async function sweepTest(plan: SweepPlan, context: TestContext): Promise<void> {
  const { request } = plan;
  const { task, signal, annotate } = context;
  const again = (seed: number): string => replayOf(task, 'sim', seed);
  const { first, seeds: wanted } = request.asked;
  const whole = (seeds: number): string =>
    replayOf(task, 'sim', `${first} LOCKSTEP_SEEDS=${wanted ?? seeds}`);
  const nextError = nextErrorOf(task);
  const tally = new SweepTally(again);
  context.onTestFinished(() => {
    const error = nextError();
    // After a timeout nothing else prints the command to continue.
    if (signal.aborted && error !== undefined)
      addLines(error, [`replay: ${whole(tally.seeds + 1)}`]);
  });
  const summary = await executeSweep(request, tally, { signal });
  if (summary.verdict === 'held') {
    const { seeds, simulatedSeconds, timesRealTime } = summary;
    const time = `${simulatedSeconds} virtual seconds, ${timesRealTime} x real time`;
    await annotate(`${counted(seeds, 'seed')} held, ${time}`);
    return;
  }
  const failed = summary.failed.find(({ verdict }) => verdict === summary.verdict);
  if (failed === undefined) {
    return failWith([...notHeldLines(summary), whole(Math.max(1, summary.seeds))]);
  }
  using folder = await TestFolder.open(task);
  const lines = await keepFailure(plan, failed, folder, context);
  const { problem } = folder;
  const missing = problem === null ? [] : [`artifacts: not complete: ${problem}`];
  failWith([...notHeldLines(summary), ...lines, ...missing]);
}

/**
 * Shrinks a failed seed, and records its files as artifacts of vitest. Returns lines for the test's
 * error: what failed, the smallest run that still fails, the commands to repeat it, and the files.
 */
async function keepFailure(
  { request, scenario, shrinkMs }: SweepPlan,
  failed: FailedSeed,
  { output: folder }: TestFolder,
  { task, annotate }: TestContext,
): Promise<string[]> {
  const { seed, replay } = failed;
  const shrink = { limitMs: shrinkMs ?? 0 };
  const options = { hasher: await loadHasher(), readFile: readInput, folder, shrink };
  const failing = scenarioAt(seed, scenario, request.asked);
  const least = canShrink(failed) ? await writeReplay(failing, options) : null;
  await annotate(`replay: ${least?.command ?? replay}`, 'error');
  await recordRun(task, { driver: 'sim', seed, replay }, least?.paths ?? []);
  const head = `seed ${seed}: ${failed.property}: ${printable(failed.text)}`;
  if (least === null) return [head, replay];
  const { paths, command, shrunk, failure } = least;
  return [
    head,
    ...(shrinkMs === null ? [] : [`${shrunk}: ${printable(failure.text)}`]),
    ...indented(scenarioFile(least.scenario, []).trimEnd().split('\n')),
    replay,
    ...(command === null ? [] : [`replay: ${command}`]),
    ...(paths.length === 0 ? [] : [`artifacts in ${ARTIFACTS_DIR}: ${paths.join(', ')}`]),
  ];
}

/** Fails the test with these lines alone. */
export function failWith(lines: readonly string[]): never {
  return withoutStack(() => expect.fail(lines.join('\n')));
}

function notHeldLines(summary: SweepSummary): string[] {
  const { verdict, seeds, failed, ended, gates, faults } = summary;
  const why = ended === 'seeds' || ended === 'failure' ? '' : `, ended by ${ENDED[ended]}`;
  const missed = gates
    .filter(({ times }) => times === 0)
    .map((gate) => `uncovered: ${missedText(gate)}`);
  const absent = missedFaults(faults).map(({ text }) => `uncovered: ${text}`);
  const head = `${verdict}: ${counted(seeds, 'seed')}, ${failed.length} failed${why}`;
  const unfinished = (summary.unfinished ?? []).map((seed) => `unfinished: seed ${seed}`);
  const empty = nothingCompared(summary).map(({ text }) => text);
  return [head, ...missed, ...absent, ...unfinished, ...empty];
}

function sourceOf(of: SweepScenario): ReturnType<typeof scenarioSource> {
  if (typeof of === 'string') return scenarioSource(of, readInput, console.warn);
  if (typeof of === 'object' && of !== null) return { raw: of, where: () => 'test.sweep' };
  throw new LockstepError('usage', 'test.sweep: takes a scenario, the path of one, or drawn');
}

/** LOCKSTEP_SEED alone plays only that seed. */
function seedCount({ seeds }: SweepOptions, limitMs: number | null, asked: Asked): number | null {
  if (asked.seeds !== undefined) return asked.seeds;
  if (asked.seed !== undefined) return 1;
  if (seeds !== undefined) return parseCount('seeds', seeds, { min: 1 });
  return limitMs === null ? SEEDS_DEFAULT : null;
}

function timeoutOf(
  { timeout }: SweepOptions,
  limitMs: number | null,
  shrinkMs: number | null,
): number {
  if (timeout !== undefined) return parsePositiveDuration('timeout', timeout);
  if (limitMs === null) return TIMEOUT_DEFAULT_MS;
  return limitMs + (shrinkMs ?? 0) + SLACK_MS;
}
