/**
 * Which faults keep a member from its work while they last. A fault that only slows a member down
 * excuses nothing: the stall limit covers it.
 */
import { durationMs, factsOf } from '../../scenario/faults/catalog.js';
import type { FaultAction } from '../../scenario/types.js';

/** How many turns, writes and messages one step of a replica may take, each of them delayed. */
const DELAYS_A_STEP = 10;
/** If more than every other message is lost, answers may be missing for any length of time. */
const LOSS_MOST_PER_MILLION = 500_000;

/** @param limitMs  how long a lagging member may take to make progress */
export function keepsFromWork(action: FaultAction, limitMs: number): boolean {
  if (durationMs(action) === 0) return false;
  if (factsOf(action.kind).onlySlows !== true) return true;
  if (!('trouble' in action)) return 'byMs' in action && action.byMs * DELAYS_A_STEP > limitMs;
  const { delayMaxMs, lossPerMillion } = action.trouble;
  return delayMaxMs * DELAYS_A_STEP > limitMs || lossPerMillion > LOSS_MOST_PER_MILLION;
}
