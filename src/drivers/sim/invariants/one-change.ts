/**
 * A leader changes one voter at a time, and only once the change before and an entry of its own
 * term are committed. Dissertation, section 4.1; Ongaro on raft-dev, July 2015. It sends a learner
 * no entry before that, either: raft/replication.ts says why.
 */
import { decodeMembership } from '../../../base/membership.js';
import { ofLife } from './invariant.js';

export const oneChange = ofLife('one change at a time', (life, say) => {
  let commit = 0;
  return {
    commit: ({ index }) => (commit = index),
    sent({ type, to, term }) {
      const { member, disk } = life.node;
      if (type !== 'append' || life.leads !== term || disk.written.termAt(commit) === term) return;
      if (!life.configs.of(disk.written).learners.includes(to)) return;
      say(
        `${member} sends entries to the learner ${to} and has committed no entry of term ${term}`,
      );
    },
    logged({ kind, index, term, bytes }) {
      if (kind !== 'config' || life.leads !== term) return;
      const { member, disk } = life.node;
      const before = life.configs.of(disk.written, index - 1);
      const { voters } = decodeMembership(bytes);
      const changed =
        2 * new Set([...voters, ...before.voters]).size - voters.length - before.voters.length;
      const changes = `${member} changes the members at ${index}`;
      if (changed > 1) say(`${changes} by ${changed} voters`);
      else if (commit < before.index) say(`${changes} before ${before.index} is committed`);
      else if (disk.written.termAt(commit) !== term)
        say(`${changes} and has committed no entry of term ${term}`);
    },
  };
});
