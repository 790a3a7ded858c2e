/**
 * A leader steps down if, for the longest election timeout, no majority responded to it or its disk
 * completed none of its writes. It gives neither reason sooner. Raft dissertation, section 6.2.
 */
import { ofLife } from './invariant.js';
import { isMajority } from './voters.js';

/** The member looks at its disk at ticks, the watch after turns. */
const SLACK_TICKS = 2;

export const stepsDown = ofLife('steps down', (life, say) => {
  const { node, run } = life;
  if (!run.hasRaft) return {};
  const { electionTicksMax } = run.limits;
  let [electedAt, wroteAt, writes, judgedAt] = [0, 0, 0, 0];
  const isAnswered = (): boolean => {
    const since = node.ticks - electionTicksMax;
    if (!run.checkQuorum || electedAt > since) return true;
    return isMajority(
      life,
      (each) => each === node.member || life.followers.of(each).answeredAt > since,
    );
  };
  return {
    elected: () => (electedAt = wroteAt = node.ticks),
    role({ cause }) {
      if (cause === 'quorumLost' && isAnswered()) {
        say(`${node.member} steps down although a majority answers`);
      } else if (cause === 'journalHung' && node.ticks - wroteAt < electionTicksMax - SLACK_TICKS) {
        say(`${node.member} steps down although its disk works`);
      }
    },
    worked({ ticks }) {
      if (life.leads === null) return;
      if (node.disk.isIdle || node.disk.completed > writes) wroteAt = ticks;
      writes = node.disk.completed;
      if (ticks === judgedAt) return;
      judgedAt = ticks;
      if (!isAnswered()) say(`${node.member} leads although no majority answers`);
      if (ticks - wroteAt <= electionTicksMax + SLACK_TICKS) return;
      say(`${node.member} leads although its disk has hung for ${ticks - wroteAt} ticks`);
    },
  };
});
