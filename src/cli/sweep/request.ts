/** Checks all flags of a sweep before anything starts. */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { ruleError, usageError } from '../../base/errors.js';
import { isObject } from '../../base/json.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { planOnSim } from '../../drivers/drivers.js';
import { parseCores } from '../../kit/environment.js';
import { checkMustHit } from '../../sweep/must-hit.js';
import type { SweepSubject } from '../../sweep/seeds.js';
import type { SwarmFocus } from '../../drivers/sim/swarm/focus.js';
import type { SweepAsked } from '../../sweep/summary.js';
import { readInput } from '../../io/input-file.js';
import { scenarioSource, type ReadFile, type ScenarioSource } from '../../scenario/parse.js';
import type { Scenario } from '../../scenario/schema.js';
import type { TimingName } from '../../scenario/timings.js';
import { SHRINK_LIMIT_DEFAULT, type SweepShrinkRequest } from '../../sweep/replay/replay-files.js';
import { onSimulator, type Shard, type SweepRequest } from '../../sweep/run.js';
import { commandLine } from '../../io/program.js';
import { version } from '../../io/version.js';
import type { ConnectionFlags } from '../connection-flags.js';
import { refuseGiven } from '../flag-rules.js';
import type { SummaryFlags } from '../output-flags.js';
import { scenarioFile } from '../packaged.js';
import type { ServerFlags } from '../qualify/servers.js';
import { warn } from '../warn.js';

export interface SweepFlags extends SummaryFlags, ConnectionFlags, ServerFlags {
  readonly on?: 'sim' | 'nats';
  readonly seeds?: string;
  readonly seed: string;
  readonly cores?: string;
  readonly timeLimit?: string;
  readonly untilPlateau?: string;
  readonly mustHit?: readonly string[];
  readonly details?: boolean;
  readonly coverage?: boolean;
  readonly keepGoing?: boolean;
  readonly conditions?: 'calm' | 'drawn';
  readonly timing?: TimingName;
  readonly checkDeterminism?: boolean;
  readonly beyondQuorum?: boolean;
  readonly focus?: SwarmFocus;
  readonly shard?: string;
  readonly scaling?: boolean;
  readonly shrink?: boolean;
  readonly shrinkLimit?: string;
  readonly clusters?: string;
  readonly for?: string;
  readonly keep?: string;
}

export interface SweepCommand extends SweepRequest {
  /** Null: failed seeds are not shrunk. */
  readonly shrink: SweepShrink | null;
  /** As it was given; null: the runs are drawn. */
  readonly source: Scenario | null;
  /** Which scenario is played, if the word has two meanings. */
  readonly note: string | null;
}

/** Without the folder, which is chosen only after a failure. */
export type SweepShrink = Omit<SweepShrinkRequest, 'folder'>;

/** Errors: usage, for the first wrong flag. */
export function sweepRequest(
  scenario: string | undefined,
  flags: SweepFlags,
  readFile: ReadFile = readInput,
): SweepCommand {
  const seeds = flags.seeds === undefined ? null : parseCount('--seeds', flags.seeds, { min: 1 });
  const first = parseCount('--seed', flags.seed, { min: 0 });
  const cores = parseCores('--cores', flags.cores);
  const { timeLimit, untilPlateau } = flags;
  const plateau =
    untilPlateau === undefined ? null : parseCount('--until-plateau', untilPlateau, { min: 1 });
  const limitMs = timeLimit === undefined ? null : parsePositiveDuration('--time-limit', timeLimit);
  if (seeds !== null && first > Number.MAX_SAFE_INTEGER - (seeds - 1)) {
    throw usageError('--seed', flags.seed, 'a first seed that leaves the last below 2^53');
  }
  if (flags.scaling === true && seeds === null) {
    throw ruleError('--scaling', 'give --seeds, so that every number of cores runs the same seeds');
  }
  const shard = flags.shard === undefined ? null : shardOf(flags.shard, seeds);
  const file = scenario === undefined ? null : scenarioFile(scenario);
  const source = file === null ? null : sourceOf(file.path, flags, readFile);
  const subject = subjectOf(source, flags, readFile);
  const mustHit = checkMustHit('--must-hit', flags.mustHit ?? [], subject);
  // It was planned successfully, so it is a valid scenario.
  const valid = source === null ? null : (source.raw as Scenario);
  const shrink = shrinkOf(flags, valid && { scenario: valid, readFile });
  // Checked last, because an error in a given flag is reported before a missing flag.
  if (seeds === null && plateau === null && limitMs === null) {
    throw ruleError('sweep', 'give --seeds, --time-limit or --until-plateau, or it has no end');
  }
  return {
    cores,
    shard,
    subject,
    shrink,
    source: valid,
    note: file?.note ?? null,
    asked: {
      version: version(),
      scenario: scenario ?? null,
      ...(shard !== null && valid !== null && { scenarioHash: hashOf(valid) }),
      conditions: subject.kind === 'drawn' ? 'drawn' : (subject.plan.conditions ?? 'calm'),
      ...timingOf(subject),
      beyondQuorum: flags.beyondQuorum === true,
      focus: flags.focus ?? null,
      checkDeterminism: flags.checkDeterminism === true,
      first,
      seeds,
      untilPlateau: plateau,
      timeLimitMs: limitMs,
      mustHit,
      shard: flags.shard ?? null,
    },
  };
}

