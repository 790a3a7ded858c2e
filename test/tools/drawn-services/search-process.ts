/** Runs the search of one seed in a process of its own, and measures it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { harnessFault, type Answer } from './verdict.js';

export interface Measured extends Answer {
  readonly seconds: number;
  /** Of the search, its servers and its services. A worker that outlives its launcher is missing. */
  readonly cpuSeconds: number;
}

const PROGRAM = fileURLToPath(new URL('search-one.js', import.meta.url));
/** The shell outlives SIGTERM. Its `times` includes all descendants, which Node cannot measure. */
const TIMED = 'trap : TERM; "$@"; times >&3';
/** A service with three kinds of message and a slow handler has about 300 points. */
const LIMIT_MS = 75 * 60_000;
/** From SIGTERM to SIGKILL. */
const GRACE_MS = 30_000;

/** @param folder  is emptied, and gets the output, the answer and the search's report */
export async function measureSearch(
  seed: number,
  folder: string,
  signal: AbortSignal,
): Promise<Measured> {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const [answerFile, timesFile] = [join(folder, 'answer.json'), join(folder, 'times.txt')];
  const [output, times] = [openSync(join(folder, 'output.txt'), 'w'), openSync(timesFile, 'w')];
  const command = [process.execPath, PROGRAM, String(seed), answerFile, join(folder, 'report')];
  const fromMs = performance.now();
  const shell = spawn('sh', ['-c', TIMED, 'sh', ...command], {
    stdio: ['ignore', output, output, times],
    detached: true,
  });
  closeSync(output);
  closeSync(times);

  const timers = [setTimeout(end, LIMIT_MS)];
  function end(): void {
    process.kill(-shell.pid!, 'SIGTERM');
    timers.push(setTimeout(() => process.kill(-shell.pid!, 'SIGKILL'), GRACE_MS));
  }
  signal.addEventListener('abort', end);
  try {
    await once(shell, 'exit');
  } finally {
    signal.removeEventListener('abort', end);
    timers.forEach(clearTimeout);
  }
  const answer = existsSync(answerFile)
    ? (JSON.parse(readFileSync(answerFile, 'utf8')) as Answer)
    : harnessFault('the search ended without an answer');
  const seconds = (performance.now() - fromMs) / 1_000;
  return { ...answer, seconds, cpuSeconds: sumOfTimes(readFileSync(timesFile, 'utf8')) };
}

/** POSIX specifies the format of `times`, such as `1m2.50s`. */
function sumOfTimes(text: string): number {
  return [...text.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  );
}
