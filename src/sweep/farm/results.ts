/** Waits for results of workers. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LockstepError } from '../../base/errors.js';
import { cancellationOf } from './sweeps.js';
import type { WorkQueue } from './work-queue.js';

const LOOK_EVERY_MS = 200;
const ASK_EVERY_MS = 10_000;

export interface Asking {
  /**
   * Posts the work unless it is there. Called again during a long wait: the same sweep may run
   * twice, and the first one to end removes it from the queue.
   */
  readonly ask: () => Promise<void>;
  readonly askEveryMs?: number;
}

/**
 * The result that a worker posts under this topic, which begins with the id of its sweep.
 *
 * Errors: those of the queue; an aborted wait; interrupted, if the sweep is cancelled.
 */
export async function waitForResult(
  queue: Pick<WorkQueue, 'read'>,
  topic: string,
  { ask, askEveryMs = ASK_EVERY_MS }: Asking,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  const sweep = topic.split('.')[0]!;
  let askedAt = performance.now();
  for (;;) {
    const bytes = await queue.read('results', topic);
    if (bytes !== null) return bytes;
    if ((await queue.read('results', cancellationOf(sweep))) !== null) {
      throw new LockstepError('interrupted', `sweep ${sweep} was cancelled`, { cancelled: true });
    }
    if (performance.now() - askedAt >= askEveryMs) {
      await ask();
      askedAt = performance.now();
    }
    await sleep(LOOK_EVERY_MS, undefined, { signal });
  }
}
