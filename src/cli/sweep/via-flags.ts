/** Refuses flags that do not go with `--via`, or that need it. */
import type { Command } from 'commander';
import { ruleError } from '../../base/errors.js';
import { shownConnection } from '../connection-options.js';
import { refuseGiven, refuseTyped } from '../flag-rules.js';
import type { SweepFlags } from './request.js';

/** Flags of a sweep that only make sense on the machine that runs its seeds. */
const LOCAL = {
  cores: 'give it to each lockstep worker',
  timeLimit: 'end it with Ctrl-C; the same command resumes it',
  untilPlateau: 'give --seeds alone',
  shard: 'the workers share the seeds already',
  scaling: 'it measures this machine',
  checkDeterminism: 'it is for a sweep on one machine',
} satisfies Partial<Record<keyof SweepFlags, string>>;

/** Errors: usage. */
export function refuseBesideVia(flags: SweepFlags, command: Command): void {
  if (flags.via === undefined) return refuseGiven(shownConnection(flags), ' belongs to --via');
  refuseTyped(command, '--via', LOCAL);
  if (flags.seeds !== undefined || flags.for !== undefined) return;
  throw ruleError('--via', 'give --seeds: the workers share a given number of seeds');
}
