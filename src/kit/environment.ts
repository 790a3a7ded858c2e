/**
 * All environment variables of lockstep in one table: the flag that each one replaces and how its
 * value is parsed. Any other variable that starts with LOCKSTEP_ counts as a typing error.
 */
import { availableParallelism } from 'node:os';
import { LockstepError, usageError } from '../base/errors.js';
import { plain } from '../base/one-line.js';
import { parseCount, parsePositiveDuration } from '../base/units.js';
import type { Environment } from '../io/environment.js';
import { meant } from '../io/usage-errors.js';
import { driverNameOf, type TestDriver } from '../drivers/driver-names.js';

interface Variable<Value> {
  /** Commands with this flag use the variable if the flag is not given. */
  readonly flag: string | null;
  /** Errors: usage, naming the variable. */
  readonly read: (name: string, text: string) => Value;
}

const PREFIX = 'LOCKSTEP_';
/** Errors: usage. */
export function parseCores(where: string, cores: unknown = availableParallelism()): number {
  return parseCount(where, cores, { min: 1, max: 256 });
}

const VARIABLES = {
  SEED: { flag: '--seed', read: (name, text) => parseCount(name, text, { min: 0 }) },
  SEEDS: { flag: '--seeds', read: (name, text) => parseCount(name, text, { min: 1 }) },
  CORES: { flag: '--cores', read: parseCores },
  ON: { flag: '--on', read: driversIn },
  TIME_LIMIT: { flag: '--time-limit', read: parsePositiveDuration },
  CHECK_DETERMINISM: { flag: '--check-determinism', read: switchIn },
  NATS_SERVER: { flag: null, read: (_name, text) => text },
  REQUIRE_NATS: { flag: null, read: switchIn },
  DEBUG: { flag: null, read: switchIn },
  DOWNLOAD_URL: { flag: '--download-url', read: (_name, text) => text },
} satisfies Readonly<Record<string, Variable<unknown>>>;

type Name = keyof typeof VARIABLES;

const NAMES = Object.keys(VARIABLES) as Name[];
/** Used by lockstep's own test suites: the number of runs, and servers of other versions. */
const OF_OUR_SUITES = /^(RUNS|NATS_SERVER_\d+(_\d+)*)$/;

/** Kubernetes sets these in every pod if a service is named `lockstep` or `lockstep-…`. */
const OF_KUBERNETES = /(^|_)(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT(_\d+_(TCP|UDP|SCTP)(_\w+)?)?)$/;

/** Errors: usage, naming the unknown variable. */
export function checkVariables(environment: Environment): void {
  const slip = Object.keys(environment)
    .filter((name) => name.startsWith(PREFIX))
    .map((name) => name.slice(PREFIX.length))
    .filter((name) => !OF_OUR_SUITES.test(name) && !OF_KUBERNETES.test(name))
    .find((name) => !Object.hasOwn(VARIABLES, name));
  if (slip === undefined) return;
  const near = meant(slip, NAMES);
  const hint = near === undefined ? '' : `; did you mean ${PREFIX}${near}?`;
  const known = NAMES.map((name) => PREFIX + name).join(', ');
  const text = `${plain(PREFIX + slip)}: no variable of lockstep${hint} (${known})`;
  throw new LockstepError('usage', text);
}

/** The value of a variable; undefined: it is unset or empty. Errors: usage. */
export function variable<N extends Name>(
  environment: Environment,
  name: N,
): ReturnType<(typeof VARIABLES)[N]['read']> | undefined {
  const text = environment[PREFIX + name];
  if (text === undefined || text === '') return undefined;
  return VARIABLES[name].read(PREFIX + name, text) as ReturnType<(typeof VARIABLES)[N]['read']>;
}

/** Whether service tests show the logs of their services, and wait without a limit. Errors: usage. */
export function isDebugging(): boolean {
  return variable(process.env, 'DEBUG') ?? false;
}

/** The variable for a flag such as `--seed`, without its prefix. */
export function variableOf(flag: string | undefined): Name | undefined {
  return NAMES.find((name) => VARIABLES[name].flag !== null && VARIABLES[name].flag === flag);
}

/** Parses names of drivers, separated by commas. */
function driversIn(name: string, text: string): readonly TestDriver[] {
  return text.split(',').map((word) => driverNameOf(name, word.trim()));
}

function switchIn(name: string, text: string): boolean {
  if (text === '1' || text === 'true') return true;
  if (text === '0' || text === 'false') return false;
  throw usageError(name, text, 'one of 1, true, 0, false');
}
