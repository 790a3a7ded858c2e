/** Bugs in journal, compaction, catch-up and membership, chosen without a look at the simulator. */
import type { SwarmMutant } from './types.js';

export const HELD_OUT_STORAGE: readonly SwarmMutant[] = [
  {
    id: 'N1',
    title: 'a vote in a known term is sent before it is synced',
    source: 'a member votes once in a term',
    edits: [
      {
        file: 'src/core/journal/file-journal.js',
        find: 'term !== this.#term || vote !== this.#vote || holdsMembership(write)',
        replace: 'term !== this.#term || holdsMembership(write)',
      },
    ],
  },
  {
    id: 'N2',
    title: 'a sync leaves out the full segments before the last',
    source: 'an acknowledged write is durable',
    edits: [
      {
        file: 'src/core/journal/file-journal.js',
        find: 'const segments = [...this.#segments];',
        replace: 'const segments = this.#segments.slice(-1);',
      },
    ],
  },
  {
    id: 'N3',
    title: 'recovery does not sync what a killed process wrote',
    source: 'an acknowledged write is durable',
    edits: [{ file: 'src/core/journal/file-journal.js', find: 'disk.syncAll();', replace: '' }],
  },
  {
    id: 'N4',
    title: 'a sync vouches for writes that came while it ran',
    source: 'an acknowledged write is durable',
    edits: [
      {
        file: 'src/core/journal/file-journal.js',
        find: 'this.#synced = synced;',
        replace: 'this.#synced = { ...synced, number: this.#number };',
      },
    ],
  },
  {
    id: 'N5',
    title: 'recovery does not check the checksum of a body',
    source: 'a torn write is not read',
    edits: [
      {
        file: 'src/core/journal/format.js',
        find: 'chained(body, BigInt(head.number), hasher) !== view.getBigUint64(8, true)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'N6',
    title: 'recovery keeps the entries that a chunk replaced',
    source: 'a chunk replaces the log',
    edits: [
      {
        file: 'src/core/journal/recovery.js',
        find: 'commands === null ? this.#entries.slice(kept.length) : []',
        replace: 'this.#entries.slice(kept.length)',
      },
    ],
  },
  {
    id: 'N7',
    title: 'compaction keeps the old term of the base',
    source: 'logs match by index and term',
    edits: [
      { file: 'src/core/raft/log.js', find: 'this.#baseTerm = this.termAt(index);', replace: '' },
    ],
  },
  {
    id: 'N8',
    title: 'a cut in the journal leaves out its last entry',
    source: 'a restart restores the state',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'from: index, commands: null',
        replace: 'from: index - 1, commands: null',
      },
    ],
  },
  {
    id: 'N9',
    title: 'a chunk waits for later segments like any other cut',
    source: 'a restart restores the state',
    edits: [
      {
        file: 'src/core/journal/file-journal.js',
        find: 'segment <= now || cut.commands !== null',
        replace: 'segment <= now',
      },
    ],
  },
  {
    id: 'N10',
    title: 'the log keeps everything for a member that is away',
    source: 'the log is bounded',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'log.keep(applied, keptEntriesMax, keptBytesMax);',
        replace: '',
      },
    ],
  },
  {
    id: 'N11',
    title: 'the next cut may be the one that the follower stands at',
    source: 'catch-up makes progress',
    edits: [
      {
        file: 'src/core/replica/checkpoints.js',
        find: 'this.#noted[middle].index <= index',
        replace: 'this.#noted[middle].index < Math.max(1, index)',
      },
    ],
  },
  {
    id: 'N12',
    title: 'a follower takes a chunk that does not continue its store',
    source: 'replicas hold the same stream',
    edits: [
      {
        file: 'src/core/raft/follower.js',
        find: ' || chunk.after !== machine.position',
        replace: '',
      },
    ],
    directed: { test: 'test/unit/core/raft/install.test.ts', titled: 'it begins' },
  },
  {
    id: 'N13',
    title: 'old entries count as durable for the chunk that replaces them',
    source: 'an acknowledged write is durable',
    edits: [
      {
        file: 'src/core/raft/durability.js',
        find: 'this.truncatedFrom(cut.from + 1);',
        replace: '',
      },
    ],
  },
  {
    id: 'N14',
    title: 'a chunk does not name the origin',
    source: 'replicas hold the same stream',
    edits: [
      {
        file: 'src/core/replica/state-machine.js',
        find: 'isNamed: index >= this.#namedAt',
        replace: 'isNamed: false',
      },
    ],
  },
  {
    id: 'N15',
    title: 'a lost chunk is never followed by a question',
    source: 'catch-up makes progress',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'progress.paused = false;\n        progress.checkDue =',
        replace: 'progress.paused &&= this.#isBehind(progress);\n        progress.checkDue =',
      },
    ],
  },
  {
    id: 'N16',
    title: 'chunks do not grow',
    source: 'a follower gains on a leader under load',
    edits: [
      {
        file: 'src/core/raft/progress.js',
        find: '2 * Math.max(this.chunkBytes, bytes)',
        replace: '0',
      },
    ],
    directed: {
      test: 'test/unit/core/raft/install.test.ts',
      titled: 'each chunk may be twice as large',
    },
  },
  {
    id: 'N17',
    title: 'a truncated config entry stays in force',
    source: 'the last config entry of the log decides',
    edits: [
      {
        file: 'src/core/raft/log.js',
        find: 'while (this.config.index >= index)',
        replace: 'while (false)',
      },
    ],
  },
  {
    id: 'N18',
    title: 'the state machine ignores the membership of a chunk',
    source: 'replicas agree on the members',
    edits: [
      {
        file: 'src/core/replica/state-machine.js',
        find: 'commands }) {\n        this.#membership = membership;',
        replace: 'commands }) {',
      },
    ],
  },
  {
    id: 'N19',
    title: 'the conductor watches only the founders',
    source: 'a working leader is left alone',
    edits: [
      {
        file: 'src/core/election/conductor.js',
        find: 'this.#members = everyoneIn(membership);',
        replace: '',
      },
    ],
  },
  {
    id: 'N20',
    title: 'a learner is promoted as soon as it is heard',
    source: 'a new voter does not hold up commits',
    edits: [
      {
        file: 'src/core/raft/leadership.js',
        find: 'isHeard(member) && this.replication.progress(member).match >= recent',
        replace: 'isHeard(member)',
      },
    ],
  },
];
