/**
 * The suite of broken systems. Each matcher, wait, checker and command with a verdict is run, through
 * the public interface only, against three kinds of system: correct ones, subtly broken ones, and
 * ones in which nothing happened. The cases are in files named `*.broken.test.ts`, and
 * test/integration/kit/broken-systems.test.ts fails if a check has none.
 */
import {
  describe,
  expect,
  test as plainTest,
  type Assertion,
  type TestAPI,
  type TestContext,
} from 'vitest';
import type { Decision } from '../../src/base/decision.js';
import { EXIT } from '../../src/run/types.js';

export type Outcome = Decision['outcome'];

/** Cases by their titles. Each one builds a system, checks it and returns the outcome. */
type Cases<Fixtures> = Readonly<
  Record<string, (context: TestContext & Fixtures) => Outcome | Promise<Outcome>>
>;

interface Systems<Fixtures> {
  /** These must pass. */
  readonly correct: Cases<Fixtures>;
  /** These must fail. */
  readonly broken: Cases<Fixtures>;
  /** These must not pass. */
  readonly nothingHappened: Cases<Fixtures>;
  /** The check cannot know whether these are correct, and must say so. */
  readonly undecidable?: Cases<Fixtures>;
}

const ALLOWED: Readonly<Record<keyof Systems<object>, readonly Outcome[]>> = {
  correct: ['passed'],
  broken: ['failed'],
  nothingHappened: ['failed', 'undecided'],
  undecidable: ['undecided'],
};

/**
 * Declares one test for each case.
 *
 * @param checks  what each case runs, as literals: `toMatchFold`, `Consumer.drained`, `lockstep run`
 * @param test  lockstep's `test`, if the cases use its fixtures
 */
export function brokenSystems<Fixtures = object>(
  checks: string | readonly string[],
  systems: Systems<NoInfer<Fixtures>>,
  test: TestAPI<Fixtures> = plainTest as unknown as TestAPI<Fixtures>,
): void {
  describe([checks].flat().join(', '), () => {
    for (const kind of Object.keys(systems) as (keyof typeof ALLOWED)[]) {
      const cases = Object.entries(systems[kind] ?? {});
      if (cases.length === 0) throw new Error(`${kind} needs at least one case`);
      for (const [title, run] of cases) {
        const body = async (context: TestContext & Fixtures): Promise<void> => {
          expect(ALLOWED[kind]).toContain(await run(context));
        };
        // vitest reads the names of a test's fixtures from the text of its function.
        test(`${kind}: ${title}`, Object.assign(body, { toString: () => run.toString() }));
      }
    }
  });
}

/** Runs a matcher with and without `not`. An error that is not its result fails the case. */
export async function outcomeOfMatcher<T>(
  value: T,
  match: (assertion: Assertion<T>) => unknown,
): Promise<Outcome> {
  const error = await errorOf(() => match(expect(value)));
  const negatedError = await errorOf(() => match(expect(value).not));
  if (error === null && negatedError === null) throw new Error('it passes with `not` as well');
  if (error === null) return 'passed';
  if (negatedError === null) return 'failed';
  if (/^\w+: cannot decide/.test(error.message)) return 'undecided';
  throw error;
}

/** A wait fails by rejecting with one of these codes. Any other error fails the case. */
export async function outcomeOfWait(
  wait: PromiseLike<unknown>,
  codes: readonly string[] = ['timeout'],
): Promise<Outcome> {
  const error = await errorOf(() => wait);
  if (error === null) return 'passed';
  if ('code' in error && codes.includes(String(error.code))) return 'failed';
  throw error;
}

export function outcomeOfReport({ verdict }: { verdict: 'ok' | 'violated' | 'unknown' }): Outcome {
  return ({ ok: 'passed', violated: 'failed', unknown: 'undecided' } as const)[verdict];
}

/** For commands that exit with the code of a run's verdict. Any other code fails the case. */
export function outcomeOfCommand({
  code,
  stderr,
}: {
  code: number | null;
  stderr: string;
}): Outcome {
  if (code === EXIT.held) return 'passed';
  if (code === EXIT.violated || code === EXIT.stalled) return 'failed';
  if (code === EXIT.inconclusive || code === EXIT.uncovered) return 'undecided';
  throw new Error(`exit code ${String(code)} is not a verdict: ${stderr}`);
}

async function errorOf(action: () => unknown): Promise<Error | null> {
  try {
    await action();
    return null;
  } catch (error) {
    return error as Error;
  }
}
