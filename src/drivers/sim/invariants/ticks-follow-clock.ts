/**
 * A replica counts one tick for each event-loop iteration that finds its clock in a later tick, and
 * knows whether messages of peers lay unread then. Every other invariant measures time in these
 * ticks. src/core/replica/host.ts.
 */
import { TICK_MS } from '../../../base/limits.js';
import { ofLife } from './invariant.js';

/** Rounding may move a tick to the next turn, so ticks are compared in sums. */
const SUM_TICKS = 20;
const SLACK_TICKS = 4;

export const ticksFollowClock = ofLife('ticks follow clock', ({ node }, say) => {
  const startMs = node.clockMs;
  let [shown, owed, summedAt, ticks, quietTicks] = [0, 0, 0, 0, 0];
  return {
    worked(replica, isWorkLeft) {
      const { peersWait } = node;
      if (peersWait && !isWorkLeft) say(`${node.member} rests while messages wait`);
      if (!peersWait) quietTicks += replica.ticks - ticks;
      if (replica.quietTicks !== quietTicks) say(`${node.member} is wrong about unread messages`);
      ticks = replica.ticks;
      const now = Math.floor((node.readMs - startMs) / TICK_MS);
      if (now <= shown) return;
      shown = now;
      if (++owed < SUM_TICKS) return;
      if (Math.abs(ticks - summedAt - owed) > SLACK_TICKS) {
        say(`${node.member} counted ${ticks - summedAt} ticks, its clock ${owed}`);
      }
      owed = 0;
      summedAt = ticks;
    },
  };
});
