#!/usr/bin/env node
/** The command line: parses, calls, prints. An error becomes one line and an exit code. */
import { EXIT } from '../run/types.js';
import { exitOf } from './command-exit.js';
import { exitSoon } from './exit-soon.js';
import { overview } from './overview.js';
import { newProgram } from './program.js';

// The reader of the output may close the pipe. The result and its exit code still count. If output
// is lost for another reason, the command must not succeed.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') return;
  process.stderr.write(`lockstep: standard output cannot be written to (${error.message})\n`);
  if ((process.exitCode ?? 0) === 0) process.exitCode = EXIT.harness;
});
process.stderr.on('error', () => undefined);

const words = process.argv.slice(2);
if (words.length === 0) process.stdout.write(overview());
else await runCommand(words);
exitSoon();

async function runCommand(words: readonly string[]): Promise<void> {
  try {
    await newProgram().parseAsync(words, { from: 'user' });
  } catch (error) {
    const { code, line } = exitOf(error, words);
    if (line !== null) process.stderr.write(`lockstep: ${line}\n`);
    process.exitCode = code;
  }
}
