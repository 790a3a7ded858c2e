/** The tables of docs/events.md. The compiler asks for every kind, and every field of it. */
import type { RunEventBody } from '../../../src/run/events.js';
import type { Table } from './tables.js';

type Kind = RunEventBody['kind'];
type Keys<Event> = Event extends unknown ? keyof Event : never;
/** `slot` and `member` are explained once, for all events of members. */
type Field<K extends Kind> = Exclude<
  Keys<Extract<RunEventBody, { readonly kind: K }>>,
  'kind' | 'slot' | 'member'
>;

interface Words<K extends Kind> {
  readonly about: string;
  readonly fields: Readonly<Record<Field<K>, string>>;
}

type Part = { readonly [K in Kind]?: Words<K> };

const OF_THE_RUN = {
  run: {
    about: 'the first event',
    fields: {
      name: 'of the scenario (`drawn` for a randomly generated run)',
      driver: '`threads`, `sim` or `nats`',
      seed: '',
      version: 'of lockstep',
      server:
        'with `streams` and in a service test: `version`, `upgradeTo` and `config` of the nats-servers',
    },
  },
  config: {
    about: 'the second event',
    fields: {
      plan:
        'the scenario with all defaults, in milliseconds and bytes. Faults that a test adds are ' +
        'missing here',
    },
  },
  fault: {
    about: 'a fault changed its state. `slot` is the replica that it affected, null for the origin',
    fields: {
      id: 'as in the plan',
      fault: 'its kind',
      state:
        '`requested`, `installed` (injected), `healed` (over), `skipped` (not injected) ' +
        'or `indeterminate` (unknown)',
      reason: 'of the last two states',
    },
  },
  member: {
    about: 'a `member` takes a step into the cluster or out of it',
    fields: { state: '`joined` (it runs), `voter`, `leaving`, then `removed` or `replaced`' },
  },
  violation: {
    about: 'a safety rule was broken. `slot` is null if the whole cluster broke it',
    fields: { property: 'the rule', seq: 'the sequence, or null', text: 'what happened' },
  },
  summary: {
    about: 'the last event',
    fields: {
      summary:
        'as `--json` prints it, with null for what the driver does not see (for a drawn ' +
        'run only `schema`, `verdict`, `driver`, `seed`, `elapsedMs`, `reasons` and ' +
        '`replay`)',
      reasons: 'a list of `verdict` and `text`',
      stallFromMs:
        'in a stalled run, when the longest pause began, counted from the first delivery',
    },
  },
} satisfies Part;

const OF_MEMBERS = {
  role: {
    about: 'a new role or a new term',
    fields: {
      role: '`follower`, `preCandidate`, `candidate` or `leader`',
      term: '',
      leader: 'the member that it follows, or null',
      cause: 'why it changed',
    },
  },
  catchUp: {
    about: "the replica begins to receive a snapshot of the leader's store",
    fields: { after: 'its last sequence' },
  },
  membership: {
    about: 'the replica applied a change of members',
    fields: {
      version: 'how many changes there were',
      voters: '',
      learners: 'they get the log and do not count',
    },
  },
  transfer: {
    about: 'a leader hands over',
    fields: { state: '`started`, `sent` or `abandoned`', to: 'the member' },
  },
  propose: {
    about: 'the mirror proposed a batch. An accepted batch is not committed yet',
    fields: {
      what: '`messages`, `skips`, `range`, `reset` or `identity`',
      term: '',
      first: 'sequence',
      last: 'sequence',
      count: 'commands',
      refused: 'an error, or null if the batch was accepted',
    },
  },
  commit: { about: 'the commit index moved', fields: { index: '', term: '' } },
  apply: {
    about: 'an entry was applied',
    fields: {
      index: '',
      term: '',
      count: 'commands',
      stored: 'messages',
      skipped: 'sequences',
      seen: 'commands at or below the last sequence',
      mismatched: 'commands beyond the next sequence',
      last: "the store's last sequence after it",
      hash: 'of all entries and outcomes so far: equal on every replica at the same index',
    },
  },
  opening: {
    about: "a change in one of the mirror's subscriptions to the origin",
    fields: {
      state: '`requested`, `opened` or `closed`',
      opening: '`member`, `term` and `generation`',
      startSeq: "by state: the sequence asked for, the origin's start, or the cursor at the close",
      cause: 'why it was closed',
    },
  },
  rollback: {
    about: 'a proposal was refused, and the mirror went back',
    fields: {
      cause: '',
      from: '`seq` and `deliverySeq`',
      to: '`seq` and `deliverySeq`',
      lag: 'after it',
    },
  },
  retry: {
    about: 'the mirror will open again',
    fields: {
      cause: '',
      attempt: 'its number',
      inTicks: 'until the request may leave (null: this member schedules nothing)',
    },
  },
  condition: {
    about: "the mirror's condition changed",
    fields: { condition: '`running`, `blocked` or `diverged`', reason: '' },
  },
  progress: {
    about:
      "a store's last sequence rose. Not every rise is reported, but both sides of each pause are",
    fields: {
      last: 'sequence',
      messages: 'stored so far',
      stream:
        'with `streams`: the one that the events follow, which is the first that did not pass',
      commitMs: 'how long the newest batch took to commit',
    },
  },
  exit: {
    about: 'a replica exited. On nats `slot` can be `origin`',
    fields: {
      fault: 'whether a fault of the scenario ended it',
      by: 'the id of that fault',
      blame:
        'if no fault did: `cluster` (a server crashed), `machine` (something else ' +
        'killed it) or `lockstep`',
      reason: '',
    },
  },
} satisfies Part;

