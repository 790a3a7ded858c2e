/** Bugs in changes of membership. */
import type { SwarmMutant } from './types.js';

const test = 'test/unit/core/raft/membership.test.ts';

export const MEMBERSHIP_MUTANTS: readonly SwarmMutant[] = [
  {
    id: 'W4',
    title: 'a voter is removed although no majority of the rest is heard',
    source: 'raft dissertation, section 4.2',
    edits: [
      {
        file: 'src/core/raft/config-change.js',
        find: 'voter === leader || isHeard(voter)',
        replace: 'true',
      },
    ],
    focus: 'snapshots',
  },
  {
    id: 'W5',
    title: 'a learner is promoted before it has caught up',
    source: 'raft dissertation, section 4.2.1',
    edits: [
      {
        file: 'src/core/raft/config-change.js',
        find: 'learners.find(isCaughtUp)',
        replace: 'learners.find(isHeard)',
      },
    ],
    focus: 'snapshots',
  },
  {
    id: 'W6',
    title: 'no voter is removed while another one is silent',
    source: 'raft dissertation, section 4.2',
    edits: [
      { file: 'src/core/raft/config-change.js', find: 'isMajority(rest, ', replace: 'rest.every(' },
    ],
    focus: 'snapshots',
  },

  {
    id: 'M21',
    title: 'after a chunk the members are those of the old log',
    source: 'scylladb issue 9551; openraft dba24036',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'term, membership ?? this.#founding)',
        replace: 'term, this.membership)',
      },
    ],
    focus: 'members',
    directed: { test, titled: 'a chunk replaces the membership' },
  },
  {
    id: 'M22',
    title: "a change of members before an entry of the leader's term is committed",
    source: 'raft-dev list, July 2015; maelstrom PR 101',
    edits: [
      { file: 'src/core/raft/leadership.js', find: 'commit < this.#noopIndex', replace: 'false' },
    ],
    focus: 'members',
    directed: { test, titled: 'refuses a change until an entry' },
  },
  {
    id: 'M23',
    title: 'a truncated change of members stays in force',
    source: 'nats-server TestNRGTruncateWALRevertsAddPeer',
    edits: [{ file: 'src/core/raft/log.js', find: 'this.config.index >= index', replace: 'false' }],
    focus: 'members',
    directed: { test, titled: 'undone by a truncation' },
  },
  {
    id: 'M24a',
    title: 'the vote of a removed member or a learner counts',
    source: 'nats-server TestNRGRemovedPeerVoteDoesNotElectLeader',
    edits: [
      { file: 'src/core/raft/election.js', find: '!state.isVoter(reply.from)', replace: 'false' },
      { file: 'src/core/raft/raft.js', find: 'this.#isStray(message)', replace: 'false' },
    ],
    focus: 'members',
    directed: { test, titled: 'elect nobody' },
  },
  {
    id: 'M24b',
    title: 'a removed member deposes the leader',
    source: 'raft dissertation, section 4.2.3',
    edits: [
      {
        file: 'src/core/raft/election.js',
        find: 'if (isRemoved(state, asked))',
        replace: 'if (false)',
      },
    ],
    focus: 'members',
    directed: { test, titled: 'deposes nobody' },
  },
  {
    id: 'G1',
    title: 'a learner counts for commits',
    source: 'raft dissertation, section 4.2.1',
    edits: [
      { file: 'src/core/raft/replication.js', find: 'state.isVoter(member)', replace: 'true' },
    ],
    focus: 'members',
    directed: { test, titled: 'counts a learner neither' },
  },
  {
    id: 'G2',
    title: 'a follower goes by a change only once it is committed',
    source: 'raft dissertation, section 4.1',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'return this.log.config.membership;',
        replace:
          'const { index, membership } = this.log.config;\n' +
          'if (this.leadership || index <= this.#commit) this.known = membership;\n' +
          'return this.known ?? membership;',
      },
    ],
    focus: 'members',
    directed: { test, titled: 'in force once appended' },
  },
  {
    id: 'G3',
    title: 'a restart forgets the members of the last cut',
    source: 'raft dissertation, section 5.1',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'journal?.applied?.at(-1)?.membership',
        replace: 'undefined',
      },
    ],
    focus: 'members',
    directed: { test, titled: 'a restart takes the membership' },
  },
  {
    id: 'G4',
    title: 'a learner gets entries of a term that has committed none',
    source: 'src/core/raft/replication.ts',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'log.termAt(commit) === this.#term',
        replace: 'true',
      },
    ],
    focus: 'members',
    directed: { test, titled: 'sends a learner nothing' },
  },
  {
    id: 'G5',
    title: 'a learner campaigns',
    source: 'raft dissertation, section 4.2.1',
    edits: [
      { file: 'src/core/raft/election.js', find: '!state.isVoter(state.member)', replace: 'false' },
    ],
    focus: 'members',
    directed: { test, titled: 'a learner never campaigns' },
  },
];
