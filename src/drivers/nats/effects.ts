/** Each kind of fault on real servers: its effect, or the reason why it has none. */
import type { Slot } from '../../base/member.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import type { NatsServer } from '../../nats/servers/server.js';
import { ONLY_ON, whyReserved, type KindOn } from '../../run/faults/effect-table.js';
import type { Injection } from '../../run/faults/lifecycle.js';
import type {
  ActionOf,
  ContentChange,
  FaultAction,
  FaultKind,
  Plan,
  StateTrigger,
} from '../../scenario/types.js';
import type { Deployment } from './deployment.js';
import type { Observer } from './observer.js';
import type { DrivenOrigin } from './origin.js';

/** Whether lockstep started the servers, or they are a user's. */
export type Ownership = 'managed' | 'external';

export interface EffectContext extends Injection {
  readonly slots: readonly Slot[];
  readonly deployment: Deployment;
  readonly admin: JetStreamAdmin;
  readonly origin: DrivenOrigin;
  readonly observer: Observer;
  /** Kills the servers of the target, and schedules their restarts. */
  readonly crash: () => Promise<unknown>;
}

interface ServerEffect<Action> {
  /** How it is done, for the manual. */
  readonly how: string;
  /** Why it is impossible on a user's cluster, if it is. */
  readonly notExternal?: string;
  /** Why it is impossible with these parameters; null: it is possible. */
  readonly refuses?: (action: Action, plan: Plan, ownership: Ownership) => string | null;
  /** Returns false if it finds nothing to act on at this moment. */
  readonly apply: (action: Action, context: EffectContext) => unknown;
}

const NO_DISK = "lockstep does not control a server's disk";
const NO_SPARE = "lockstep starts no spare server and does not change a stream's peers";
const NO_PROCESS = 'lockstep did not start these servers, so it can only use their API';
const NO_NEXT = 'a server does not report which messages are undelivered, so name the sequences';
const ONLY_TCP = 'routes use TCP, which does not drop, duplicate or reorder single messages';

const CRASH = { notExternal: NO_PROCESS, apply: (_: unknown, { crash }: EffectContext) => crash() };

const EFFECTS: { readonly [K in KindOn<'nats'>]: ServerEffect<ActionOf<K>> | string } = {
  stepDown: {
    how: '`to` sets the preferred leader (2.11+). `to: none` is unsupported.',
    refuses({ to }, { replicas }) {
      if (replicas === 1) return 'a stream with one replica cannot transfer leadership';
      return to === null ? 'a server that steps down always chooses a successor' : null;
    },
    async apply({ to }, { deployment, admin, observer, confirm }) {
      const preferred = to === null || to === 'best' ? null : deployment.serverOf(to);
      // The election may be observed before the response arrives.
      await observer.watchingLeader(confirm, admin.stepDown(deployment.names.mirror, preferred));
    },
  },
  flap: 'a server that steps down cannot be made to win the next election',
  overrun: "the limit of a server's log cannot be set",
  failPropose: "a server's proposals cannot be rejected from outside",
  kill: { ...CRASH, how: 'Sends SIGKILL.' },
  killAll: { ...CRASH, how: "Sends SIGKILL to every replica's server. The origin keeps running." },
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
    apply: (_, context) => serverOf(context).reload(),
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
    apply(_, { deployment, slots, target, onUndo }) {
      const { links } = target.links!;
      // The origin's position comes after those of the replicas.
      const names = [...slots.map((slot) => deployment.serverOf(slot)), deployment.originServer!];
      for (const { from, to } of links) {
        const oneWay = !links.some((link) => link.from === to && link.to === from);
        if (oneWay || from < to)
          onUndo(deployment.servers!.cut(names[from]!, names[to]!, { oneWay }));
      }
    },
  },
  link: ONLY_TCP,
  metaStepDown: {
    how: 'Sends the request as the system account.',
    notExternal: 'it requires the system account',
    apply: (_, { deployment }) => deployment.stepDownMeta!(),
  },
  dropConsumer: {
    how: "Kills and restarts the origin's server, which keeps the consumer in memory.",
    refuses: (_, { replicas }, ownership) =>
      ownership === 'external' && replicas === 1
        ? 'an origin with one replica cannot transfer leadership, so it keeps the consumer'
        : null,
    apply(_, context) {
      const { deployment, admin, confirm } = context;
      if (deployment.servers === null) return admin.stepDown(deployment.names.origin, null);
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
export function cannotOnServers(
  action: FaultAction,
  plan: Plan,
  ownership: Ownership,
): string | null {
  const effect = effectOf(action.kind);
  if (typeof effect === 'string') return effect;
  if (ownership === 'external' && effect.notExternal !== undefined) return effect.notExternal;
  return effect.refuses?.(action, plan, ownership) ?? null;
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
  { origin }: EffectContext,
): Promise<boolean> {
  return origin.change(action);
}
