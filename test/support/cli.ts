/** Runs the command line: as a process, or in this one, which takes a hundredth of the time. */
import { spawn } from 'node:child_process';
import { vi } from 'vitest';
import { exitOf } from '../../src/cli/command-exit.js';
import { newProgram } from '../../src/cli/program.js';

/** How commands begin that are printed in this folder. */
export const PROGRAM = 'node dist/src/cli/main.js';

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * @param interruptWhen  asked again and again, with what was printed; once it says so the process
 *   gets a SIGINT
 * @param env  over that of this process
 */
export function lockstep(
  args: readonly string[],
  interruptWhen?: (stdout: string, stderr: string) => boolean,
  env: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  return new Promise((resolve) => {
    const words = ['dist/src/cli/main.js', ...args];
    const child = spawn(process.execPath, words, { env: { ...process.env, ...env } });
    const ended = { stdout: '', stderr: '' };
    child.stdout.on('data', (part: Buffer) => (ended.stdout += part.toString()));
    child.stderr.on('data', (part: Buffer) => (ended.stderr += part.toString()));
    const timer = setInterval(() => {
      if (interruptWhen?.(ended.stdout, ended.stderr) !== true) return;
      clearInterval(timer);
      child.kill('SIGINT');
    }, 10);
    child.once('close', (code) => {
      clearInterval(timer);
      resolve({ ...ended, code });
    });
  });
}

/** The same in this process; not for what belongs to a process: signals, broken pipes, its end. */
export async function lockstepHere(args: readonly string[]): Promise<Ended> {
  const said = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((part) => {
      said[name] += String(part);
      return true;
    }),
  );
  const before = process.exitCode;
  process.exitCode = 0;
  try {
    await newProgram().parseAsync([...args], { from: 'user' });
    return { ...said, code: process.exitCode };
  } catch (error) {
    const { code, line } = exitOf(error, args);
    if (line !== null) said.stderr += `lockstep: ${line}\n`;
    return { ...said, code };
  } finally {
    process.exitCode = before;
    for (const spy of spies) spy.mockRestore();
  }
}
