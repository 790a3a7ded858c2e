/** Waits for results of workers. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WorkQueue } from './work-queue.js';

const LOOK_EVERY_MS = 200;
const ASK_EVERY_MS = 10_000;

export interface Asking {
  /**
   * Posts the work unless it is there. Called again during a long wait: the same sweep may run
   * twice, and the first one to end removes it from the board.
   */
  readonly ask: () => Promise<void>;
  readonly askEveryMs?: number;
}

/** The result that a worker posts under this topic. Errors: those of the board; an aborted wait. */
export async function resultAt(
  board: Pick<WorkQueue, 'read'>,
  topic: string,
  { ask, askEveryMs = ASK_EVERY_MS }: Asking,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  let askedAt = performance.now();
  for (;;) {
    const bytes = await board.read('results', topic);
    if (bytes !== null) return bytes;
    if (performance.now() - askedAt >= askEveryMs) {
      await ask();
      askedAt = performance.now();
    }
    await sleep(LOOK_EVERY_MS, undefined, { signal });
  }
}
