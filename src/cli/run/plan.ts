/** Determines what `lockstep run` runs: a scenario or the main job, overridden by flags. */
import { LockstepError, usageError } from '../../base/errors.js';
import { isObject, merged } from '../../base/json.js';
import { meantNumber } from '../../base/parse-number.js';
import { selectDrivers } from '../../drivers/drivers.js';
import { holdsSecret, overlaid, withLogin } from '../../nats/connect/options.js';
import type { Driver } from '../../run/driver.js';
import { readInput } from '../../io/input-file.js';
import { faultLine, originCredentials, originLine } from '../../scenario/lines.js';
import { scenarioSource, type ReadFile, type ScenarioSource } from '../../scenario/parse.js';
import type { Plan } from '../../scenario/types.js';
import { connectionOf } from '../connection-options.js';
import { warn } from '../warn.js';
import { atFlag, FLAGS } from './flag-errors.js';
import { wordOf } from '../flag-choices.js';
import type { SummaryFlags } from '../output-flags.js';
import { MAIN_JOB, packagedFile, scenarioFile, type ScenarioFile } from '../packaged.js';
import type { DriverFlags } from './drivers.js';
import type { JournalFlags } from './journals.js';
import { planForDrivers } from '../../run/supported-faults.js';

export interface RunFlags extends DriverFlags, SummaryFlags, JournalFlags {
  readonly origin?: string;
  readonly replicas?: string;
  readonly skip?: string;
  readonly fault?: readonly string[];
  readonly seed?: string;
  readonly election?: string;
  readonly timeScale?: string;
  readonly timing?: string;
  readonly timeLimit?: string;
  readonly beyondQuorum?: boolean;
  readonly details?: boolean;
}

/** The base for the flags if there is no scenario file. */
const DEFAULT_SOURCE: ScenarioSource = {
  raw: { version: 1, name: 'a run', origin: originLine('synthetic:messages=100000') },
  where: () => FLAGS,
};

/**
 * Without a file this returns the main job, unless flags define the run. The main job needs
 * replicas that can take over, and its faults do not suit an existing cluster. Null: the flags
 * define the run.
 */
export function playedFile(scenario: string | undefined, flags: RunFlags): ScenarioFile | null {
  if (scenario !== undefined) return scenarioFile(scenario);
  const { origin, fault, cluster, replicas } = flags;
  const isGiven = origin !== undefined || fault !== undefined || cluster !== undefined;
  return isGiven || replicas === '1' ? null : { path: packagedFile(MAIN_JOB), note: null };
}

/**
 * Flags override the scenario's fields, and faults from flags are added to its faults.
 *
 * @param drivers  a required fault that one of them cannot run is refused
 */
export function planOf(
  scenario: string | undefined,
  flags: RunFlags,
  drivers: readonly Driver[] = [],
  readFile: ReadFile = readInput,
): Plan {
  const source = scenario === undefined ? DEFAULT_SOURCE : scenarioSource(scenario, readFile, warn);
  const { raw, where } = source;
  if (!isObject(raw)) return planForDrivers(raw, where, readFile);
  checkTiming(flags, drivers);
  const fields = fieldsOf(flags);
  const lines = (flags.fault ?? []).map(faultLine);
  const own = raw['faults'] ?? [];
  const faults = Array.isArray(own) ? [...(own as unknown[]), ...lines] : own;
  const ownCount = Array.isArray(own) ? own.length : Number.POSITIVE_INFINITY;
  const isFlag = (path: string): boolean => {
    const [, key = '', index] = /^([^.[]*)(?:\[(\d+))?/.exec(path) ?? [];
    return Object.hasOwn(fields, key) || (key === 'faults' && Number(index) >= ownCount);
  };
  const { timing } = flags;
  const whole = {
    ...(flags.origin === undefined ? raw : withoutState(raw)),
    ...fields,
    ...(timing === undefined ? {} : { sim: merged(raw['sim'], { timing }) }),
    ...(lines.length === 0 ? {} : { faults }),
  };
  const placeOf = (path: string): string => (isFlag(path) ? FLAGS : where(path));
  const options = { typedFrom: ownCount, players: selectDrivers(drivers, 'use --on') };
  try {
    return withConnection(planForDrivers(whole, placeOf, readFile, options), flags);
  } catch (error) {
    throw atFlag(error, flags.fault ?? [], ownCount);
  }
}

/** Errors: usage, if --timing has no effect, or another flag has none beside it. */
function checkTiming({ timing, election, timeScale }: RunFlags, drivers: readonly Driver[]): void {
  if (timing === undefined) return;
  wordOf('--timing', timing);
  if (!drivers.some(({ name }) => name === 'sim')) {
    throw new LockstepError('usage', '--timing: only the simulator takes it: add --on sim');
  }
  // Other drivers still take the other flags.
  if (drivers.length > 1 || (election === undefined && timeScale === undefined)) return;
  const other = election === undefined ? '--time-scale' : '--election';
  throw new LockstepError('usage', `${other}: leave it out: --timing sets it`);
}

/** Removes the expected end state, which belongs to the scenario's own origin. */
function withoutState(raw: Record<string, unknown>): Record<string, unknown> {
  const { expect } = raw;
  if (!isObject(expect)) return raw;
  const { state: _state, ...others } = expect;
  return { ...raw, expect: others };
}

/** Adds the credentials outside of the scenario's fields, because errors print those fields. */
function withConnection(plan: Plan, flags: RunFlags): Plan {
  const given = connectionOf(flags, process.env);
  const inUrl = flags.origin === undefined ? {} : originCredentials(flags.origin);
  const { origin } = plan;
  if (origin.kind === 'nats') {
    const connection = withLogin(overlaid(origin.connection, given), inUrl);
    return { ...plan, origin: { ...origin, connection } };
  }
  if (Object.keys(given).length === 0 || flags.cluster !== undefined) return plan;
  const text =
    '--server, --user and the like belong to a live origin, nats://HOST/STREAM, or to --cluster';
  throw new LockstepError('usage', text);
}

/** Converts flags to fields of a scenario. */
function fieldsOf(flags: RunFlags): Readonly<Record<string, unknown>> {
  if (flags.seed !== undefined && holdsSecret(flags.seed)) {
    const text = "--seed: a number, of a run; a user's seed is --user-seed or NATS_SEED";
    throw new LockstepError('usage', text);
  }
  const { origin, replicas, skip, seed, election, timeScale, timeLimit, beyondQuorum } = flags;
  return {
    ...(origin === undefined ? {} : { origin: originLine(origin) }),
    ...(replicas === undefined ? {} : { replicas }),
    ...(skip === undefined ? {} : { mirror: { skip: wordOf('--skip', skip) } }),
    ...(seed === undefined ? {} : { seed }),
    ...(election === undefined ? {} : { election: wordOf('--election', election) }),
    ...(timeScale === undefined ? {} : { timeScale: scaleOf(timeScale) }),
    ...(timeLimit === undefined ? {} : { timeLimit }),
    ...(beyondQuorum === true ? { beyondQuorum } : {}),
  };
}

function scaleOf(text: string): number | 'upstream' {
  if (text === 'upstream') return text;
  if (/^(\d+(\.\d+)?|\.\d+)$/.test(text)) return Number(text);
  const expected = `upstream or a number from 0.001 to 10${meantNumber(text)}`;
  throw usageError('--time-scale', text, expected);
}
