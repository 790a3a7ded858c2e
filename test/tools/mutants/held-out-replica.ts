/** The held-out mutants of src/core/replica. */
import type { TestedMutant } from './types.js';

export const HELD_OUT_REPLICA: readonly TestedMutant[] = [
  {
    id: 'U11',
    title: 'held replies leave when the oldest write completes',
    source: 'raft, figure 2: the log is durable before a reply',
    edits: [
      {
        file: 'src/core/replica/host.js',
        find: 'ticket: this.#issued,',
        replace: 'ticket: this.#durable + 1,',
      },
    ],
    test: 'test/unit/core/replica/host.test.ts',
    titled: 'the first of two writes completes',
  },
  {
    id: 'U12',
    title: 'a reply without a write of its own waits for none',
    source: 'raft, figure 2: the log is durable before a reply',
    edits: [
      {
        file: 'src/core/replica/host.js',
        find: 'this.#durable === this.#issued',
        replace: 'ready.persist === null',
      },
    ],
    test: 'test/unit/core/replica/host.test.ts',
    titled: 'an append comes again during its write',
  },
  {
    id: 'U13',
    title: 'a cluster of one restarts in its old term',
    source: 'progress: no two openings have the same name',
    edits: [
      {
        file: 'src/core/replica/direct.js',
        find: '(journal?.term ?? 0) + 1',
        replace: 'journal?.term ?? 1',
      },
    ],
    test: 'test/unit/core/replica/direct.test.ts',
    titled: 'a restart leads the next term',
  },
  {
    id: 'U14',
    title: 'a cluster of one commits entries that are still being written',
    source: 'docs/mirror.md, rule 3',
    edits: [
      {
        file: 'src/core/replica/direct.js',
        find: 'Math.max(this.#commit, index)',
        replace: 'Math.max(this.#commit, this.lastIndex)',
      },
    ],
    test: 'test/unit/core/replica/direct.test.ts',
    titled: 'a write commits only its own entries',
  },
  {
    id: 'U15',
    title: 'a chunk that ends at the identity lacks it',
    source: 'docs/mirror.md, rules 9 and 12',
    edits: [
      {
        file: 'src/core/replica/state-machine.js',
        find: 'index >= this.#namedAt',
        replace: 'index > this.#namedAt',
      },
    ],
    test: 'test/unit/core/replica/state-machine.test.ts',
    titled: 'a chunk that ends at the identity',
  },
  {
    id: 'U16',
    title: 'a chunk holds messages beyond its cut',
    source: 'docs/mirror.md, rule 9',
    edits: [
      {
        file: 'src/core/replica/state-machine.js',
        find: '{ after, last, isNamed',
        replace: '{ after, last: this.position, isNamed',
      },
    ],
    test: 'test/unit/core/replica/catch-up.test.ts',
    titled: 'one member is away',
  },
  {
    id: 'U17',
    title: 'every entry of its term restarts the mirror',
    source: 'docs/mirror.md, rule 8',
    edits: [
      { file: 'src/core/replica/replica.js', find: "entry.kind === 'noop' && ", replace: '' },
    ],
    test: 'test/unit/core/replica/cluster.test.ts',
    titled: 'flap: deposed and elected again',
  },
  {
    id: 'U18',
    title: 'a deposed leader keeps its opening',
    source: 'docs/mirror.md, rule 8',
    edits: [
      {
        file: 'src/core/replica/replica.js',
        find: "this.#mirror.stopLeading('notLeading');",
        replace: '',
      },
    ],
    test: 'test/unit/core/replica/cluster.test.ts',
    titled: 'a leader steps down at rest',
  },
  {
    id: 'U19',
    title: 'one chunk holds all that a follower lacks',
    source: 'bound: cutBytes limits a chunk',
    edits: [
      {
        file: 'src/core/replica/checkpoints.js',
        find: 'this.#noted[next - 1].bytes',
        replace: 'this.#noted.at(-1).bytes',
      },
    ],
    test: 'test/unit/core/replica/catch-up.test.ts',
    titled: 'one member is away',
  },
  {
    id: 'U20',
    title: 'a cut takes the count of messages for the last sequence',
    source: 'docs/mirror.md, rule 9',
    edits: [
      {
        file: 'src/core/replica/state-machine.js',
        find: 'membership, last: this.store.lastSeq',
        replace: 'membership, last: this.#stored',
      },
    ],
    test: 'test/unit/core/replica/catch-up.test.ts',
    titled: 'one member is away',
  },
];
