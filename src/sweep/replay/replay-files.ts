/**
 * Writes a failed seed as a scenario file that plays the failure again, with its events. The first
 * failed seeds of a sweep are made small before.
 */
import { isAbsolute, join, relative } from 'node:path';
import { loadHasher, type Hasher } from '../../base/hasher.js';
import { replayName } from '../../io/layout.js';
import type { OutputFolder } from '../../io/output-folder.js';
import { counted } from '../../base/text.js';
import { planScenario, type ReadFile } from '../../scenario/parse.js';
import type { Scenario } from '../../scenario/schema.js';
import { faultModelOf } from '../../scenario/sim-block.js';
import { isHealed } from '../shrink/events.js';
import { shrinkScenario, type ShrunkScenario } from '../shrink/scenario.js';
import type { Shrinker } from '../shrink/shrinker.js';
import { FOCUSES } from '../../drivers/sim/swarm/focus.js';
import { drawSwarm } from '../../drivers/sim/swarm/swarm.js';
import type { FailedSeed, SweepAsked, SweepSummary } from '../summary.js';
import { commandLine } from '../../io/program.js';
import { scenarioFile } from './scenario-file.js';
import { logSeed } from '../seed-log.js';
import { type SeedFailure, STEP_BUDGET } from '../../run/seed-report.js';
import { noFile } from '../seeds.js';

export interface ShrinkRequest {
  /** Milliseconds for each seed. */
  readonly limitMs: number;
  /** Ends the shrinking early. The smallest result so far is written. */
  readonly signal?: AbortSignal;
  /** Shrinks on other machines. Default: in this thread. */
  readonly shrinker?: Shrinker | undefined;
}

export interface SweepShrinkRequest extends ShrinkRequest {
  /** The folder for the files; null: no files are written. */
  readonly folder: OutputFolder | null;
  /** The scenario, and how to read its files; null: the runs were drawn. */
  readonly scenario: { readonly scenario: Scenario; readonly readFile: ReadFile } | null;
}

/** The time for shrinking one seed. */
export const SHRINK_LIMIT_DEFAULT = '30s';

/** Only the first few failures of a sweep are shrunk, because one bug often fails many seeds. */
const SHRUNK_MAX = 3;

/**
 * Shrinks the first failed seeds of a sweep and writes their files. The returned summary has the
 * commands that play these files. The other seeds keep their commands.
 *
 * @param onText  receives one line per shrunk seed
 */
export async function withReplays(
  summary: SweepSummary,
  request: SweepShrinkRequest,
  onText: (line: string) => void,
): Promise<SweepSummary> {
  const hasher = await loadHasher();
  const { scenario = null, readFile = noFile } = request.scenario ?? {};
  const options = { hasher, folder: request.folder, shrink: request, readFile };
  const failed: FailedSeed[] = [];
  let shrunk = 0;
  for (const each of summary.failed) {
    const { seed } = each;
    const written =
      shrunk < SHRUNK_MAX && canShrink(each)
        ? await writeReplay(scenarioAt(seed, scenario, summary.asked), options)
        : null;
    if (written !== null) {
      shrunk++;
      onText(`seed ${seed}: ${written.shrunk}`);
    }
    failed.push({ ...each, replay: written?.command ?? each.replay });
  }
  return { ...summary, failed };
}

/** The run of one seed of a sweep. @param scenario  null: the run is drawn */
export function scenarioAt(seed: number, scenario: Scenario | null, asked: SweepAsked): Scenario {
  if (scenario !== null) return { ...scenario, seed };
  const focus = FOCUSES.find((each) => each === asked.focus);
  return drawSwarm(seed, { beyondQuorum: asked.beyondQuorum, focus });
}

/**
 * A failure cannot be shrunk by playing it if the run is not deterministic, if it ends its
 * thread, or if each candidate would use up the step budget.
 */
export function canShrink({ verdict, property }: SeedFailure): boolean {
  return verdict === 'harness' ? property === 'harness' : property !== STEP_BUDGET;
}

