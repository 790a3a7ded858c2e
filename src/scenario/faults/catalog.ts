/**
 * The catalog of faults, one row for each kind: its target, its description, its parameters and how
 * they are planned. The scenario schema, the types, the command line, the budget and the manual's
 * tables derive from it. For a new row, the compiler asks for an entry in each driver's
 * `effects.ts` and in the tables of the random generators.
 */
import type { Parameter, VALUES } from './fault-fields.js';
import {
  betweenOf,
  byOf,
  changesOf,
  codeOf,
  doseOf,
  entriesOf,
  factorOf,
  forOf,
  ignoredOf,
  lameDuckOf,
  linksOf,
  partOf,
  purgeOf,
  rangeOf,
  restartOf,
  saysOf,
  successorOf,
  systemDelayOf,
  timesOf,
  troubleOf,
  valueOf,
  wayOf,
  joiningOf,
  leavingOf,
  type Given,
  type Takes,
} from './parameters.js';
import { FALSEHOODS, type AnswerFault, type DeliveryFault } from './corruptions.js';
import type {
  FaultAction,
  FaultKind,
  LeadingKind,
  LinkAction,
  MemberAction,
  MembershipAction,
  OriginAction,
} from '../types.js';

/** The counts that an origin keeps of its faults. */
type OriginCount =
  | 'refused'
  | 'lost'
  | 'repeated'
  | 'spoiltAnswers'
  | 'spoiltDeliveries'
  | 'lateAnswers';

export interface KindFacts {
  /** `leader`: a member, but only while it leads. `meta`: the leader of all of JetStream. */
  readonly strikes:
    | 'leader'
    | 'member'
    | 'all'
    | 'membership'
    | 'links'
    | 'origin'
    | 'meta'
    | 'streams'
    | 'consumer';
  /** Its effect, for the manual and for editors. */
  readonly about: string;
  /** The type of the value after the kind, if that value names neither a member nor links. */
  readonly value?: keyof typeof VALUES;
  /** The value is a count within these bounds. The shrinker lowers it. */
  readonly bounds?: Given['bounds'];
  readonly takes?: Takes;
  /** At least one of these parameters must be given. */
  readonly takesOneOf?: readonly Parameter[];
  /** The parameters that a driver needs. Not given: the kind alone is enough. */
  readonly plan?: (given: Given) => object;
  /** The member ends, with this reason. */
  readonly ends?: string;
  /** The member may take this long to end. The run waits for it. */
  readonly endsWithinMs?: number;
  /** The member loses its disk, and with it its vote: it cannot come back under its name. */
  readonly losesDisk?: true;
  /** The fault has happened only once the leader has left its office, or has won it again. */
  readonly deposes?: 'leaves' | 'returns';
  /** Work goes on more slowly, so the fault excuses a stall only if its delay or loss is large. */
  readonly onlySlows?: true;
  /** Nothing reaches the mirror for as long as the fault lasts. */
  readonly silences?: true;
  /** Members are down or cut off for as long as the fault lasts. */
  readonly holds?: true;
  /** The member keeps working: a leader may stay leader. */
  readonly keepsWorking?: true;
  /**
   * The fault counts only once it has struck something: a member, traffic of the origin, a message
   * on a link, or something that it held back while messages were still to be stored.
   */
  readonly countedBy?: 'member' | 'links' | 'progress' | OriginCount;
  /** The mirror gets nothing new until it opens the origin again. */
  readonly endsOpening?: true;
  /** Changes the origin's content, so it is refused for a stream that is not lockstep's own. */
  readonly changesContent?: true;
  /** It strikes links or views, so in the swarm model it also strikes a member that is down. */
  readonly whileDown?: true;
  /** Exists on this driver only. */
  readonly only?: 'sim' | 'nats';
  /**
   * A cluster of one has no raft and no peers; any other has both. A cluster that elects by timers
   * has no conductor.
   */
  readonly needs?: 'raft' | 'noRaft' | 'peers' | 'conductor';
}

const FOR = '500ms';
const BETWEEN = 'peers (default), origin or all';
const DOSE = { times: '1', rate: 'a probability from 0 to 1', for: FOR } as const;
/** A recreated origin is held in memory next to the first one. */
const RECREATED_MAX = 1_000_000;