const OF_SURROUNDINGS = {
  firstDelivery: {
    about: 'the origin handed out its first message. Time triggers count from here',
    fields: {},
  },
  handedOut: { about: 'everything that the origin holds was handed out at least once', fields: {} },
  note: {
    about: 'a remark on the origin, or on a step-down between two upgrades',
    fields: { text: 'one line', held: 'of a resumed run: what its replicas held at the start' },
  },
  late: {
    about: 'a thread was late, and no fault explains it',
    fields: { who: 'a member, the origin or the main thread', byMs: '' },
  },
  harness: {
    about: 'lockstep itself failed; the run says nothing about the cluster',
    fields: { reason: '' },
  },
} satisfies Part;

const OF_TESTS = {
  process: {
    about: 'a server or service started, got ready or ended',
    fields: {
      what: '`server` or `service`',
      state: '`starting`, `ready` or `ended`',
      reason: 'why it ended by itself',
    },
  },
  frame: {
    about: 'a service received or sent a frame of NATS or an HTTP message, or used a dependency',
    fields: {
      frame:
        '`delivery`, `ack`, `nak`, `term`, `request`, `reply`, `message`, `publish`, `publishAck`, `refusal`, `error` (in place of an HTTP reply), `exchange` or `exchangeResponse` (only if it was lost)',
      message: 'a label that all frames about one message share',
      attempt: 'the number of the delivery, or null',
      isLost: 'whether a fault kept the frame from arriving',
      isEarly: 'only if lockstep asked for this delivery before the end of the ack wait',
      dependency: 'only of an exchange: its name',
      exchange: 'only of an exchange: its place among those of the message',
      isSuspect: 'whether the error names the message, or the fault was injected at it',
    },
  },
  log: { about: 'a service wrote a line', fields: { text: '' } },
  leader: {
    about: 'a server became the leader of a stream or consumer',
    fields: { stream: '', consumer: 'its name, or null for the stream itself' },
  },
  operation: {
    about: 'a client called the service: a call of a recorded history',
    fields: {
      key: '',
      text: 'the call and its answer',
      tookMs: 'until the answer, or null if no answer came',
      isWrong: 'whether a matcher found the answer wrong',
      excludesWrong: 'whether this call is one of those that prove an answer wrong',
    },
  },
  failure: {
    about: 'the last event',
    fields: { text: "the test's error", replay: 'the command that repeats the test' },
  },
} satisfies Part;

const ALL: { readonly [K in Kind]: Words<K> } = {
  ...OF_THE_RUN,
  ...OF_MEMBERS,
  ...OF_SURROUNDINGS,
  ...OF_TESTS,
};

export function eventTables(row: (...cells: readonly string[]) => string): readonly Table[] {
  const table = (name: string, part: Part): Table => ({
    page: 'docs/events.md',
    name,
    columns: ['kind', 'when', 'fields'],
    rows: (Object.keys(part) as Kind[]).map((kind) => {
      const { about, fields } = ALL[kind];
      return row(`\`${kind}\``, about, fieldsText(fields));
    }),
  });
  return [
    table('of-the-run', OF_THE_RUN),
    table('of-members', OF_MEMBERS),
    table('of-surroundings', OF_SURROUNDINGS),
    table('of-tests', OF_TESTS),
  ];
}

function fieldsText(fields: Readonly<Record<string, string>>): string {
  return Object.entries(fields)
    .map(([name, about]) => (about === '' ? `\`${name}\`` : `\`${name}\`: ${about}`))
    .join('; ');
}