export interface Replay {
  /** The smallest scenario that still failed. */
  readonly scenario: Scenario;
  /** The failure of that scenario. */
  readonly failure: SeedFailure;
  /** The files with the scenario and its events. */
  readonly paths: readonly string[];
  /** The command that plays it again; null: no file was written. */
  readonly command: string | null;
  /** The result of shrinking, in one line. */
  readonly shrunk: string;
}

interface ReplayOptions {
  readonly hasher: Hasher;
  readonly readFile: ReadFile;
  /** The folder for the files; null: no files are written. */
  readonly folder: OutputFolder | null;
  readonly shrink: ShrinkRequest;
}

/**
 * Null: the scenario does not fail here.
 *
 * @param failing  the failing scenario, including its seed
 */
export async function writeReplay(
  failing: Scenario,
  { hasher, readFile, folder, shrink }: ReplayOptions,
): Promise<Replay | null> {
  const { limitMs, signal, shrinker } = shrink;
  const untilMs = performance.now() + limitMs;
  const isOver = (): boolean => performance.now() >= untilMs;
  const { natsGaps, module } = failing.origin;
  // Other machines do not have the files of an origin.
  const isHere = shrinker === undefined || natsGaps !== undefined || module !== undefined;
  const least = isHere
    ? await shrinkScenario(failing, { hasher, readFile, isOver, signal })
    : await shrinker({ scenario: failing, limitMs });
  if (least === null) return null;
  const { scenario, failure } = least;
  const shrunk = shrunkText(least);
  if (folder === null) return { scenario, failure, paths: [], command: null, shrunk };
  const name = replayName(failure.property, Number(failing.seed ?? 1));
  const events = `${name}.ndjson`;
  const stated = withFound(scenario, failure);
  const file = scenarioFile(filedIn(folder.path, stated), [shrunk]);
  const path = folder.write(`${name}.yaml`, file);
  const plan = planScenario(stated, name, readFile);
  const command = commandLine(['replay', join(folder.path, `${name}.yaml`)]);
  const subject = { kind: 'scenario', plan } as const;
  await logSeed(subject, plan.seed, { hasher, folder, name: events, replay: command });
  if (path === null) return { scenario, failure, paths: [], command: null, shrunk };
  return { scenario, failure, paths: [path, join(folder.path, events)], command, shrunk };
}

/** The text of a file that plays a failed seed again. @param folder  the folder of the file */
export function replayText(folder: string, failing: Scenario, failure: SeedFailure): string {
  return scenarioFile(filedIn(folder, withFound(failing, failure)), []);
}

/** The scenario with the failure that its replay has to show. */
function withFound(scenario: Scenario, { verdict, property, text }: SeedFailure): Scenario {
  const found = { verdict, property, text: text.replaceAll(/\s+/g, ' ') };
  const { sim } = scenario;
  const model = sim?.healAfter !== undefined && { faultModel: faultModelOf(scenario) };
  return { ...scenario, sim: { ...sim, ...model, found } };
}

/** A scenario names its files relative to its own folder, so it can be played from any folder. */
function filedIn(folder: string, scenario: Scenario): Scenario {
  const { origin } = scenario;
  const { natsGaps, module } = origin;
  const from = (path: string): string => (isAbsolute(path) ? path : relative(folder, path));
  return {
    ...scenario,
    origin: {
      ...origin,
      ...(natsGaps && { natsGaps: { file: from(natsGaps.file), info: from(natsGaps.info) } }),
      ...(module && { module: { ...module, path: from(module.path) } }),
    },
  };
}

function shrunkText({ scenario, events: { from, to }, candidates, end }: ShrunkScenario): string {
  const all = isHealed(scenario) ? `${from} faults and message faults` : counted(from, 'fault');
  return `shrunk from ${all} to ${to} after ${candidates} candidates${LIMITS[end]}`;
}

const LIMITS = {
  minimal: '',
  candidates: ', stopped early: too many candidates',
  time: ', stopped early: time limit reached',
} as const;
