/** Reads flags from environment variables. A flag on the command line takes precedence. */
import type { Command, Option } from 'commander';
import { checkVariables, variable, variableOf } from '../kit/environment.js';
import type { Environment } from '../io/environment.js';

const typedOnly = new WeakSet<Option>();

/**
 * Applies the variables for the flags that a command has, and ignores other known variables.
 * Errors: usage, naming a variable that is unknown or has an invalid value.
 */
export function takeVariables(command: Command, environment: Environment): void {
  checkVariables(environment);
  for (const option of command.options) {
    const name = variableFor(option);
    const key = option.attributeName();
    if (name === undefined || command.getOptionValueSource(key) === 'cli') continue;
    const value = variable(environment, name);
    if (value === undefined) continue;
    const text = environment[`LOCKSTEP_${name}`];
    command.setOptionValueWithSource(key, typeof value === 'boolean' ? value : text, 'env');
  }
}

/**
 * Hidden flags are excluded, because they come from natscli: `--seed` of verify is a user's key.
 */
export function variableFor(option: Option): ReturnType<typeof variableOf> {
  return option.hidden || typedOnly.has(option) ? undefined : variableOf(option.long);
}

/** Marks a flag that shares only its name with the flag of a variable. */
export function withoutVariable(option: Option): Option {
  typedOnly.add(option);
  return option;
}
