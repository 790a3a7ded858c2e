/** Bugs of compacted logs: chunks of a leader's store, and starts from a cut. */
import type { SwarmMutant } from './types.js';

const FOLLOWER = 'src/core/raft/follower.js';
const MACHINE = 'src/core/replica/state-machine.js';
const TESTS = 'test/unit/core/raft/install.test.ts';

export const CATCH_UP_MUTANTS: readonly SwarmMutant[] = [
  {
    id: 'M17',
    title: 'a follower that took a chunk counts as if it held the whole log',
    source: 'nats-server pull request 6944',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'progress.caughtUp(index);',
        replace: 'progress.caughtUp(log.lastIndex);',
      },
      {
        file: 'src/core/raft/replication.js',
        find: 'progress.accepted(progress.chunkIndex);',
        replace: 'progress.accepted(log.lastIndex);',
      },
    ],
    fires: [
      'log bounded',
      ...['committed on quorum', 'committed immutable', 'leader completeness'],
      ...['catch-up', 'replica assertion', 'state machine safety'],
    ],
    focus: 'logs',
    within: 200,
    directed: { test: TESTS, titled: 'the applied index of a follower commits nothing' },
  },
  {
    id: 'M20',
    title: 'a chunk is installed without dropping the tail that conflicts with it',
    source: 'RedisLabs raft issue 49; openraft issue 1892',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'this.log.restart(',
        replace:
          'if (this.log.lastIndex > index) this.log.releaseTo(index);\n' +
          '        else this.log.restart(',
      },
    ],
    fires: ['log matching', 'acknowledged matches', 'replica assertion', 'committed immutable'],
    focus: 'logs',
    within: 1_000,
    directed: { test: TESTS, titled: 'its entry at the cut is of another term' },
  },
  {
    id: 'X9',
    title: 'a restart takes the state of a cut and replays entries that it holds',
    source: 'nats-server TestNRGCatchupDoesNotTruncateCommittedEntriesDuringRedelivery',
    edits: [
      {
        file: MACHINE,
        find: 'invariant(this.#applied === (journal?.baseIndex ?? 0)',
        replace:
          'const { index, term, commands = [] } = journal?.applied?.at(-1) ?? {};\n' +
          '        for (const batch of commands) this.apply({ ...batch, index, term });\n' +
          '        invariant(this.#applied === (journal?.baseIndex ?? 0)',
      },
    ],
    fires: ['state machine safety'],
    focus: 'logs',
    within: 200,
  },
  {
    id: 'M36',
    title: 'a restart does not restore the running hash',
    source: 'docs/journals.md: a member starts with the state of its last cut',
    edits: [
      {
        file: MACHINE,
        find: 'this.#reach(index, term, hash);\n            this.#cuts.add',
        replace: 'this.#reach(index, term, 0n);\n            this.#cuts.add',
      },
    ],
    fires: ['state machine safety'],
    focus: 'logs',
    within: 200,
  },
  {
    id: 'M38',
    title: 'a chunk is acknowledged before it is durable',
    source: 'raft paper, figure 2; nats-server issue 7564',
    edits: [
      {
        file: FOLLOWER,
        find: 'state.install(chunk);',
        replace:
          'state.install(chunk);\n' +
          '        const { member, term, outbox } = state;\n' +
          "        const answer = { type: 'installReply', from: member, to: from, term };\n" +
          '        outbox.sendNow({ ...answer, index: chunk.index, position: chunk.after });',
      },
    ],
    fires: ['durable answers'],
    focus: 'logs',
    within: 100,
  },
  {
    id: 'M39',
    title: 'the log is cut to what is applied and not yet durable',
    source: 'raft paper, section 7; nats-server pull request 5986',
    edits: [
      {
        file: 'src/core/replica/replica.js',
        find: 'const end = Math.min(log.commit, log.durableIndex);',
        replace: 'const end = Math.min(log.commit, log.lastIndex);',
      },
    ],
    fires: ['applied is durable', 'replica assertion'],
    focus: 'logs',
    within: 100,
  },
];
