/**
 * The folder of a test under `.lockstep`. Each test and each try has its own folder, even if tests
 * share a title.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { toErrorData } from '../../base/errors.js';
import { removeIfEmpty } from '../../io/directory.js';
import { ARTIFACTS_DIR } from '../../io/layout.js';
import { OutputFolder } from '../../io/output-folder.js';

type Task = TestContext['task'];

/** The maximum length of a title. A file name may have 255 bytes, and a letter takes up to four. */
const LETTERS_MAX = 55;

/**
 * The files of a test. If they cannot be written, the test's error says so, but the test does not
 * fail because of that.
 */
export class TestFolder implements Disposable {
  /** Null: no files can be written. */
  output: OutputFolder | null = null;
  /** Why files are missing or incomplete; null: they are complete. */
  problem: string | null = null;

  /** @param task  undefined: outside of a test */
  static async open(task: Task | undefined): Promise<TestFolder> {
    const folder = new TestFolder();
    const onWarning = (text: string): void => void (folder.problem = text);
    const path = join(ARTIFACTS_DIR, task === undefined ? 'no-test' : nameOf(task));
    try {
      folder.output = await OutputFolder.openFree(path, { option: null, onWarning });
    } catch (error) {
      onWarning(toErrorData(error).message);
    }
    return folder;
  }

  [Symbol.dispose](): void {
    this.output?.[Symbol.dispose]();
    removeIfEmpty(ARTIFACTS_DIR);
  }
}

/** The title, and a digest that distinguishes tests with the same title. */
function nameOf(task: Task): string {
  const { name, file, suite, result } = task;
  const suites: string[] = [];
  for (let each = suite; each !== undefined; each = each.suite) suites.push(each.name);
  const namesakes = (suite ?? file).tasks.filter((other) => other.name === name);
  const place = namesakes.findIndex(({ id }) => id === task.id);
  const identity = JSON.stringify([file.projectName, file.name, suites, name, place]);
  const digest = createHash('sha256').update(identity).digest('hex').slice(0, 8);
  const { repeatCount = 0, retryCount = 0 } = result ?? {};
  const repeat = repeatCount === 0 ? [] : [`repeat-${repeatCount}`];
  const retry = retryCount === 0 ? [] : [`retry-${retryCount}`];
  return [titleOf(name), digest, ...repeat, ...retry].join('-');
}

/** Takes as many words of the title as fit. */
function titleOf(name: string): string {
  const words = name.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? ['test'];
  const [first = '', ...others] = words;
  let title = Array.from(first).slice(0, LETTERS_MAX).join('');
  for (const word of others) {
    if (title.length + word.length >= LETTERS_MAX) break;
    title += `-${word}`;
  }
  return title;
}
