/** Each kind of fault on real servers: its effect, or the reason why it has none. */
import type { Slot } from '../base/member.js';
import { complaintOf } from '../nats/servers/monitor.js';
import type { NatsServer } from '../nats/servers/server.js';
import { ONLY_ON, whyReserved, type KindOn } from '../run/faults/effect-table.js';
import type { Injection } from '../run/faults/lifecycle.js';
import { factsOf } from '../scenario/faults/catalog.js';
import type {
  ActionOf,
  ContentChange,
  FaultAction,
  FaultKind,
  StateTrigger,
} from '../scenario/types.js';
import type { FaultedServers, FaultedStreams, StepDownContext } from './fault-targets.js';
import { blocksOf, halve } from './truncation.js';

/** The run that a fault is part of, as far as it decides whether the fault is possible. */
export interface Setting {
  readonly replicas: number;
  /** Whether lockstep started the servers, or they are a user's. */
  readonly ownership: 'managed' | 'external';
  /** One mirror of the scenario's `origin`, or the scenario's `streams`. */
  readonly workload: 'origin' | 'streams';
  /** Whether there is a second binary. */
  readonly canUpgrade: boolean;
}

export interface EffectContext extends Injection, Pick<StepDownContext, 'now' | 'signal'> {
  readonly slots: readonly Slot[];
  readonly deployment: FaultedServers;
  readonly streams: FaultedStreams;
  /** Ends the servers of the target in this way, and schedules their restarts. */
  readonly takeDown: (end: (server: NatsServer) => Promise<void>) => Promise<unknown>;
}

interface ServerEffect<Action> {
  /** How it is done, for the manual. */
  readonly how: string;
  /** Why it is impossible on a user's cluster, if it is. */
  readonly notExternal?: string;
  /** Why it is impossible with these parameters; null: it is possible. */
  readonly refuses?: (action: Action, setting: Setting) => string | null;
  /** Returns false if it finds nothing to act on at this moment. */
  readonly apply: (action: Action, context: EffectContext) => unknown;
}

const NO_DISK = "lockstep does not control a server's disk";
const NO_SPARE = "lockstep starts no spare server and does not change a stream's peers";
const NO_PROCESS = 'lockstep did not start these servers, so it can only use their API';
const NO_NEXT = 'a server does not report which messages are undelivered, so name the sequences';
const OWN_ONLY = 'it acts only on servers that lockstep started';
const NO_STREAMS = 'it needs a scenario with streams in place of an origin';
const ONLY_TCP = 'routes use TCP, which does not drop, duplicate or reorder single messages';

const CRASH = {
  notExternal: NO_PROCESS,
  apply: (_: unknown, { takeDown }: EffectContext) => takeDown((server) => server.kill()),
};

