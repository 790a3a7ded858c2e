/** Adds examples and exit codes to the `--help` of a command. */
import type { Command } from 'commander';
import { commandLine } from '../../io/program.js';
import { table } from '../../base/text.js';
import type { ExitCode } from '../exit-codes.js';

/** A purpose, and the words after the program's name. */
export type Example = readonly [what: string, words: string];

export function withHelp(
  command: Command,
  examples: readonly Example[],
  codes: readonly ExitCode[],
): Command {
  return command.addHelpText('after', () => {
    const program = commandLine([]);
    const lines = examples.flatMap(([what, words]) => [`  # ${what}`, `  ${program} ${words}`]);
    return ['', 'Examples:', ...lines, '', 'Exit codes:', ...codeLines(codes)].join('\n');
  });
}

function codeLines(codes: readonly ExitCode[]): string[] {
  const rows = codes.map(({ code, name, meaning }) => [`  ${code}`, `${name}: ${meaning}`]);
  return table(rows);
}
