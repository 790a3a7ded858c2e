/**
 * Bugs that named tests find: of the checks themselves (H1 to H10), and those that a second line of
 * defence hides from every run of the whole (X5, P4), those of the journal on disk (J), and one that
 * only costs time (W7).
 */
import type { TestedMutant } from './types.js';

export const TESTED_MUTANTS: readonly TestedMutant[] = [
  {
    id: 'M37',
    title: 'a chunk that does not continue the store is taken',
    source: 'raft paper, section 7 (the offset of a chunk); nats-server pull request 7209',
    edits: [
      {
        file: 'src/core/raft/follower.js',
        find: ' || chunk.after !== machine.position',
        replace: '',
      },
    ],
    test: 'test/unit/core/raft/install.test.ts',
    titled: 'it begins',
  },
  {
    id: 'M18',
    title: 'what a leader knows of its followers outlives its leadership',
    source: 'akka-raft issue 58',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'new Progress(member, next)',
        replace: '((state.kept ??= {})[member] ??= new Progress(member, next))',
      },
    ],
    test: 'test/unit/core/raft/random.test.ts',
    titled: 'figure 3 holds at every step',
  },
  {
    id: 'X5',
    title: 'a proposal of an earlier or a later term is accepted',
    source: 'nats-server pull request 8370',
    edits: [
      {
        file: 'src/core/raft/leadership.js',
        find: "if (term !== this.#state.term)\n            return 'staleTerm';",
        replace: '',
      },
    ],
    test: 'test/unit/core/raft/propose.test.ts',
    titled: 'staleTerm',
  },
  {
    id: 'P4',
    title: 'nothing is asked again after a message that the store holds already',
    source: 'nats-server pull request 8152',
    edits: [
      {
        file: 'src/core/mirror/mirror.js',
        find: 'if (SETUP_CAUSES.has(cause))',
        replace: "if (cause === 'mismatch') return;\n        if (SETUP_CAUSES.has(cause))",
      },
    ],
    test: 'test/unit/core/mirror/cases.test.ts',
    titled: 'cursor 4, store at 5',
  },
  {
    id: 'J1',
    title: 'a recovered tail is not synced',
    source: 'docs/journals.md',
    edits: [{ file: 'src/core/journal/file-journal.js', find: 'disk.syncAll();', replace: '' }],
    test: 'test/unit/core/journal/syncs.test.ts',
    titled: 'a start syncs',
  },
  {
    id: 'J2',
    title: 'the folder is not synced for a new segment',
    source: 'docs/journals.md',
    edits: [{ file: 'src/core/journal/segment.js', find: '|| this.isNamed)', replace: '|| true)' }],
    test: 'test/unit/core/journal/syncs.test.ts',
    titled: 'a new segment',
  },
  {
    id: 'J3',
    title: 'writes go on after a failed sync',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/journal/file-journal.js',
        find: "this.#taken.length === 0 || this.#state !== 'open'",
        replace: 'this.#taken.length === 0',
      },
    ],
    test: 'test/unit/core/journal/syncs.test.ts',
    titled: 'a failed sync',
  },
  {
    id: 'J4',
    title: 'a torn tail is left in its file',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/journal/segment.js',
        find: 'if (end < bytes.length)',
        replace: 'if (false)',
      },
    ],
    test: 'test/unit/core/journal/recovery.test.ts',
    titled: 'a torn tail',
  },
  {
    id: 'J5',
    title: 'zeros written ahead replace a large write',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/drivers/threads/folder-disk.js',
        find: 'this.#size = Math.max(this.#size, at + bytes);',
        replace: '',
      },
    ],
    test: 'test/unit/drivers/threads/folder-disk.test.ts',
    titled: 'leave their bytes',
  },
  {
    id: 'J6',
    title: 'the rest of a short write goes where its beginning went',
    source: 'docs/journals.md',
    edits: [{ file: 'src/drivers/threads/bulk-writer.js', find: 'at += written;', replace: '' }],
    test: 'test/unit/drivers/threads/folder-disk.test.ts',
    titled: 'leave their bytes',
  },
  {
    id: 'J7',
    title: 'a direct write that is refused counts as done',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/drivers/threads/bulk-writer.js',
        find: 'this.close();\n            return false;',
        replace: 'return true;',
      },
    ],
    test: 'test/unit/drivers/threads/folder-disk.test.ts',
    titled: 'leave their bytes',
  },
  {
    id: 'W7',
    title: 'the back-off of the conductor outlasts an election',
    source: 'docs/architecture.md',
    edits: [
      {
        file: 'src/core/election/conductor.js',
        find: 'leader;\n            this.#backoffMs = 2 * this.#options.orderMs;',
        replace: 'leader;',
      },
    ],
    test: 'test/unit/core/election/conductor.test.ts',
    titled: 'as long as the first',
  },
  {
    id: 'H1',
    title: 'a cut that is told to have fallen cuts nothing',
    source: 'jepsen: a nemesis that does nothing',
    edits: [
      {
        file: 'src/drivers/sim/faults/link-faults.js',
        find: 'link.cut = troubled.cuts > 0;',
        replace: '',
      },
    ],
    test: 'test/unit/drivers/sim/fault-effects.test.ts',
    titled: 'is seen in the world',
  },
  {
    id: 'H2',
    title: 'what is unknown is left out of the count',
    source: 'jepsen: info operations dropped from a history',
    edits: [
      {
        file: 'src/run/check/differences.js',
        find: 'this.#counted.unknown.add(seq, seq);',
        replace: 'void seq;',
      },
    ],
    test: 'test/unit/run/check/judge.test.ts',
    titled: 'content that nobody kept',
  },
  {
    id: 'H3',
    title: 'what is unknown counts as failed',
    source: 'jepsen: an unknown outcome taken for a failure',
    edits: [
      {
        file: 'src/run/check/judge.js',
        find: 'if (allowed.length === 0) {',
        replace: 'if (allowed.length < 0) {',
      },
    ],
    test: 'test/unit/run/check/judge.test.ts',
    titled: 'content that nobody kept',
  },
  {
    id: 'H4',
    title: 'nothing is checked once the cluster was healed',
    source: 'a liveness check that ends with the faults',
    edits: [
      {
        file: 'src/drivers/sim/healed/run.js',
        find: 'while (!outcome.isDone()) {',
        replace: 'while (false) {',
      },
    ],
    test: 'test/integration/sim/swarm.test.ts',
    titled: 'a core without a majority stalls',
  },
  {
    id: 'H5',
    title: 'what falls into one moment happens in any order',
    source: 'a scheduler with an order that no seed draws',
    edits: [
      {
        file: 'src/drivers/sim/event-queue.js',
        find: 'a.order < b.order',
        replace: 'Math.random() < 0.5',
      },
    ],
    test: 'test/integration/sim/swarm.test.ts',
    titled: 'same seed -> same plan',
  },
  {
    id: 'H6',
    title: 'a shrunk script shows another violation than the one that was shrunk',
    source: 'jepsen and shuttle: a smaller history with another anomaly',
    edits: [
      {
        file: 'src/sweep/shrink/explicit.js',
        find: 'if (verdict !== expected.verdict || property !== expected.property)',
        replace: 'if (verdict !== expected.verdict)',
      },
    ],
    test: 'test/integration/sweep/shrink.test.ts',
    titled: 'another property',
  },
  {
    id: 'H7',
    title: 'a replica that ends by itself is told to nobody: the others hold the run',
    source: 'jepsen: a node that crashed is left out of the final reads',
    edits: [
      {
        file: 'src/drivers/threads/supervisor.js',
        find: "this.#options.onEvent({ kind: 'exit', slot,",
        replace: "if (ending) this.#options.onEvent({ kind: 'exit', slot,",
      },
    ],
    test: 'test/integration/threads/exit.test.ts',
    titled: 'the run is not held by the others',
  },
  {
    id: 'H8',
    title: 'a replica that comes back counts as caught up by what it held before',
    source: 'a recovery check that remembers the life before',
    edits: [
      {
        file: 'src/run/liveness/replica-progress.js',
        find: 'this.#living.delete(slot);',
        replace: '',
      },
      {
        file: 'src/run/liveness/replica-progress.js',
        find: '{ last: 0, sinceMs, longest: null }',
        replace: '{ last: this.lastOf(slot), sinceMs, longest: null }',
      },
    ],
    test: 'test/unit/run/liveness/liveness.test.ts',
    titled: 'comes back with nothing is waited for',
  },
  {
    id: 'H9',
    title: 'copies are read while the cluster still moves',
    source: 'jepsen: final reads before the cluster is at rest',
    edits: [
      {
        file: 'src/run/run.js',
        find: 'await cluster.halt();',
        replace: 'void cluster.halt();',
      },
    ],
    test: 'test/unit/run/play.test.ts',
    titled: 'copies are read when the cluster stands still',
  },
  {
    id: 'H10',
    title: 'a thread keeps to itself that a command was applied out of place',
    source: 'a monitor that samples the events it has to count',
    edits: [
      {
        file: 'src/drivers/threads/reporter.js',
        find: 'if (event.mismatched > 0)',
        replace: 'if (event.mismatched < 0)',
      },
    ],
    test: 'test/unit/drivers/threads/reporter.test.ts',
    titled: 'does not follow the last sequence',
  },
];
