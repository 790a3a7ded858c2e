/** Turns the error of a command into an exit code and one line on stderr. */
import { CommanderError } from 'commander';
import { toErrorData, EXIT_USAGE } from '../base/errors.js';
import { inOneLine } from '../base/one-line.js';
import { EXIT } from '../run/types.js';
import { ALREADY_PRINTED } from './exit-codes.js';

export interface CommandExit {
  readonly code: number;
  /** Null: everything was already printed. */
  readonly line: string | null;
}

/** @param words  the command line without the program */
export function exitOf(error: unknown, words: readonly string[]): CommandExit {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0 || error.code === ALREADY_PRINTED)
      return { code: error.exitCode, line: null };
    return { code: EXIT_USAGE, line: inOneLine(refusalOf(error, words)) };
  }
  const { code, message } = toErrorData(error);
  // The user's own text keeps its line breaks here. In other errors the lines are joined.
  const line = inOneLine(code === 'usage' ? message : message.replaceAll('\n', ' '));
  if (code === 'usage') return { code: EXIT_USAGE, line };
  // After a time-out the outcome is unknown.
  return { code: code === 'timeout' ? EXIT.inconclusive : EXIT.harness, line };
}

/**
 * Shortens commander's error to one line: it puts its suggestion on a second line, and prints help
 * if there is no command.
 */
function refusalOf({ code, message }: CommanderError, words: readonly string[]): string {
  if (code === 'commander.help') {
    const asked = words.indexOf('help');
    if (asked !== -1) return `unknown command '${words[asked + 1] ?? ''}'`;
    return `no command is given; ${['lockstep', ...words].join(' ')} --help lists them`;
  }
  return message
    .replace(/^error: /, '')
    .replace(/\n\(Did you mean (.+)\?\)$/, '; did you mean $1?');
}
