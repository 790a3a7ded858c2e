/** What tests that are to fail fail with: `test.fails` is content with any error. */
import type { TestContext } from 'vitest';

export class KeptErrors {
  /** The texts of the errors of each test, in the order in which they ended. */
  readonly texts: string[][] = [];

  /** Also what the end of its fixtures adds. */
  keep({ task, onTestFinished }: Pick<TestContext, 'task' | 'onTestFinished'>): void {
    onTestFinished(() => {
      this.texts.push((task.result?.errors ?? []).map(({ message }) => message));
    });
  }
}
