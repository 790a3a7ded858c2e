/** Rules for flags that commander does not check. */
import type { Command } from 'commander';
import { LockstepError, ruleError } from '../base/errors.js';

/** Flags by name, with their values. Undefined and false: not given. */
export type GivenFlags = Readonly<Record<string, string | boolean | readonly string[] | undefined>>;

/** The flags as the words of a command. A list repeats its flag. */
export function wordsOf(flags: GivenFlags): string[] {
  return Object.entries(flags).flatMap(([flag, value = false]) => {
    if (typeof value === 'boolean') return value ? [flag] : [];
    return [value].flat().flatMap((each) => [flag, each]);
  });
}

/** Errors: usage, for the first of these flags that was given. The rule follows its name. */
export function refuseGiven(flags: GivenFlags, rule: string): void {
  const [flag] = wordsOf(flags);
  if (flag !== undefined) throw new LockstepError('usage', `${flag}${rule}`);
}

/**
 * Refuses flags that were typed beside another one. Variables are ignored. Errors: usage.
 *
 * @param advice  what to do instead, by the key of the flag
 */
export function refuseTyped(command: Command, other: string, advice: Record<string, string>): void {
  for (const [key, instead] of Object.entries(advice)) {
    if (command.getOptionValueSource(key) !== 'cli') continue;
    const name = command.options.find((option) => option.attributeName() === key)!.long!;
    throw ruleError(name, `not with ${other}: ${instead}`);
  }
}

/** Refuses a single-value flag that is given twice, because one value would be ignored. */
export function refuseTwice(command: Command): void {
  for (const sub of command.commands) refuseTwice(sub);
  for (const option of command.options) {
    if (option.isBoolean() || option.parseArg !== undefined) continue;
    let isGiven = false;
    option.argParser((value) => {
      // The message omits the values, because they may be secrets.
      if (isGiven) throw new LockstepError('usage', `${option.long ?? option.flags}: given twice`);
      isGiven = true;
      return value;
    });
  }
}

/** Collects the values of a repeatable option. */
export function collect(line: string, lines: readonly string[] = []): string[] {
  return [...lines, line];
}
