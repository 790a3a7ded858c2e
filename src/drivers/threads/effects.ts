/** The effect of each kind of fault on threads, and in which thread it is applied. */
import { positionOf, type Member } from '../../base/member.js';
import type { ReplicaHost } from '../../core/replica/host.js';
import type { KindOn } from '../../run/faults/effect-table.js';
import type { Injection } from '../../run/faults/lifecycle.js';
import type { Roster } from '../../run/faults/roster.js';
import { flapInputs, type FaultTarget } from '../../run/faults/target.js';
import type {
  ActionOf,
  FaultAction,
  LinkAction,
  MembershipAction,
  OriginAction,
} from '../../scenario/types.js';
import type { SharedConditions } from './conditions.js';
import { CALL_DEADLINE_MS, type ControlledWorker } from './control.js';
import type { MemberJournal } from './member-journal.js';
import type { OriginControl } from './protocol.js';

/** The means of a fault in the main thread. */
interface MainContext {
  readonly roster: Roster;
  readonly origin: ControlledWorker<OriginControl>;
}

/** The means of a fault inside its member's thread. */
interface WorkerContext {
  readonly host: Pick<ReplicaHost, 'replica' | 'input'>;
  readonly journal: MemberJournal;
  readonly freeze: (forMs: number) => void;
  /** The successor that a step-down names. */
  readonly to: Member | 'best' | null;
  readonly later: (afterMs: number, happen: () => void) => void;
}

interface Effect<Action> {
  /** Runs in the main thread. Returns false if it finds nothing to act on at this moment. */
  readonly main?: (action: Action, injection: Injection, context: MainContext) => unknown;
  /** Runs in the member's thread. */
  readonly inside?: (action: Action, context: WorkerContext) => void;
  /** Changes shared memory, from any thread. The main thread takes it back with a sign of -1. */
  readonly shared?: (
    action: Action,
    conditions: SharedConditions,
    target: FaultTarget,
    sign: 1 | -1,
  ) => void;
  /** `now`: the main thread may simply terminate it. `atWrite`: it lives until its next write. */
  readonly ends?: 'now' | 'atWrite';
  /** Returns a check whether the fault has affected any traffic; undefined: it always counts. */
  readonly hits?: (
    action: Action,
    conditions: SharedConditions,
    target: FaultTarget,
    sinceMs: number,
  ) => (() => boolean) | undefined;
  /** The state of the replica's event loop while the fault lasts, which explains why it is late. */
  readonly host?: 'frozen' | 'slowed';
}

const ON_DISK: Effect<unknown> = {
  hits:
    (_, conditions, { slot }, sinceMs) =>
    () =>
      conditions.wasDiskHit(positionOf(slot!), sinceMs),
};

const ON_LINKS: Effect<LinkAction> = {
  shared: (action, conditions, { links }, sign) => conditions.change(links!.links, action, sign),
};

const ON_MEMBERSHIP: Effect<MembershipAction> = {
  main({ kind }, { fault, target, confirm, heal }, { roster }) {
    confirm();
    roster.begin(kind, target.slot!, { by: fault.id, done: heal });
  },
};

const ON_ORIGIN: Effect<OriginAction> = {
  main: (action, _, { origin }) =>
    origin.call('inject', [action], { deadlineMs: CALL_DEADLINE_MS }),
};

/** Numbers in each array that `outOfMemory` adds to fill a thread's memory. */
const MEMORY_STEP = 16_384;

const EFFECTS: { readonly [K in KindOn<'threads'>]: Effect<ActionOf<K>> } = {
  stepDown: { inside: (_, { host, to }) => host.input({ type: 'stepDown', to }) },
  flap: {
    inside(_, { host }) {
      for (const input of flapInputs(host.replica.log.term)) host.input(input);
    },
  },
  overrun: { inside: ({ entries }, { host }) => host.input({ type: 'overrun', entries }) },
  failPropose: {
    inside({ dose, code, isIgnored }, { host, later }): void {
      if ('times' in dose)
        return host.input({ type: 'failPropose', count: dose.times, code, isIgnored });
      const { perMillion, forMs } = dose;
      host.input({ type: 'failByChance', perMillion, code });
      later(forMs, () => host.input({ type: 'failByChance', perMillion: -perMillion, code }));
    },
  },
  storeAhead: { inside: ({ isHidden }, { host }) => host.input({ type: 'storeAhead', isHidden }) },
  removeMirror: {
    inside({ forMs }, { host, later }) {
      host.input({ type: 'configure', mirror: false });
      later(forMs, () => host.input({ type: 'configure', mirror: true }));
    },
  },
  kill: { ends: 'now', inside: () => process.exit(0) },
  wipe: { ends: 'now', inside: () => process.exit(0) },
  killAll: { ends: 'now' },
  outOfMemory: {
    inside() {
      const held: number[][] = [];
      for (;;) held.push(new Array<number>(MEMORY_STEP).fill(held.length));
    },
  },
  failWrites: { ends: 'atWrite', inside: (_, { journal }) => journal.refuse(Infinity) },
  failWriteOnce: { ends: 'atWrite', inside: (_, { journal }) => journal.refuse(1) },
  failSync: { ends: 'atWrite', inside: (_, { journal }) => journal.failSync() },
  tornTail: { ends: 'atWrite', inside: (_, { journal }) => journal.tearNext() },
  diskFull: { ...ON_DISK, inside: ({ forMs }, { journal }) => journal.fill(forMs) },
  freeze: { host: 'frozen', inside: ({ forMs }, { freeze }) => freeze(forMs) },
  slow: {
    host: 'slowed',
    shared: ({ byMs }, conditions, { slot }, sign) =>
      conditions.slow(positionOf(slot!), sign * byMs),
  },
  slowDisk: {
    ...ON_DISK,
    shared: ({ byMs }, conditions, { slot }, sign) =>
      conditions.slowDisk(positionOf(slot!), sign * byMs),
  },
  clockRate: {
    host: 'slowed',
    shared: ({ factor }, conditions, { slot }, sign) =>
      conditions.hurry(positionOf(slot!), sign * Math.round((factor - 1) * 1_000)),
  },
  addReplica: ON_MEMBERSHIP,
  removeReplica: ON_MEMBERSHIP,
  replace: ON_MEMBERSHIP,
  partition: ON_LINKS,
  link: {
    ...ON_LINKS,
    // Chances may spare every message; a delay spares none.
    hits: ({ trouble }, conditions, { links }, sinceMs) =>
      trouble.delayMaxMs > 0
        ? undefined
        : () => links!.links.some((link) => conditions.wasLinkHit(link, sinceMs)),
  },
  dropConsumer: ON_ORIGIN,
  refuseOpening: ON_ORIGIN,
  loseDeliveries: ON_ORIGIN,
  repeatDeliveries: ON_ORIGIN,
  stallOrigin: ON_ORIGIN,
  originDelete: ON_ORIGIN,
  originPurge: ON_ORIGIN,
  originExpire: ON_ORIGIN,
  originRecreate: ON_ORIGIN,
};

/** Kinds of other drivers are skipped before they get here. */
export function effectOf({ kind }: FaultAction): Effect<FaultAction> {
  return EFFECTS[kind as KindOn<'threads'>] as Effect<FaultAction>;
}
