/** Runs the README's test as a user would, against the correct service or one with a planted bug. */
import { failuresOf, UserFolder } from '../../support/user-folder.js';

/** The values of MISTAKE in examples/checkout.js. */
export const MISTAKES = ['ack first', 'count again', 'reply first', 'no id', 'drop on stop'];

export interface SearchRun {
  readonly hasPassed: boolean;
  /** The fault under which an assertion of the test failed; null: none. */
  readonly foundBy: string | null;
  readonly error: string;
  /** From the start of vitest to its exit. */
  readonly seconds: number;
}

/** @param mistake  empty: the correct service */
export async function searchCheckout(mistake: string, seed = 1): Promise<SearchRun> {
  using folder = new UserFolder();
  const fromMs = performance.now();
  const environment = { MISTAKE: mistake, LOCKSTEP_SEED: String(seed) };
  const report = await folder.play(environment, ['checkout.test.ts']);
  const error = failuresOf(report).join('\n');
  return {
    hasPassed: report.success,
    foundBy: /^SearchError: failed at (\w+).*\n +\| expected /.exec(error)?.[1] ?? null,
    error,
    seconds: (performance.now() - fromMs) / 1_000,
  };
}
