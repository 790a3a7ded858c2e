/**
 * Environment variables that apply to every test. LOCKSTEP_SEED and LOCKSTEP_ON override a test's
 * own options, so that a run can be repeated. LOCKSTEP_SEEDS runs each test with that many seeds.
 */
import { availableParallelism } from 'node:os';
import { usageError } from '../../base/errors.js';
import type { TestDriver } from '../../drivers/driver-names.js';
import { checkVariables, variable } from '../environment.js';
import type { Environment } from '../../io/environment.js';
import { withoutStack } from './test-error.js';

export interface Asked {
  /** The first seed. Undefined: the test's own. */
  readonly seed: number | undefined;
  /** The number of seeds. Undefined: the test's own. */
  readonly seeds: number | undefined;
  /** The number of threads that run seeds. */
  readonly cores: number;
  /** Undefined: the test's own. */
  readonly on: readonly TestDriver[] | undefined;
  /** The time limit for all seeds of one test. Undefined: the test's own. */
  readonly timeLimitMs: number | undefined;
  /** Whether tests on nats fail, instead of skip, if there is no nats-server. */
  readonly requireNats: boolean;
  /** Whether each seed is run twice to check that both runs are identical. */
  readonly checkDeterminism: boolean;
  /** Whether tests have no time limit. */
  readonly isDebugging: boolean;
}

/** Errors: usage, in one line without a stack, because a test runner prints both. */
export function askedOf(environment: Environment): Asked {
  return withoutStack(() => parse(environment));
}

function parse(environment: Environment): Asked {
  checkVariables(environment);
  const seed = variable(environment, 'SEED');
  const seeds = variable(environment, 'SEEDS');
  if (seed !== undefined && seed > Number.MAX_SAFE_INTEGER - ((seeds ?? 1) - 1)) {
    throw usageError('LOCKSTEP_SEED', seed, 'a first seed that leaves the last below 2^53');
  }
  // A user who names a server wants to use it. If the server is missing, the tests must fail and
  // not be skipped.
  const isServerNamed = variable(environment, 'NATS_SERVER') !== undefined;
  return {
    seed,
    seeds,
    cores: variable(environment, 'CORES') ?? availableParallelism(),
    on: variable(environment, 'ON'),
    timeLimitMs: variable(environment, 'TIME_LIMIT'),
    requireNats: variable(environment, 'REQUIRE_NATS') ?? isServerNamed,
    checkDeterminism: variable(environment, 'CHECK_DETERMINISM') ?? false,
    isDebugging: variable(environment, 'DEBUG') ?? false,
  };
}
