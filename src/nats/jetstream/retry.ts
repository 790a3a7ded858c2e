/** Retries requests for a while, because a server may be starting or a leader moving. */
import { setTimeout as sleep } from 'node:timers/promises';
import { getOrInsert } from '../../base/collections.js';
import { givenUp, isTransient } from './requests.js';

/** How long to wait for a server that does not answer. */
export const PATIENCE_MS = 20_000;
/** The same, as a number of time-outs of one request. */
export const PATIENCE_TIMEOUTS = 4;
export const RETRY_MS = 250;

/**
 * Errors: those of the last request, or timeout if a retry might succeed later.
 *
 * @param mayPass  whether to retry after an error
 */
export async function withRetries<T>(
  ask: () => Promise<T>,
  patienceMs = PATIENCE_MS,
  mayPass = isTransient,
): Promise<T> {
  const until = performance.now() + patienceMs;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (!mayPass(error) || performance.now() > until) throw givenUp(error);
      await sleep(RETRY_MS);
    }
  }
}

/** Keeps each result, so that it is requested only once. After a failure the next call retries. */
export function askOnce<T>(
  known: Map<string, Promise<T>>,
  key: string,
  ask: () => Promise<T>,
): Promise<T> {
  const asked = getOrInsert(known, key, ask);
  asked.catch(() => known.delete(key));
  return asked;
}

/**
 * Closing waits no longer than this. A server that does not answer deletes the consumer by itself.
 */
export const CLOSE_MS = 2_000;
