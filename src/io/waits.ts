/** Waits in real time that a signal or a deadline ends. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { LockstepError } from '../base/errors.js';

/** Errors: interrupted, if the signal came. */
export function refuseIfEnded(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw interrupted();
}

/**
 * Waits for the work, but at most `graceMs` after the signal. Errors: those of the work;
 * interrupted.
 */
export function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
  graceMs = 0,
): Promise<T> {
  if (signal === undefined) return work;
  // Many requests wait at the same time, each with a listener.
  setMaxListeners(0, signal);
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined;
    const end = (): void => {
      timer = setTimeout(() => {
        reject(interrupted());
      }, graceMs);
    };
    if (signal.aborted) end();
    else signal.addEventListener('abort', end);
    const settled = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
    };
    work.finally(settled).then(resolve, reject);
  });
}

export function interrupted(): LockstepError {
  return new LockstepError('interrupted', 'ended by a signal');
}

/** Waits for the given time. False: the signal came first. */
export function passes(ms: number, signal: AbortSignal | undefined): Promise<boolean> {
  if (signal !== undefined) setMaxListeners(0, signal);
  return sleep(ms, true, { signal }).catch(() => false);
}

/** Waits for the work, but only for the given time. False: it still runs. */
export function settlesWithin(ms: number, work: Promise<unknown>): Promise<boolean> {
  const over = new AbortController();
  const end = (): void => over.abort();
  work.then(end, end);
  return passes(ms, over.signal).then((isLate) => !isLate);
}

/** Looks again and again until `isMet` or the deadline. Returns the last result in both cases. */
export async function poll<T>(
  { withinMs, everyMs }: { readonly withinMs: number; readonly everyMs: number },
  look: () => T | Promise<T>,
  isMet: (seen: T) => boolean = Boolean,
): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const seen = await look();
    if (isMet(seen) || performance.now() > deadline) return seen;
    await sleep(everyMs);
  }
}
