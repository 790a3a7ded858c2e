/**
 * Finds calls on a cluster that a test started and did not await. Such a test would pass whatever
 * their outcome, so it fails instead and names the call.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { TestContext } from 'vitest';
import type { Waits } from '../cluster/pending-calls.js';

type Task = TestContext['task'];

const watched = new WeakMap<object, Waits>();
const ofTrial = new AsyncLocalStorage<Waits>();

/** As `watch`, for one of the trials that a test runs at the same time. */
export function watchIn<T>(waits: Waits, trial: () => T): T {
  return ofTrial.run(waits, trial);
}

/** From now on `forgottenIn` reports the forgotten calls of this test. */
export function watch(task: Task, waits: Waits): void {
  waits.tell();
  watched.set(task, waits);
}

export function forgottenIn(task: Task): string[] {
  const lines = watched.get(task)?.forgotten() ?? [];
  return lines.map((line) => `${line} (test "${task.name}")`);
}

/**
 * Tracks a matcher's answer. vitest calls `then` on it to create the promise that the test gets.
 *
 * @param task  undefined: outside of a test
 */
export function awaitable<T>(
  name: string,
  task: object | undefined,
  answer: Promise<T>,
): Promise<T> {
  const waits = ofTrial.getStore() ?? (task === undefined ? undefined : watched.get(task));
  if (waits === undefined) return answer;
  const thenable: Pick<Promise<T>, 'then'> = {
    then: (onValue, onError) => waits.add(name, answer.then(onValue, onError)),
  };
  return thenable as Promise<T>;
}