/** A lame duck with many clients takes its time to close them. */
const LAME_DUCK_MS = 60_000;

const RESTARTS = { strikes: 'member', takes: { restartAfter: '' }, plan: restartOf } as const;
const LASTS = { takes: { for: FOR }, plan: (given: Given) => ({ forMs: forOf(given) }) } as const;
const DOSED = { takes: DOSE, plan: (given: Given) => ({ dose: doseOf(given) }) } as const;

export const KINDS = {
  stepDown: {
    strikes: 'leader',
    about: 'Makes the leader step down, and transfer leadership unless `to` is `none`.',
    needs: 'raft',
    takes: { to: 'best (default), none, or a replica name' },
    plan: (given) => ({ to: successorOf(given) }),
    deposes: 'leaves',
  },
  flap: {
    strikes: 'leader',
    needs: 'raft',
    about:
      'Deposes the leader and re-elects it at once. If another replica wins, the fault is ' +
      '*indeterminate*.',
    deposes: 'returns',
  },
  overrun: {
    strikes: 'leader',
    about:
      'Once the leader has more than `entries` unapplied entries, it rejects its next proposal ' +
      'and steps down without a successor. nats-server does this at 100,000 (`isLeaderOverrun`).',
    needs: 'raft',
    takes: { entries: '0' },
    plan: (given) => ({ entries: entriesOf(given) }),
    countedBy: 'member',
  },
  // The code is never notLeader: a member gets that error only when it no longer leads.
  failPropose: {
    strikes: 'leader',
    about:
      "Rejects the leader's proposals. Overlapping faults add up. With `onRefusedSkip: ignore` " +
      'it takes a rejected skip for done, as nats-server did before pull request 8152.',
    takes: {
      ...DOSE,
      code: 'overrun (default) or writeFailed',
      onRefusedSkip: 'rollBack (default) or ignore',
    },
    plan: (given) => ({ dose: doseOf(given), code: codeOf(given), ...ignoredOf(given) }),
    keepsWorking: true,
    countedBy: 'member',
    onlySlows: true,
  },
  storeAhead: {
    strikes: 'leader',
    about:
      "Stores the next delivered message without the mirror's knowledge, so that the store " +
      'rejects it as a sequence mismatch. With `onMismatch: wait` the mirror hears nothing until ' +
      'its health check. It requires `replicas: 1`.',
    needs: 'noRaft',
    takes: { onMismatch: 'retry (default) or wait' },
    plan: ({ fault }) => ({ isHidden: fault.onMismatch === 'wait' }),
    keepsWorking: true,
    countedBy: 'member',
  },
  removeMirror: {
    strikes: 'leader',
    about:
      "Removes the leader's mirror configuration, and restores it afterwards. It counts only if " +
      'the mirror had a consumer.',
    ...LASTS,
    keepsWorking: true,
    countedBy: 'member',
    silences: true,
  },
  kill: {
    ...RESTARTS,
    about: 'Crashes the replica.',
    ends: 'killed',
  },
  outOfMemory: {
    ...RESTARTS,
    about: "Fills the replica's heap until its thread crashes. The simulator treats it as `kill`.",
    ends: 'out of memory',
    countedBy: 'member',
    endsWithinMs: 10_000,
  },
  failWrites: {
    ...RESTARTS,
    about: 'Fails all further writes. The replica crashes at the first one.',
    ends: 'a write failed',
    countedBy: 'member',
  },
  failWriteOnce: {
    ...RESTARTS,
    about:
      'Fails only the next write. The replica still crashes, because its journal would have a ' +
      'hole.',
    ends: 'a write failed once',
    countedBy: 'member',
  },
  failSync: {
    ...RESTARTS,
    about: 'Fails the next sync, which crashes the replica. The unsynced data may survive.',
    ends: 'a sync failed',
    countedBy: 'member',
  },
  // A kill at a random time would rarely hit a write in progress.
  tornTail: {
    ...RESTARTS,
    about:
      'Crashes the replica in the middle of its next write of entries, which leaves a torn ' +
      'record.',
    ends: 'the power went',
    countedBy: 'member',
  },
  // Under its old name the member could vote twice in a term, or a committed entry could be
  // replaced.
  wipe: {
    strikes: 'member',
    about:
      'Crashes the replica and erases its disk. With `restartAfter`, an empty replica replaces ' +
      'it.',
    takes: { restartAfter: '' },
    plan: restartOf,
    ends: 'wiped',
    losesDisk: true,
  },
  reload: {
    strikes: 'member',
    about: 'Makes the server reload its configuration.',
    only: 'nats',
  },
  stop: {
    strikes: 'member',
    about:
      'Shuts the server down in order. With `lameDuck` it first hands over its leaderships and ' +
      'closes its clients.',
    takes: { restartAfter: '', lameDuck: 'false' },
    plan: (given) => ({ ...restartOf(given), ...lameDuckOf(given) }),
    ends: 'stopped',
    endsWithinMs: LAME_DUCK_MS,
    only: 'nats',
  },
  upgrade: {
    strikes: 'member',
    about:
      'Waits until all servers are healthy, stops this one as a lame duck, and starts it with the ' +
      'binary of `--upgrade-to`, which may also be an older one.',
    takes: { restartAfter: '1ms' },
    plan: (given) => ({ restartMs: 1, ...restartOf(given) }),
    ends: 'stopped for an upgrade',
    endsWithinMs: LAME_DUCK_MS,
    only: 'nats',
  },
  truncate: {
    strikes: 'member',
    about:
      "Kills the server and cuts a stream's files in half: its last block and that of its Raft " +
      'log (`tail`), or its first block (`head`). No server promises to survive this.',
    takes: { restartAfter: '', part: 'tail (default) or head' },
    plan: (given) => ({ ...restartOf(given), part: partOf(given) }),
    ends: 'killed, and its files truncated',
    only: 'nats',
  },
  update: {
    strikes: 'streams',
    about: "Changes keys of a stream's configuration, such as `max_msgs` or `num_replicas`.",
    plan: (given) => ({ changes: changesOf(given) }),
    only: 'nats',
  },
  freeze: {
    strikes: 'member',
    about: 'Pauses the replica, including its timers and its network traffic.',
    ...LASTS,
    holds: true,
  },
  slow: {
    strikes: 'member',
    about: 'Delays every event-loop iteration of the replica.',
    takes: { by: '5ms', for: FOR },
    plan: (given) => ({ byMs: byOf(given), forMs: forOf(given) }),
    keepsWorking: true,
    onlySlows: true,
  },
  slowDisk: {
    strikes: 'member',
    about: 'Delays every write.',
    takes: { by: '50ms', for: FOR },
    plan: (given) => ({ byMs: byOf(given), forMs: forOf(given) }),
    countedBy: 'progress',
    onlySlows: true,
  },
  diskFull: {
    strikes: 'member',
    about: 'Fills the disk. Writes wait until there is space again.',
    ...LASTS,
    holds: true,
    keepsWorking: true,
    countedBy: 'progress',
  },
  clockRate: {
    strikes: 'member',
    about: "Runs the replica's clock `factor` times as fast, for heartbeats, timeouts and backoff.",
    takes: { factor: '0.1 to 10', for: FOR },
    plan: (given) => ({ factor: factorOf(given), forMs: forOf(given) }),
    keepsWorking: true,
    onlySlows: true,
    takesOneOf: ['factor'],
  },
  clog: {
    strikes: 'member',
    about: 'Queues the messages between the replica and its peers, then delivers them all at once.',
    takes: { way: 'both (default), in or out', for: FOR },
    plan: (given) => ({ way: wayOf(given), forMs: forOf(given) }),
    holds: true,
    needs: 'peers',
    whileDown: true,
    only: 'sim',
  },
  clogOrigin: {
    strikes: 'member',
    about:
      'Queues the messages between the replica and the origin, then delivers them all at once.',
    ...LASTS,
    keepsWorking: true,
    whileDown: true,
    only: 'sim',
  },
  echo: {
    strikes: 'member',
    about: "Delivers the replica's next `times` messages to each peer a second time, `by` later.",
    takes: { times: '1', by: '500ms' },
    plan: (given) => ({ times: timesOf(given), afterMs: byOf(given) }),
    keepsWorking: true,
    needs: 'peers',
    whileDown: true,
    only: 'sim',
  },
  falsify: {
    strikes: 'member',
    about: 'Gives the election coordinator false reports about the replica.',
    takes: { says: FALSEHOODS.join(', ').replace(',', ' (default),'), for: FOR },
    plan: (given) => ({ how: saysOf(given), forMs: forOf(given) }),
    keepsWorking: true,
    needs: 'conductor',
    whileDown: true,
    only: 'sim',
  },
  misorder: {
    strikes: 'member',
    about: 'Makes the election coordinator order the replica to campaign against a healthy leader.',
    needs: 'raft',
    only: 'sim',
  },
  killAll: {
    strikes: 'all',
    about: 'Crashes all replicas at once. It requires `beyondQuorum`.',
    takes: { restartAfter: '' },
    plan: restartOf,
    ends: 'killed',
  },
  addReplica: {
    strikes: 'membership',
    about:
      'Starts a replica with this name, or the `next` free one. It catches up, then becomes a ' +
      'voter.',
    plan: joiningOf,
  },
  removeReplica: {
    strikes: 'membership',
    about:
      'Removes the replica from the cluster and stops it. A leader transfers leadership first.',
    plan: leavingOf,
  },
  replace: {
    strikes: 'membership',
    about: 'Stops the replica, unless it is `down` already, and starts an empty one in its place.',
    plan: leavingOf,
  },
  partition: {
    strikes: 'links',
    about:
      'Blocks all messages on the links. On real servers since 2.10, `systemDelay` resumes the routes ' +
      'of the system account, which carry raft, up to 2 s after the others.',
    takes: { for: FOR, between: BETWEEN, systemDelay: '' },
    plan: (given) => ({
      links: linksOf(given),
      between: betweenOf(given),
      forMs: forOf(given),
      ...systemDelayOf(given),
    }),
    holds: true,
  },
  link: {
    strikes: 'links',
    about: 'Delays, drops, duplicates or reorders messages.',
    takes: {
      latency: '20ms or 1ms..20ms',
      loss: 'a chance',
      duplicate: 'a chance',
      reorder: 'a chance',
      for: FOR,
      between: BETWEEN,
    },
    plan: (given) => ({
      links: linksOf(given),
      between: betweenOf(given),
      trouble: troubleOf(given),
      forMs: forOf(given),
    }),
    countedBy: 'links',
    onlySlows: true,
    takesOneOf: ['latency', 'loss', 'duplicate', 'reorder'],
  },
  metaStepDown: {
    strikes: 'meta',
    about: "Makes JetStream's meta leader step down.",
    only: 'nats',
  },
  consumerStepDown: {
    strikes: 'consumer',
    about: 'Makes the leader of a durable consumer step down.',
    plan: ({ value }) => ({ consumer: value === true ? null : (value as string) }),
    only: 'nats',
  },
  dropConsumer: {
    strikes: 'origin',
    about: "The origin forgets the mirror's consumer.",
    endsOpening: true,
  },
  refuseOpening: {
    strikes: 'origin',
    about: 'The origin rejects requests to create a consumer.',
    ...DOSED,
    countedBy: 'refused',
  },
  loseDeliveries: {
    strikes: 'origin',
    about: 'Drops deliveries after the origin has numbered them.',
    ...DOSED,
    countedBy: 'lost',
  },
  repeatDeliveries: {
    strikes: 'origin',
    about: 'The origin sends deliveries twice.',
    ...DOSED,
    countedBy: 'repeated',
  },
  stallOrigin: {
    strikes: 'origin',
    about: 'The origin sends no deliveries, responses or heartbeats.',
    ...LASTS,
    countedBy: 'progress',
    silences: true,
  },
  spoilAnswer: {
    strikes: 'origin',
    about: 'The origin sends malformed responses.',
    value: 'answerFault',
    takes: { times: '1' },
    plan: (given) => ({ how: given.value as AnswerFault, times: timesOf(given) }),
    countedBy: 'spoiltAnswers',
    only: 'sim',
  },
  spoilDelivery: {
    strikes: 'origin',
    about: 'The origin sends malformed deliveries.',
    value: 'deliveryFault',
    takes: { times: '1' },
    plan: (given) => ({ how: given.value as DeliveryFault, times: timesOf(given) }),
    countedBy: 'spoiltDeliveries',
    only: 'sim',
  },
  delayAnswer: {
    strikes: 'origin',
    about: "Delays the origin's responses, so that later messages overtake them.",
    takes: { times: '1', by: '500ms' },
    plan: (given) => ({ times: timesOf(given), byMs: byOf(given) }),
    countedBy: 'lateAnswers',
    only: 'sim',
  },
  originDelete: {
    strikes: 'origin',
    about: 'Deletes sequences (`200`, `200..300`) or the next undelivered messages (`next:50`).',
    value: 'sequences',
    plan: (given) => ({ range: rangeOf(given) }),
    changesContent: true,
  },
  originPurge: {
    strikes: 'origin',
    about:
      'Purges everything below a sequence, or through the next undelivered messages (`next:50`).',
    value: 'sequence',
    plan: (given) => ({ to: purgeOf(given) }),
    changesContent: true,
  },
  originExpire: {
    strikes: 'origin',
    about: 'Removes this many of the oldest messages.',
    value: 'count',
    plan: (given) => ({ count: valueOf(given) }),
    changesContent: true,
    bounds: { min: 1 },
  },
  originRecreate: {
    strikes: 'origin',
    about:
      'Deletes the stream and recreates it with this many messages. The mirror must end as ' +
      '*diverged*.',
    value: 'count',
    plan: (given) => ({ messages: valueOf(given) }),
    changesContent: true,
    endsOpening: true,
    bounds: { min: 1, max: RECREATED_MAX },
  },
} as const satisfies Readonly<Record<string, KindFacts>>;

