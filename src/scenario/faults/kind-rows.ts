/**
 * Every kind of fault, one row each: what it strikes, what it does, which parameters it takes and
 * what they become in a plan. A scenario's schema, its types, the command line, the budget and the
 * tables of the manual are made from these rows. A driver that can play the kind has a function for
 * it: `src/drivers/sim/faults/effects.ts`, `src/drivers/threads/effects.ts`, `src/drivers/nats/injector.ts`.
 */
import type { KindFacts } from './kind-facts.js';
import {
  betweenOf,
  byOf,
  codeOf,
  doseOf,
  entriesOf,
  factorOf,
  forOf,
  linksOf,
  purgeOf,
  rangeOf,
  restartOf,
  saysOf,
  successorOf,
  timesOf,
  troubleOf,
  valueOf,
  wayOf,
  joiningOf,
  leavingOf,
  type Given,
} from './parameters.js';
import { FALSEHOODS, type AnswerFault, type DeliveryFault } from './corruptions.js';

const FOR = '500ms';
const BETWEEN = 'peers (default), origin or all';
const DOSE = { times: '1', rate: 'a chance from 0 to 1', for: FOR } as const;
/** A recreated origin is held in memory next to the first one. */
const RECREATED_MAX = 1_000_000;

const RESTARTS = { strikes: 'member', takes: { restartAfter: '' }, plan: restartOf } as const;
const LASTS = { takes: { for: FOR }, plan: (given: Given) => ({ forMs: forOf(given) }) } as const;
const DOSED = { takes: DOSE, plan: (given: Given) => ({ dose: doseOf(given) }) } as const;

