/** Bugs that seldom change a copy: they cost progress, break a bound or falsify a report. */
import type { SwarmMutant } from './types.js';

export const QUIET_MUTANTS: readonly SwarmMutant[] = [
  {
    id: 'L1',
    title: 'the answer to a heartbeat waits for the write of entries',
    source: 'etcd/raft, send',
    edits: [
      {
        file: 'src/core/raft/follower.js',
        find: 'if (durability.holdsTerm(term))',
        replace: 'if (false)',
      },
    ],
  },
  {
    id: 'L2',
    title: 'a member that is away keeps every log from being cut',
    source: 'raft paper, section 7',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'log.keep(applied, keptEntriesMax, keptBytesMax);',
        replace: '',
      },
    ],
  },
  {
    id: 'L3',
    title: 'a leader whose disk hangs goes on leading',
    source: 'docs/journals.md',
    edits: [
      {
        file: 'src/core/raft/raft.js',
        find: 'else if (hasHungJournal)',
        replace: 'else if (false)',
      },
    ],
    directed: {
      test: 'test/unit/core/raft/campaign.test.ts',
      titled: 'its own journal completes nothing',
    },
  },
  {
    id: 'L4',
    title: 'answers that waited for a failed write leave with the next one',
    source: 'raft paper, figure 2',
    edits: [{ file: 'src/core/replica/host.js', find: 'this.#held.length = 0;', replace: '' }],
    directed: { test: 'test/unit/core/replica/host.test.ts', titled: 'a write fails' },
  },
  {
    id: 'L5',
    title: 'a time-out expires while messages lie unread',
    source: 'src/core/replica/host.ts',
    edits: [
      { file: 'src/core/replica/host.js', find: 'tick(inbox.peersWait())', replace: 'tick(false)' },
    ],
    directed: { test: 'test/unit/core/replica/host.test.ts', titled: 'lies unread' },
  },
  {
    id: 'L6',
    title: 'each tick loses the time by which it was late',
    source: 'src/core/replica/host.ts',
    edits: [
      {
        file: 'src/core/replica/host.js',
        find: 'this.#tickedAt += owed * TICK_MS;',
        replace: 'this.#tickedAt = now;',
      },
    ],
  },
  {
    id: 'L7',
    title: 'batches that a turn left over wait for the next input',
    source: 'src/core/replica/host.ts',
    edits: [
      { file: 'src/core/replica/host.js', find: 'framesLeft || workLeft', replace: 'framesLeft' },
    ],
  },
  {
    id: 'L8',
    title: 'a finished skip outlives its message',
    source: 'docs/mirror.md, rule 1',
    edits: [
      {
        file: 'src/core/mirror/consumer.js',
        find: 'this.#intake.take(run);\n        this.#skip = null;',
        replace: 'this.#intake.take(run);',
      },
    ],
  },
  {
    id: 'L9',
    title: 'a transfer is given up after the shortest time-out',
    source: 'raft dissertation, section 3.10',
    edits: [
      {
        file: 'src/core/raft/leadership.js',
        find: 'transfer.sinceTick < electionTicksMax',
        replace: 'transfer.sinceTick < this.#state.limits.electionTicksMin',
      },
    ],
    directed: { test: 'test/unit/core/raft/transfer.test.ts', titled: 'still transferring' },
  },
  {
    id: 'L10',
    title: 'a single replica logs a batch that its store holds already',
    source: 'docs/mirror.md, rule 6',
    edits: [
      {
        file: 'src/core/replica/replica.js',
        find: 'return expectedOf(view, 0) === this.store.lastSeq;',
        replace: 'return true;',
      },
    ],
    directed: {
      test: 'test/unit/core/replica/cluster.test.ts',
      titled: 'a batch becomes durable while the next opening delivers it a',
    },
  },
  {
    id: 'L11',
    title: 'an acknowledgement for the last leader goes to the next one',
    source: 'raft paper, section 5.3',
    edits: [
      {
        file: 'src/core/raft/outbox.js',
        find: 'forgetAcknowledgement() {',
        replace: 'forgetAcknowledgement() { return;',
      },
    ],
    directed: { test: 'test/unit/core/raft/durability.test.ts', titled: 'a leader that was left' },
  },
  {
    id: 'L12',
    title: 'a silent follower counts towards the quorum of its leader',
    source: 'raft dissertation, section 6.2',
    edits: [
      {
        file: 'src/core/raft/replication.js',
        find: 'answeredAt > tick',
        replace: 'answeredAt > 0',
      },
    ],
  },
  {
    id: 'L13',
    title: 'entries are dropped before they are applied',
    source: 'raft paper, section 7',
    edits: [
      {
        file: 'src/core/raft/state.js',
        find: 'Math.min(this.#commit, this.#applied, durability.index)',
        replace: 'this.#commit',
      },
    ],
  },
  {
    id: 'L14',
    title: 'a chunk does not carry the identity of the origin',
    source: 'docs/mirror.md, rule 12',
    edits: [
      {
        file: 'src/core/stream/commands.js',
        find: 'after === 0 && isNamed ? identity : null',
        replace: 'null',
      },
    ],
  },
  {
    id: 'L15',
    title: 'the window of appends has no bound',
    source: 'raft dissertation, section 10.2.2',
    edits: [
      {
        file: 'src/core/raft/progress.js',
        find: 'this.#flights.length < appendsMax && ',
        replace: '',
      },
    ],
  },
  {
    id: 'L16',
    title: 'followers learn of a commit only with the next heartbeat',
    source: 'raft paper, section 5.3',
    edits: [
      { file: 'src/core/raft/replication.js', find: 'toldCommit < commit', replace: 'false' },
    ],
  },
  {
    id: 'L17',
    title: 'one refusal ends a ballot',
    source: 'raft paper, section 5.2',
    edits: [
      {
        file: 'src/core/raft/election.js',
        find: 'else if (ballot.lost)',
        replace: 'else if (!granted)',
      },
    ],
  },
  {
    id: 'L18',
    title: 'one chunk carries all that a follower lacks',
    source: 'raft paper, section 7',
    edits: [
      {
        file: 'src/core/replica/checkpoints.js',
        find: 'latest.bytes + this.#storeBytes <= most',
        replace: 'true',
      },
    ],
  },
  {
    id: 'L19',
    title: 'frames do not put off the time-out of silence',
    source: 'nats-server stream.go, sourceHealthCheckInterval',
    edits: [{ file: 'src/core/mirror/consumer.js', find: 'this.#silentTicks = 0;', replace: '' }],
  },
  {
    id: 'L20',
    title: 'the time of a store is that of the first message of a batch',
    source: 'nats-server pull request 8327',
    edits: [
      {
        file: 'src/core/stream/store.js',
        find: 'timestampOf(view, STARTS[count - 1])',
        replace: 'timestampOf(view, start)',
      },
    ],
  },
];
