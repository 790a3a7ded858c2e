/**
 * A leader commits an entry of its term in the event-loop iteration in which it learns that a
 * majority holds it, and tells the followers that hold the whole log. It sends heartbeats at their
 * interval, and between those only after a commit. They release what every replica holds. Raft
 * paper, figure 2, rules for leaders.
 */
import { minOf } from '../../../base/collections.js';
import type { Member } from '../../../base/member.js';
import { ofLife } from './invariant.js';
import { isMajority } from './voters.js';

interface SentCommit {
  commit: number;
  /** The tick and the commit index of the last heartbeat. */
  beatAt: number;
  beatCommit: number;
  /** The tick of the last heartbeat that had no new commit index. */
  idleAt: number;
}

export const leaderKeepsPace = ofLife('leader keeps pace', (life, say) => {
  const { node, run } = life;
  const told = new Map<Member, SentCommit>();
  let committedAt = 0;

  /** The last heartbeat's tick and what it released, and the tick of the last turn. */
  let [beatAt, released, workedAt] = [0, 0, 0];
  return {
    role: () => told.clear(),
    elected: () => (workedAt = node.ticks),

    commit: () => (committedAt = node.ticks),
    sent(message) {
      if (message.type !== 'append' && message.type !== 'heartbeat') return;
      const { to, commit } = message;
      const { ticks } = node;
      if (!told.has(to)) told.set(to, { commit, beatAt: ticks, beatCommit: 0, idleAt: -Infinity });
      const last = told.get(to)!;
      last.commit = Math.max(last.commit, commit);
      if (message.type === 'append') return;
      if (commit === last.beatCommit && ticks > committedAt) {
        const after = ticks - last.idleAt;
        if (after < run.limits.heartbeatTicks)
          say(`${node.member} sends another heartbeat after ${after} ticks`);
        last.idleAt = ticks;
      }
      last.beatAt = beatAt = ticks;
      ({ released } = message);
      last.beatCommit = commit;
    },
    worked({ log, ticks }) {
      if (life.leads === null || !run.hasRaft) return;
      const { commit, lastIndex, durableIndex } = log;
      const held = (member: Member): number =>
        member === node.member ? durableIndex : life.followers.of(member).acknowledged;
      const next = log.entry(commit + 1)?.term === log.term ? commit + 1 : lastIndex;
      if (next > commit && isMajority(life, (member) => held(member) >= next)) {
        say(`${node.member} does not commit entry ${next}, which a majority holds`);
      }
      if (
        beatAt > workedAt &&
        released <
          minOf([commit, durableIndex, ...[...told.keys(), ...log.membership.learners].map(held)])
      ) {
        say(`${node.member} does not release entry ${released + 1}, which every member holds`);
      }
      workedAt = ticks;
      for (const { member } of run.votersOf(node)) {
        const last = told.get(member);
        if (last === undefined) continue;
        if (ticks - last.beatAt >= run.limits.heartbeatTicks) {
          say(`${node.member} sent ${member} no heartbeat for ${ticks - last.beatAt} ticks`);
        } else if (last.commit < commit && held(member) === lastIndex) {
          say(`${node.member} does not tell ${member} that entry ${commit} is committed`);
        }
      }
    },
  };
});
