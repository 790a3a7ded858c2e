/** The figures that the README and the manual publish, and the commands that print them. */
import type { BenchResult } from '../src/bench/types.js';

export const RESULT_FILE = 'results/bench.json';

export const BESIDE_COMMAND = 'bench --beside nats-server --only mirror --messages 1e6 --runs 9';
export const PLAIN_COMMAND = 'bench';

/** The result of the plain command, so the file also serves `--compare`. */
export interface Published extends BenchResult {
  readonly processor: string;
  /** The load average of the minute before the start. */
  readonly load: number;
  /** The version of nats-server. */
  readonly server: string;
  readonly besideCommand: string;
  readonly beside: BenchResult;
}
