/** The errors of a failed test. lockstep adds what it knows about the run to the first one. */
import type { RunnerTaskResult, TestContext } from 'vitest';
import { framesOf } from '../cluster/pending-calls.js';

type Task = TestContext['task'];
type TestError = NonNullable<RunnerTaskResult['errors']>[number];

/**
 * Returns the first error that the test gets after this call. Earlier errors belong to earlier
 * tries.
 */
export function nextErrorOf(task: Task): () => TestError | undefined {
  const before = task.result?.errors?.length ?? 0;
  return () => task.result?.errors?.[before];
}

/** Adds lines to an error, except those on a topic that its message already covers. */
export function addLines(error: TestError, lines: readonly string[]): void {
  const { message } = error;
  const isSaid = (line: string): boolean => {
    const [topic = line] = /^(on \w+, seed \d+|\w+: )/.exec(line) ?? [];
    return `\n${message}`.includes(`\n${topic}`);
  };
  error.message = [message, ...lines.filter((line) => !isSaid(line))].join('\n');
  // Some reporters show the message, others the stack. The stack of a timeout starts with another
  // text.
  const frames = framesOf(error);
  if (frames !== '') error.stack = `${error.name ?? 'Error'}: ${error.message}\n${frames}`;
}

/** Errors of the step keep only their message: the stack would show only lockstep's own code. */
export function withoutStack<T>(step: () => T): T {
  try {
    return step();
  } catch (error) {
    if (error instanceof Error) error.stack = `${error.name}: ${error.message}`;
    throw error;
  }
}
