/**
 * A membership change costs no availability. A leader removes a voter only if it hears a majority
 * of the rest, and promotes only a learner that it hears and that has caught up. While another
 * voter is silent, it still takes the steps that it can. Raft dissertation, section 4.2.
 */
import type { Member } from '../../../base/member.js';
import { decodeMembership, isMajority } from '../../../base/membership.js';
import { ofLife } from './invariant.js';

export const changesKeepQuorum = ofLife('changes keep a quorum', (life, say) => {
  const { node, run, configs } = life;
  /** Whom the leader heard when it last read an order to change. */
  let heard: readonly Member[] = [];
  /** The config that this turn has to replace. */
  let owed: { readonly version: number; readonly step: string } | null = null;
  /** The commit index at the last three multiples of the longest election time-out. */
  let commits: number[] = [];
  let sampledAt = 0;
  const isHeard = (member: Member): boolean => heard.includes(member);
  return {
    role() {
      owed = null;
      commits = [];
    },
    ordered(order, { log }) {
      if (order.type !== 'change' || log.role !== 'leader' || life.leads !== log.term) return;
      const { hears, transferringTo } = log.status();
      heard = hears;
      const { index, version, voters, learners } = configs.of(node.disk.written);
      const isSettled = log.commit >= index && node.disk.written.termAt(log.commit) === log.term;
      if (!run.hasRaft || !isSettled || transferringTo !== null || order.version !== version)
        return;
      const mayJoin = (member: Member): boolean =>
        !learners.includes(member) ||
        (isHeard(member) && life.followers.of(member).acknowledged >= log.commit);
      const mayLeave = (member: Member): boolean =>
        member !== node.member &&
        isMajority(
          voters.filter((voter) => voter !== member),
          isHeard,
        );
      const joining = order.wanted.find((member) => !voters.includes(member) && mayJoin(member));
      const leaving = voters.find((member) => !order.wanted.includes(member) && mayLeave(member));
      if (joining !== undefined) owed = { version, step: `add ${joining}` };
      else if (leaving !== undefined) owed = { version, step: `remove ${leaving}` };
    },
    logged({ kind, index, term, bytes }) {
      if (kind !== 'config' || life.leads !== term) return;
      const before = configs.of(node.disk.written, index - 1);
      const { voters } = decodeMembership(bytes);
      if (voters.length < before.voters.length && !isMajority(voters, isHeard)) {
        say(`${node.member} leaves the voters ${voters.join(' ')}, and hears no majority of them`);
      }
      const promoted = voters.find((voter) => !before.voters.includes(voter));
      if (promoted === undefined) return;
      const { holds } = life.followers.of(promoted);
      if (!isHeard(promoted) || holds < Math.max(before.index, commits[2] ?? 0)) {
        say(
          `${node.member} promotes ${promoted} at entry ${index}, which is silent or behind at ${holds}`,
        );
      }
    },
    worked({ log, ticks }) {
      if (life.leads === null) return;
      if (owed?.version === log.membership.version)
        say(`${node.member} takes no step to ${owed.step}`);
      owed = null;
      if (ticks - sampledAt < run.limits.electionTicksMax) return;
      sampledAt = ticks;
      commits = [log.commit, ...commits.slice(0, 2)];
    },
  };
});