/** Errors: usage. @param source  null: drawn runs */
function subjectOf(
  source: ScenarioSource | null,
  flags: SweepFlags,
  readFile: ReadFile,
): SweepSubject {
  const { conditions, timing, beyondQuorum, focus } = flags;
  if (source !== null) {
    refuseGiven({ '--focus': focus }, ': only for generated runs; a scenario has its own settings');
    return { kind: 'scenario', plan: planOnSim(source, readFile) };
  }
  const rule = ': only for a scenario file; generated runs choose their own';
  refuseGiven({ '--conditions': conditions }, `${rule} theirs`);
  refuseGiven({ '--timing': timing }, `${rule} their time-outs`);
  return { kind: 'drawn', beyondQuorum: beyondQuorum === true, focus };
}

/** Files of an origin count by their names, since their folder depends on the machine. */
function hashOf(scenario: Scenario): string {
  const text = JSON.stringify(scenario, (key, value: unknown) => {
    if (typeof value === 'bigint') return String(value);
    return typeof value === 'string' && ['file', 'info', 'path'].includes(key)
      ? basename(value)
      : value;
  });
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

function timingOf(subject: SweepSubject): Pick<SweepAsked, 'timing'> {
  if (subject.kind === 'drawn' || subject.plan.timing === undefined) return {};
  return { timing: subject.plan.timing };
}

function sourceOf(
  path: string,
  { beyondQuorum, conditions, timing }: SweepFlags,
  readFile: ReadFile,
): ScenarioSource {
  const { raw, where } = onSimulator(scenarioSource(path, readFile, warn), { conditions, timing });
  return { raw: beyondQuorum === true && isObject(raw) ? { ...raw, beyondQuorum } : raw, where };
}

function shrinkOf(flags: SweepFlags, scenario: SweepShrink['scenario']): SweepShrink | null {
  const { shrink, shrinkLimit = SHRINK_LIMIT_DEFAULT } = flags;
  if (shrink !== true) {
    refuseGiven({ '--shrink-limit': flags.shrinkLimit }, ' belongs to --shrink');
    return null;
  }
  return { limitMs: parsePositiveDuration('--shrink-limit', shrinkLimit), scenario };
}

function shardOf(text: string, seeds: number | null): Shard {
  const match = /^([1-9]\d{0,3})\/([1-9]\d{0,3})$/.exec(text);
  const [index, of] = [Number(match?.[1]), Number(match?.[2])];
  if (match === null || index > of) {
    throw usageError('--shard', text, 'a shard such as 3/16, the third of sixteen');
  }
  if (seeds !== null && of > seeds) {
    throw usageError('--shard', text, `one of at most ${seeds} shards, as there are seeds`);
  }
  return { index, of };
}

/** The command that plays one seed of a sweep again. */
export function replaySeed(asked: SweepAsked, seed: number): string {
  const { scenario, conditions, timing, beyondQuorum, focus } = asked;
  const words = ['sweep'];
  if (scenario !== null) words.push(scenario);
  if (scenario !== null && conditions !== 'calm') words.push('--conditions', conditions);
  if (timing !== undefined) words.push('--timing', timing);
  if (beyondQuorum) words.push('--beyond-quorum');
  if (focus !== null) words.push('--focus', focus);
  words.push('--seeds', '1', '--seed', String(seed));
  return commandLine(words);
}
