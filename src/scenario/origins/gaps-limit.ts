/**
 * Memory limits of runs on a real stream with many gaps. Each gap is an entry of the log, with
 * messages between gaps, so memory grows with every gap that a run reaches.
 */
import { LockstepError } from '../../base/errors.js';
import { boundsOf } from '../../base/packed-gaps.js';
import type { Plan } from '../types.js';

/** All members of a simulated cluster share the heap of one thread, which holds about this many. */
const SIM_GAPS_MAX = 1_000_000;
/** Among more gaps than this, messages are small: the simulator holds each of them nine times. */
const LARGE_GAPS_MAX = 100_000;
const LARGE_SIZE = 128;
const SMALL_SIZE = 8;

/** Default size of a message in bytes. On threads 2,500,000 gaps then take 1 GiB. */
export function sizeAmong(gaps: number): number {
  return gaps > LARGE_GAPS_MAX ? SMALL_SIZE : LARGE_SIZE;
}

/** Errors: usage, when the origin has more gaps than a simulated cluster takes. */
export function checkSimGaps({ origin }: Pick<Plan, 'origin'>): void {
  if (origin.kind !== 'nats-gaps') return;
  const count = boundsOf(origin).length / 2;
  if (count <= SIM_GAPS_MAX) return;
  const found = `${origin.name} has ${count} gaps, sim takes at most ${SIM_GAPS_MAX}`;
  throw new LockstepError('usage', `${found}: run it on threads`);
}
