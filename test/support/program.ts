/** Flags and exit codes of the programs that test lockstep. Bad input is one line and exit 64. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import { LockstepError, toErrorData, EXIT_USAGE } from '../../src/base/errors.js';
import { inOneLine } from '../../src/base/one-line.js';
import { EXIT } from '../../src/run/types.js';

/** Calls `main` with the command line's words. Its result or error becomes the exit code. */
export async function runProgram(
  name: string,
  main: (words: readonly string[]) => number | Promise<number>,
): Promise<void> {
  try {
    process.exitCode = await main(process.argv.slice(2));
  } catch (error) {
    const { code, message } = toErrorData(error);
    console.error(`${name}: ${message}`);
    process.exitCode = code === 'usage' ? EXIT_USAGE : EXIT.harness;
  }
}

/** Errors: usage. */
export function parseFlags<T extends NonNullable<ParseArgsConfig['options']>>(
  options: T,
): ReturnType<typeof parseArgs<{ options: T }>>['values'] {
  try {
    return parseArgs({ options }).values;
  } catch (error) {
    const expected = Object.keys(options).map((name) => `--${name}`);
    const why = inOneLine(toErrorData(error).message);
    throw new LockstepError('usage', `${why}; there are ${expected.join(', ') || 'no flags'}`);
  }
}
