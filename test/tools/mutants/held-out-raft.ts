/** The held-out mutants of src/core/raft. */
import type { TestedMutant } from './types.js';

export const HELD_OUT_RAFT: readonly TestedMutant[] = [
  {
    id: 'U1',
    title: 'entries that replace a truncated tail are not written',
    source: 'raft, figure 2: the log is durable before a reply',
    edits: [
      {
        file: 'src/core/raft/durability.js',
        find: 'this.#unwritten = Math.min(this.#unwritten, index);',
        replace: '',
      },
    ],
    test: 'test/unit/core/raft/durability.test.ts',
    titled: 'entries that replace a tail are written',
  },
  {
    id: 'U2',
    title: 'a vote in a term that is already durable is not written',
    source: 'raft, figure 2: the vote is durable before a reply',
    edits: [{ file: 'src/core/raft/durability.js', find: ' || vote !== this.#vote', replace: '' }],
    test: 'test/unit/core/raft/votes.test.ts',
    titled: 'in a term that is already durable',
  },
  {
    id: 'U3',
    title: 'a candidate keeps its vote of the term before',
    source: 'raft, section 5.2: one vote a term',
    edits: [
      {
        file: 'src/core/raft/election.js',
        find: 'state.vote = state.member;',
        replace: 'state.vote ??= state.member;',
      },
    ],
    test: 'test/unit/core/raft/votes.test.ts',
    titled: 'voted for another in the term before',
  },
  {
    id: 'U4',
    title: 'a commit of several entries frees the bytes of the last only',
    source: 'progress: what commits makes room',
    edits: [
      {
        file: 'src/core/raft/leadership.js',
        find: 'let at = commit + 1; at <= index;',
        replace: 'let at = index; at <= index;',
      },
    ],
    test: 'test/unit/core/raft/replication.test.ts',
    titled: 'a new leader counts the uncommitted entries',
  },
  {
    id: 'U5',
    title: 'a lost last append is never sent again',
    source: 'raft, section 5.3: the leader retries until all hold the log',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'progress.checkDue = progress.match <',
        replace: 'progress.checkDue = progress.next <=',
      },
    ],
    test: 'test/unit/core/raft/replication.test.ts',
    titled: 'the last append got lost',
  },
  {
    id: 'U6',
    title: 'lost appends still fill the window after a refusal',
    source: 'progress: a follower catches up after a loss',
    edits: [{ file: 'src/core/raft/progress.js', find: 'this.#bytes = 0;', replace: '' }],
    test: 'test/unit/core/raft/propose.test.ts',
    titled: 'lost bytes leave the window',
  },
  {
    id: 'U7',
    title: 'a log that released every entry has last term 0',
    source: 'raft, section 5.4.1: the election restriction',
    edits: [
      {
        file: 'src/core/raft/log.js',
        find: 'this.size === 0 ? this.#baseTerm :',
        replace: 'this.size === 0 ? 0 :',
      },
    ],
    test: 'test/unit/core/raft/votes.test.ts',
    titled: 'every entry is released',
  },
  {
    id: 'U8',
    title: 'a follower that lacks just the last compacted entry gets no chunk',
    source: 'raft, section 7: compacted entries are sent as state',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'next <= this.#state.log.baseIndex',
        replace: 'next < this.#state.log.baseIndex',
      },
    ],
    test: 'test/unit/core/raft/install.test.ts',
    titled: 'only the last compacted entry is missing',
  },
  {
    id: 'U9',
    title: 'an applied chunk still counts as under way',
    source: 'progress: a follower catches up by chunks',
    edits: [{ file: 'src/core/raft/follower.js', find: 'state.installing = null;', replace: '' }],
    test: 'test/unit/core/raft/install.test.ts',
    titled: 'a chunk that continues its store',
  },
  {
    id: 'U10',
    title: 'a journal that is always busy counts as hung',
    source: 'progress: a healthy leader stays',
    edits: [
      {
        file: 'src/core/raft/leadership.js',
        find: 'isWriting && completedTicket === this.#completedTicket',
        replace: 'isWriting',
      },
    ],
    test: 'test/unit/core/raft/campaign.test.ts',
    titled: 'its own journal completes nothing',
  },
];