const EFFECTS: { readonly [K in KindOn<'nats'>]: ServerEffect<ActionOf<K>> | string } = {
  stepDown: {
    how: 'It has happened once another server leads. `to` sets the preferred leader (2.11+). `to: none` is unsupported.',
    refuses({ to }, { replicas }) {
      if (replicas === 1) return 'a stream with one replica cannot transfer leadership';
      return to === null ? 'a server that steps down always chooses a successor' : null;
    },
    apply({ to }, context) {
      const preferred = to === null || to === 'best' ? null : context.deployment.serverOf(to);
      return context.streams.stepDown(context, preferred);
    },
  },
  consumerStepDown: {
    how: 'It has happened once another server leads. Needs [`streams`](streams.md).',
    notExternal: OWN_ONLY,
    refuses(_, { workload, replicas }) {
      if (workload !== 'streams') return NO_STREAMS;
      return replicas === 1 ? 'a consumer with one replica cannot transfer leadership' : null;
    },
    apply: ({ consumer }, context) => context.streams.stepDownConsumers!(context, consumer),
  },
  flap: 'a server that steps down cannot be made to win the next election',
  overrun: "the limit of a server's log cannot be set",
  failPropose: "a server's proposals cannot be rejected from outside",
  storeAhead: "a mirror's store cannot be written from outside",
  removeMirror: 'a server cannot be made to remove a mirror in the middle of a delivery',
  kill: { ...CRASH, how: 'Sends SIGKILL.' },
  killAll: { ...CRASH, how: "Sends SIGKILL to every replica's server. An `origin` keeps running." },
  wipe: { ...CRASH, how: 'Sends SIGKILL and deletes the store.' },
  outOfMemory: 'a server has no heap limit, and kill looks the same from outside',
  failWrites: NO_DISK,
  failWriteOnce: NO_DISK,
  failSync: NO_DISK,
  tornTail: NO_DISK,
  slowDisk: NO_DISK,
  diskFull: NO_DISK,
  reload: {
    how: 'Sends SIGHUP.',
    notExternal: NO_PROCESS,
    async apply(_, context) {
      const server = serverOf(context);
      if (!server.isUp || server.isInTransition) return false;
      await server.reload();
      return true;
    },
  },
  stop: {
    how: 'Sends SIGTERM, or SIGUSR2 for a lame duck.',
    notExternal: NO_PROCESS,
    apply: ({ isLameDuck }, { takeDown }) =>
      takeDown((server) => (isLameDuck ? server.stopAsLameDuck() : server.stop())),
  },
  upgrade: {
    how: 'Asks `/healthz`, then sends SIGUSR2.',
    notExternal: NO_PROCESS,
    refuses: (_, { canUpgrade }) => (canUpgrade ? null : '--upgrade-to names no second binary'),
    async apply(_, { deployment: { servers, upgradeTo }, takeDown }) {
      const complaints = await Promise.all(servers!.servers.map(complaintOf));
      const isReady = complaints.every((complaint) => complaint === null);
      if (!isReady || !servers!.servers.every(({ isUp }) => isUp)) return false;
      return await takeDown((server) => {
        server.binary = upgradeTo!;
        return server.stopAsLameDuck();
      });
    },
  },
  truncate: {
    how: 'Sweeps never generate it.',
    notExternal: NO_PROCESS,
    async apply({ part }, context) {
      const server = serverOf(context);
      const { streams, fault } = context;
      const findBlocks = await blocksOf(server, streams.account!, streams.namesOf(fault), part);
      if (findBlocks().length === 0 || !server.isUp) return false;
      return await context.takeDown(async () => {
        await server.kill();
        findBlocks().forEach(halve);
      });
    },
  },
  update: {
    how: 'Needs a scenario with [`streams`](streams.md).',
    notExternal: OWN_ONLY,
    refuses: (_, { workload }) => (workload === 'streams' ? null : NO_STREAMS),
    apply: ({ changes }, { streams, fault }) => streams.update!(fault, changes),
  },
  freeze: { how: 'Sends SIGSTOP, then SIGCONT.', notExternal: NO_PROCESS, apply: freeze },
  slow: 'a server cannot be slowed down, only frozen',
  clockRate: "a server uses its machine's clock",
  addReplica: NO_SPARE,
  removeReplica: NO_SPARE,
  replace: NO_SPARE,
  partition: {
    how: 'Proxies on the routes hold back all traffic.',
    notExternal: NO_PROCESS,
    refuses: ({ between }, { replicas }) =>
      replicas === 1 && between !== 'origin' ? 'a stream with one replica has no peers' : null,
    apply({ systemDelayMs = 0 }, { deployment, slots, target, onUndo }) {
      const { links } = target.links!;
      // The origin's position comes after those of the replicas.
      const names = [...slots.map((slot) => deployment.serverOf(slot)), deployment.originServer!];
      for (const { from, to } of links) {
        const oneWay = !links.some((link) => link.from === to && link.to === from);
        if (oneWay || from < to)
          onUndo(deployment.servers!.cut(names[from]!, names[to]!, { oneWay, systemDelayMs }));
      }
    },
  },
  link: ONLY_TCP,
  metaStepDown: {
    how: 'Sends the request as the system account.',
    notExternal: 'it requires the system account',
    refuses: (_, { workload, replicas }) =>
      workload === 'streams' && replicas === 1 ? 'a single server has no meta leader' : null,
    apply: (_, context) => context.deployment.stepDownMeta!(context),
  },
  dropConsumer: {
    how: "Kills and restarts the origin's server, which keeps the consumer in memory.",
    refuses: (_, { replicas, ownership }) =>
      ownership === 'external' && replicas === 1
        ? 'an origin with one replica cannot transfer leadership, so it keeps the consumer'
        : null,
    apply(_, context) {
      const { deployment, streams, confirm } = context;
      if (deployment.servers === null) return streams.origin!.stepDown();
      const server = serverOf(context);
      if (server.isInTransition) return false;
      const restarted = server.restart();
      confirm();
      return restarted;
    },
  },
  refuseOpening: "a server cannot be made to reject a mirror's consumer",
  loseDeliveries: ONLY_TCP,
  repeatDeliveries: ONLY_TCP,
  stallOrigin: { how: "Freezes the origin's server.", notExternal: NO_PROCESS, apply: freeze },
  originDelete: {
    how: '`next:N` is unsupported.',
    refuses: ({ range }) => ('next' in range ? NO_NEXT : null),
    apply: changeOrigin,
  },
  originPurge: {
    how: '`next:N` is unsupported.',
    refuses: ({ to }) => (typeof to === 'number' ? null : NO_NEXT),
    apply: changeOrigin,
  },
  originExpire: { how: 'Purges the oldest messages.', apply: changeOrigin },
  originRecreate: {
    how: 'Servers do not notice it, so the mirror stays *running*.',
    apply: changeOrigin,
  },
};

/** A string is the reason why the kind has no effect on servers. */
export function effectOf(kind: FaultKind): ServerEffect<FaultAction> | string {
  return (
    whyReserved(kind, 'nats') ??
    (EFFECTS[kind as KindOn<'nats'>] as ServerEffect<FaultAction> | string)
  );
}

/** Returns why the fault cannot be injected; null: it can. */
export function cannotOnServers(action: FaultAction, setting: Setting): string | null {
  const effect = effectOf(action.kind);
  if (typeof effect === 'string') return effect;
  if (setting.ownership === 'external' && effect.notExternal !== undefined)
    return effect.notExternal;
  const needsOrigin =
    factsOf(action.kind).strikes === 'origin' ||
    ('between' in action && action.between !== 'peers');
  if (setting.workload === 'streams' && needsOrigin)
    return 'a scenario with streams has no separate server for an origin';
  return effect.refuses?.(action, setting) ?? null;
}

/** Returns why servers do not show this state; null: they do. */
export function unseenOnServers(state: StateTrigger): string | null {
  switch (state.kind) {
    case 'appended':
      return 'a server does not report how many replicas have an entry';
    case 'moment':
      return ONLY_ON.sim;
    case 'phase':
      return 'a server does not report its phase';
    default:
      return null;
  }
}

/** The server of the target replica, or else that of the origin. */
function serverOf({ deployment, target: { slot } }: EffectContext): NatsServer {
  return deployment.servers!.server(
    slot === null ? deployment.originServer! : deployment.serverOf(slot),
  );
}

function freeze(_: unknown, context: EffectContext): boolean {
  const server = serverOf(context);
  if (server.isInTransition) return false;
  context.onUndo(server.freeze());
  return true;
}

function changeOrigin(
  action: ActionOf<ContentChange>,
  { streams }: EffectContext,
): Promise<boolean> {
  return streams.origin!.change(action);
}