export const KINDS = {
  stepDown: {
    strikes: 'leader',
    about: 'the leader hands over, or leaves and names nobody',
    needs: 'raft',
    takes: { to: 'best (default), none, or a slot' },
    plan: (given) => ({ to: successorOf(given) }),
    deposes: 'leaves',
  },
  flap: {
    strikes: 'leader',
    needs: 'raft',
    about:
      'deposed, and the same member is elected again at once; if another one wins, the fault is ' +
      '*indeterminate*',
    deposes: 'returns',
  },
  overrun: {
    strikes: 'leader',
    about:
      'once more than `entries` of its entries are not applied, its next proposal is refused and ' +
      'it steps down, naming nobody (nats-server: `isLeaderOverrun`, at 100,000)',
    needs: 'raft',
    takes: { entries: '0' },
    plan: (given) => ({ entries: entriesOf(given) }),
    countedBy: 'member',
  },
  // The code is never notLeader: a member gets that error only when it no longer leads.
  failPropose: {
    strikes: 'leader',
    about: 'proposals are refused; two such faults add up',
    takes: { ...DOSE, code: 'overrun (default) or writeFailed' },
    plan: (given) => ({ dose: doseOf(given), code: codeOf(given) }),
    keepsWorking: true,
    countedBy: 'member',
    onlySlows: true,
  },
  kill: {
    ...RESTARTS,
    about: 'it ends',
    ends: 'killed',
  },
  outOfMemory: {
    ...RESTARTS,
    about: 'its thread fills its heap until the engine ends it; in the simulator as `kill`',
    ends: 'out of memory',
    countedBy: 'member',
    endsWithinMs: 10_000,
  },
  failWrites: {
    ...RESTARTS,
    about: 'its next write fails: its incarnation is over',
    ends: 'a write failed',
    countedBy: 'member',
  },
  failWriteOnce: {
    ...RESTARTS,
    about:
      'its next write fails, and those after it do not: its incarnation is over all the same, or ' +
      'its journal would have a hole',
    ends: 'a write failed once',
    countedBy: 'member',
  },
  failSync: {
    ...RESTARTS,
    about:
      'its next sync fails: as `failWrites`, but what was written may be there when it comes back',
    ends: 'a sync failed',
    countedBy: 'member',
  },
  // A kill at a random time would rarely hit a write in progress.
  tornTail: {
    ...RESTARTS,
    about:
      'it ends in the middle of its next write of entries; what is left of that one is found to ' +
      'be torn when it comes back',
    ends: 'the power went',
    countedBy: 'member',
  },
  // Under its old name the member could vote twice in a term, or a committed entry could be
  // replaced.
  wipe: {
    strikes: 'member',
    about: 'it ends, and its disk is lost: with `restartAfter` a new member takes its slot',
    takes: { restartAfter: '' },
    plan: restartOf,
    ends: 'wiped',
    losesDisk: true,
  },
  reload: {
    strikes: 'member',
    about: 'it reads its configuration again',
    only: 'nats',
  },
  freeze: {
    strikes: 'member',
    about: 'nothing of it runs, timers and ports included',
    ...LASTS,
    holds: true,
  },
  slow: {
    strikes: 'member',
    about: 'every turn of its host takes `by` longer',
    takes: { by: '5ms', for: FOR },
    plan: (given) => ({ byMs: byOf(given), forMs: forOf(given) }),
    keepsWorking: true,
    onlySlows: true,
  },
  slowDisk: {
    strikes: 'member',
    about: 'every write takes `by` longer',
    takes: { by: '50ms', for: FOR },
    plan: (given) => ({ byMs: byOf(given), forMs: forOf(given) }),
    countedBy: 'progress',
    onlySlows: true,
  },
  diskFull: {
    strikes: 'member',
    about: 'its disk takes no more bytes: what it writes waits until there is room again',
    ...LASTS,
    holds: true,
    keepsWorking: true,
    countedBy: 'progress',
  },
  clockRate: {
    strikes: 'member',
    about: 'its clock runs `factor` times as fast: heartbeats, time-outs, waits of its mirror',
    takes: { factor: '0.1 to 10', for: FOR },
    plan: (given) => ({ factor: factorOf(given), forMs: forOf(given) }),
    keepsWorking: true,
    onlySlows: true,
    takesOneOf: ['factor'],
  },
  clog: {
    strikes: 'member',
    about: 'its links to others hold everything for a while, then let it go at once',
    takes: { way: 'both (default), in or out', for: FOR },
    plan: (given) => ({ way: wayOf(given), forMs: forOf(given) }),
    holds: true,
    needs: 'peers',
    whileDown: true,
    only: 'sim',
  },
  clogOrigin: {
    strikes: 'member',
    about: 'as `clog`, its links with the origin',
    ...LASTS,
    keepsWorking: true,
    whileDown: true,
    only: 'sim',
  },
  echo: {
    strikes: 'member',
    about: 'the next `times` messages to each of the others come once more, `by` later',
    takes: { times: '1', by: '500ms' },
    plan: (given) => ({ times: timesOf(given), afterMs: byOf(given) }),
    keepsWorking: true,
    needs: 'peers',
    whileDown: true,
    only: 'sim',
  },
  falsify: {
    strikes: 'member',
    about: 'what the conductor hears of it is not true',
    takes: { says: FALSEHOODS.join(', ').replace(',', ' (default),'), for: FOR },
    plan: (given) => ({ how: saysOf(given), forMs: forOf(given) }),
    keepsWorking: true,
    needs: 'conductor',
    whileDown: true,
    only: 'sim',
  },
  misorder: {
    strikes: 'member',
    about: 'the conductor orders it to campaign although its leader is well',
    needs: 'raft',
    only: 'sim',
  },
  killAll: {
    strikes: 'all',
    about: 'every member ends at once; takes `beyondQuorum`',
    takes: { restartAfter: '' },
    plan: restartOf,
    ends: 'killed',
    only: 'sim',
  },
  addReplica: {
    strikes: 'membership',
    about: 'a new member starts in this slot, or in the `next` free one; it catches up, then votes',
    plan: joiningOf,
  },
  removeReplica: {
    strikes: 'membership',
    about: 'the cluster removes the member, which then ends; a leader hands over first',
    plan: leavingOf,
  },
  replace: {
    strikes: 'membership',
    about: 'the member ends, unless it is `down` already, and a new one takes its slot',
    plan: leavingOf,
  },
  partition: {
    strikes: 'links',
    about: 'the links carry nothing',
    takes: { for: FOR, between: BETWEEN },
    plan: (given) => ({ links: linksOf(given), between: betweenOf(given), forMs: forOf(given) }),
    holds: true,
  },
  link: {
    strikes: 'links',
    about: 'the links are late, lose, double and overtake',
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
    about: 'the leader of all of JetStream hands over, whichever server leads the stream',
    only: 'nats',
  },
  dropConsumer: {
    strikes: 'origin',
    about: 'the origin forgets the live opening',
    endsOpening: true,
  },
  refuseOpening: {
    strikes: 'origin',
    about: 'requests to open are refused',
    ...DOSED,
    countedBy: 'refused',
  },
  loseDeliveries: {
    strikes: 'origin',
    about: 'deliveries take their numbers and never come',
    ...DOSED,
    countedBy: 'lost',
  },
  repeatDeliveries: {
    strikes: 'origin',
    about: 'deliveries come twice',
    ...DOSED,
    countedBy: 'repeated',
  },
  stallOrigin: {
    strikes: 'origin',
    about: 'neither deliveries nor answers nor heartbeats',
    ...LASTS,
    countedBy: 'progress',
    silences: true,
  },
  spoilAnswer: {
    strikes: 'origin',
    about: 'the next `times` answers lack what they must have, or say what cannot be',
    value: 'answerFault',
    takes: { times: '1' },
    plan: (given) => ({ how: given.value as AnswerFault, times: timesOf(given) }),
    countedBy: 'spoiltAnswers',
    only: 'sim',
  },
  spoilDelivery: {
    strikes: 'origin',
    about: 'the next `times` deliveries are not what they say',
    value: 'deliveryFault',
    takes: { times: '1' },
    plan: (given) => ({ how: given.value as DeliveryFault, times: timesOf(given) }),
    countedBy: 'spoiltDeliveries',
    only: 'sim',
  },
  delayAnswer: {
    strikes: 'origin',
    about: 'the next `times` answers leave `by` later than what follows them',
    takes: { times: '1', by: '500ms' },
    plan: (given) => ({ times: timesOf(given), byMs: byOf(given) }),
    countedBy: 'lateAnswers',
    only: 'sim',
  },
  originDelete: {
    strikes: 'origin',
    about: 'these sequences are deleted: `200..300`, `200`, or `next:50` not handed out yet',
    value: 'sequences',
    plan: (given) => ({ range: rangeOf(given) }),
    changesContent: true,
  },
  originPurge: {
    strikes: 'origin',
    about: 'everything below this sequence goes, or below what follows the `next:50`',
    value: 'sequence',
    plan: (given) => ({ to: purgeOf(given) }),
    changesContent: true,
  },
  originExpire: {
    strikes: 'origin',
    about: 'this number of the oldest messages goes',
    value: 'count',
    plan: (given) => ({ count: valueOf(given) }),
    changesContent: true,
    bounds: { min: 1 },
  },
  originRecreate: {
    strikes: 'origin',
    about:
      'the stream is deleted and created again with this number of messages; the mirror must end ' +
      '*diverged*',
    value: 'count',
    plan: (given) => ({ messages: valueOf(given) }),
    changesContent: true,
    endsOpening: true,
    bounds: { min: 1, max: RECREATED_MAX },
  },
} as const satisfies Readonly<Record<string, KindFacts>>;

export type Kinds = typeof KINDS;
