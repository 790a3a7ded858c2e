/**
 * While a mirror receives deliveries, its lag is a number that only applied entries change, because
 * accepted entries may still vanish. docs/mirror.md, rule 3; nats-server stream.go,
 * processMirrorMsgs.
 */
import { ofLife } from './invariant.js';

export const appliedLag = ofLife('applied lag', ({ node: { member } }, say) => {
  /** The lag that the mirror last reported; null after anything that may change it. */
  let before: number | null = null;
  const mayMove = (): null => (before = null);
  return {
    apply: mayMove,
    opened: mayMove,
    closed: mayMove,
    advances(replica) {
      if (replica.openingPhase !== 'receiving') return;
      const { lag } = replica.mirrorStanding;
      if (!Number.isSafeInteger(lag) || lag < 0) say(`the lag of ${member} is ${lag}`);
      else if (before !== null && before !== lag) {
        say(`the lag of ${member} went from ${before} to ${lag}, nothing was applied`);
      }
      before = lag;
    },
  };
});
