/**
 * Loss on a service's connection. TCP repeats lost packets, so a program sees loss in one form
 * only: for a while nothing arrives, then the connection breaks with all that was sent since.
 */
import { createPrng } from '../../../base/prng.js';
import { passes } from '../../../io/waits.js';
import type { ClientProxies } from './client-proxies.js';

export interface LossPlan {
  /** The mean time between two breaks. */
  readonly everyMs: number;
  /** Determines when the connection falls silent and when it breaks. */
  readonly seed: number;
}

/**
 * Breaks the connection at random moments. Returns a function that ends this.
 *
 * @param onBreak  called after each break, with its number
 */
export function loseAtRandom(
  proxies: Pick<ClientProxies, 'hold' | 'reject'>,
  { everyMs, seed }: LossPlan,
  onBreak: (nth: number) => void,
): () => void {
  const end = new AbortController();
  const prng = createPrng(seed);
  const half = Math.ceil(everyMs / 2);
  const breakAgain = async (): Promise<void> => {
    for (let nth = 1; await passes(prng.between('flows', half, 2 * half), end.signal); nth++) {
      const release = proxies.hold(['there', 'back']);
      const isBroken = await passes(prng.between('silent', 0, half), end.signal);
      if (isBroken) proxies.reject()();
      release();
      if (isBroken) onBreak(nth);
    }
  };
  void breakAgain();
  return () => end.abort();
}
