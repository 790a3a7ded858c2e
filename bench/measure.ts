/** The parts that all measurements of goals share. */
import { toErrorData } from '../src/base/errors.js';
import type { Hasher } from '../src/base/hasher.js';
import { builtIn } from '../src/bench/plan.js';
import { played, type Played } from '../src/bench/measured-run.js';
import type { FigureSpec, Measurement, Problem } from '../src/bench/types.js';
import { threadsDriver } from '../src/drivers/threads/driver.js';

export interface Setting {
  readonly hasher: Hasher;
  readonly isQuick: boolean;
  /** The amount of work for this full amount: less with `--quick`. */
  readonly scaled: (amount: number) => number;
}

/** Measurements that take turns, so that a figure and its baseline meet the same machine. */
export interface Group {
  readonly runs: number;
  readonly measurements: readonly Measurement[];
}

class NotHeld extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.text);
    this.problem = problem;
  }
}

/** @param take  returns a value for each figure; if it throws, the run has a problem instead */
export function measure(
  figures: readonly [FigureSpec, ...FigureSpec[]],
  take: (signal: AbortSignal) => Promise<readonly (number | null)[]>,
): Measurement {
  return {
    name: figures[0].name,
    on: 'threads',
    figures,
    take: async (_run, signal) => {
      try {
        return { values: await take(signal), problem: null };
      } catch (error) {
        if (error instanceof NotHeld) return { values: null, problem: error.problem };
        return { values: null, problem: { verdict: 'harness', text: toErrorData(error).message } };
      }
    },
  };
}

/**
 * Plays a scenario on threads, and throws unless it held.
 *
 * @param dir  keeps the journals there, with `sync: always`
 */
export async function held(
  fields: Readonly<Record<string, unknown>>,
  { hasher }: Setting,
  signal: AbortSignal,
  dir?: string,
): Promise<Played> {
  const journals = dir === undefined ? dir : ({ dir, sync: 'always', resume: false } as const);
  const plan = builtIn({ name: 'goal', ...fields });
  const run = await played(plan, { driver: threadsDriver, hasher, signal, journals });
  if (run.problem !== null) throw new NotHeld(run.problem);
  return run;
}
