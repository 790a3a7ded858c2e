/**
 * Entry point of a user's service that runs in a thread. Calls the service's function, and obeys
 * the test while the function runs.
 */
import { pathToFileURL } from 'node:url';
import { parentPort, workerData } from 'node:worker_threads';
import { invariant } from '../src/base/errors.js';
import {
  FREEZE,
  FROZEN,
  UNFINISHED,
  type ThreadOrder,
  type ThreadStart,
} from '../src/kit/service/thread-start.js';

invariant(parentPort !== null, 'this file runs as a worker');
const { module, name, urls, freeze } = workerData as ThreadStart;
const stopping = new AbortController();
let hasSignal = false;

parentPort.on('message', (order: ThreadOrder) => {
  if (order === 'freeze') {
    Atomics.store(freeze, FROZEN, 1);
    while (Atomics.load(freeze, FREEZE) === 1) Atomics.wait(freeze, FREEZE, 1);
    Atomics.store(freeze, FROZEN, 0);
  } else if (hasSignal) {
    stopping.abort();
  } else {
    process.exit(0);
  }
});
// Else the thread would outlive a service that has nothing left to do.
parentPort.unref();

const exported = (await import(pathToFileURL(module).href)) as Readonly<Record<string, unknown>>;
const service = exported[name];
if (typeof service !== 'function') {
  const text = `${module} exports no function "${name}"`;
  console.error(text);
  process.exit(1);
}
// Not awaited: a module that waits for it ends with another code when nothing is left to do.
const returned = (service as (context: object) => unknown)({
  urls,
  /** A function that takes the signal ends by itself after `stop`, as a process with a handler. */
  get signal() {
    hasSignal = true;
    return stopping.signal;
  },
});
const reportUnfinished = (): void => {
  if (stopping.signal.aborted) parentPort!.postMessage(UNFINISHED);
};
process.once('beforeExit', reportUnfinished);
void Promise.resolve(returned)
  .catch((error: unknown) => {
    // That is how a call that was given the signal ends.
    const isAbort = error instanceof Error && error.name === 'AbortError';
    if (isAbort && stopping.signal.aborted) return;
    // The service may have a listener that only logs unhandled rejections.
    process.exitCode = 1;
    throw error;
  })
  .finally(() => process.off('beforeExit', reportUnfinished));