export type Kinds = typeof KINDS;

export const FAULT_KINDS = Object.keys(KINDS) as [FaultKind, ...FaultKind[]];

export function factsOf(kind: FaultKind): KindFacts {
  return KINDS[kind];
}

export function isMemberKind(kind: FaultKind): kind is MemberAction['kind'] {
  const { strikes } = KINDS[kind];
  return strikes === 'leader' || strikes === 'member';
}

export function isMemberAction(action: FaultAction): action is MemberAction {
  return isMemberKind(action.kind);
}

export function isMembershipAction(action: FaultAction): action is MembershipAction {
  return KINDS[action.kind].strikes === 'membership';
}

/** Whether a fault makes a member join or leave. */
export function changesMembers(action: FaultAction): boolean {
  return (
    isMembershipAction(action) ||
    (factsOf(action.kind).losesDisk === true && restartMsOf(action) !== null)
  );
}

export function isLinkAction(action: FaultAction): action is LinkAction {
  return KINDS[action.kind].strikes === 'links';
}

/** Whether any origin can suffer the fault, not only the simulator's. */
export function isOriginAction(action: FaultAction): action is OriginAction {
  const { strikes, only } = factsOf(action.kind);
  return strikes === 'origin' && only === undefined;
}

/** Whether only a leader can suffer it. */
export function isOfLeaders(kind: FaultKind): kind is LeadingKind {
  return KINDS[kind].strikes === 'leader';
}

/** Whether a fault ends its member. The member stays down unless it is restarted. */
export function endsMember(kind: FaultKind): boolean {
  return factsOf(kind).ends !== undefined;
}

/**
 * Whether a fault takes its member away, for a while or permanently. The budget counts such faults.
 */
export function breaksMember({ kind }: FaultAction): boolean {
  return endsMember(kind) || (isMemberKind(kind) && factsOf(kind).holds === true);
}

/** How long after its end a member restarts from its journal; null: it stays down. */
export function restartMsOf(action: FaultAction): number | null {
  return ('restartMs' in action ? action.restartMs : undefined) ?? null;
}

/** How long a fault lasts; 0 if it strikes at once, or a number of times. */
export function durationMs(action: FaultAction): number {
  if ('forMs' in action) return action.forMs;
  return 'dose' in action && 'forMs' in action.dose ? action.dose.forMs : 0;
}

/** How long a fault holds members down or apart, for the budget; 0: it does not. */
export function holdsMs(action: FaultAction): number {
  return factsOf(action.kind).holds === true ? durationMs(action) : 0;
}
