/** Bugs that lose no data and cost time or work without bound. */
import type { SwarmMutant } from './types.js';

export const PROGRESS_MUTANTS: readonly SwarmMutant[] = [
  {
    id: 'W1',
    title: 'the conductor orders campaigns without a back-off',
    source: 'docs/architecture.md',
    edits: [
      {
        file: 'src/core/election/conductor.js',
        find: 'campaignMs < this.#backoffMs',
        replace: 'false',
      },
    ],
    focus: 'latency',
  },
  {
    id: 'W2a',
    title: 'a mirror that reopens before its jump is applied skips one by one',
    source: 'docs/mirror.md, rule 2',
    edits: [
      {
        file: 'src/core/mirror/leadership.js',
        find: 'return this.#firstMessage - 1;',
        replace: 'return 0;',
      },
    ],
    focus: 'latency',
  },
  {
    id: 'W2b',
    title: 'a mirror that opened on an empty origin does not jump',
    source: 'docs/mirror.md, rule 2',
    edits: [
      {
        file: 'src/core/mirror/consumer.js',
        find: 'const jumps = first',
        replace: 'const jumps = setUp && first',
      },
    ],
    focus: 'skips',
  },
  {
    id: 'W3a',
    title: 'every reply of a follower starts another chunk',
    source: 'docs/journals.md',
    edits: [
      { file: 'src/core/raft/replication.js', find: 'round !== progress.round', replace: 'false' },
    ],
    focus: 'latency',
  },
  {
    id: 'W3b',
    title: 'every heartbeat reply repeats the entries of a probe',
    source: 'docs/journals.md',
    edits: [
      { file: 'src/core/raft/replication.js', find: 'progress.hasProbed = true;', replace: '' },
    ],
    focus: 'latency',
  },
];
