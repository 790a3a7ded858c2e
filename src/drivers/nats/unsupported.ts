/** Faults that cannot be injected into real servers, and why. Reported before a run starts. */
import { ONLY_SIMULATED } from '../../run/driver.js';
import { factsOf } from '../../scenario/faults/catalog.js';
import type { FaultAction, FaultKind, Plan, StateTrigger } from '../../scenario/types.js';

/** The owner of a run's servers: lockstep or the user. */
export type Whose = 'ours' | 'theirs';

/** Faults that can be injected into servers, and how. */
export const PLAYED: Readonly<Partial<Record<FaultKind, string>>> = {
  stepDown:
    "asked of the stream's leader; `to` a slot is its wish (from 2.11 on), `to: none` cannot be",
  kill: 'SIGKILL; with `restartAfter` it is started again',
  wipe: 'SIGKILL, then its store is removed; with `restartAfter` it starts empty',
  reload: 'SIGHUP',
  freeze: 'SIGSTOP and SIGCONT',
  partition: 'routes go through proxies that hold what is sent; every shape, `between: origin` too',
  metaStepDown: 'asked of the system account',
  dropConsumer:
    "the origin's server is killed and started again: a mirror's consumer is in its memory",
  stallOrigin: "SIGSTOP and SIGCONT for the origin's server",
  originDelete: 'sequences; `next:N` cannot be, since nobody knows what was not handed out yet',
  originPurge: 'a sequence; `next:N` cannot be',
  originExpire: 'the oldest are purged',
  originRecreate: 'servers do not notice it, so that the mirror stays *running*',
};

const NO_DISK = 'nothing makes the disk of one server fail or slow down';
const NO_SPARE = 'lockstep starts no spare server and changes no peers of a stream';
const NOTHING = 'lockstep cannot inject it into a server';

const WHY_NOT: Readonly<Partial<Record<FaultKind, string>>> = {
  flap: 'a server that steps down names another, and nothing makes it win at once',
  overrun: "the bound of a server's log is its own",
  outOfMemory: 'the memory of a server has no limit of its own; kill looks the same from outside',
  failWrites: NO_DISK,
  failWriteOnce: NO_DISK,
  failSync: NO_DISK,
  tornTail: NO_DISK,
  slowDisk: NO_DISK,
  diskFull: NO_DISK,
  addReplica: NO_SPARE,
  removeReplica: NO_SPARE,
  replace: NO_SPARE,
  clockRate: 'a server has the clock of its machine',
  slow: 'nothing slows one server down; freeze stops it for a while',
  failPropose: "a server's proposals cannot be refused from outside",
  link: 'routes are TCP: nothing is lost, doubled or overtaken on them; partition holds them',
  refuseOpening: 'a server refuses no consumer of a mirror on demand',
  loseDeliveries: 'what one server sends another comes, or the route ends',
  repeatDeliveries: 'what one server sends another comes once',
};

/** Faults that need control of a server's process. */
const OF_PROCESSES: readonly FaultKind[] = [
  'kill',
  'wipe',
  'freeze',
  'reload',
  'partition',
  'stallOrigin',
];

const NOT_HANDED_OUT = 'what was not handed out yet is not known of a server; name sequences';

/** Returns why the fault cannot be injected; null: it can. */
export function cannotOnServers(action: FaultAction, plan: Plan, whose: Whose): string | null {
  const { kind } = action;
  if (factsOf(kind).only === 'sim') return ONLY_SIMULATED;
  if (PLAYED[kind] === undefined) return WHY_NOT[kind] ?? NOTHING;
  if (whose === 'theirs' && OF_PROCESSES.includes(kind)) {
    return 'these servers were not started by lockstep: only their API can be asked';
  }
  if (whose === 'theirs' && kind === 'metaStepDown') return 'it takes the system account';
  switch (action.kind) {
    case 'stepDown':
      if (plan.replicas === 1) return 'a stream of one replica has nobody to hand over to';
      return action.to === null ? 'a server that steps down always names another' : null;
    case 'partition':
      return plan.replicas === 1 && action.between !== 'origin'
        ? 'a stream of one replica has no peers'
        : null;
    case 'dropConsumer':
      return whose === 'theirs' && plan.replicas === 1
        ? 'an origin of one replica has nobody to hand over to: its leader keeps the consumer'
        : null;
    case 'originDelete':
      return 'next' in action.range ? NOT_HANDED_OUT : null;
    case 'originPurge':
      return typeof action.to === 'number' ? null : NOT_HANDED_OUT;
    default:
      return null;
  }
}

/** Returns why servers do not show this state; null: they do. */
export function unseenOnServers(state: StateTrigger): string | null {
  switch (state.kind) {
    case 'appended':
      return 'a server does not tell on how many others an entry is';
    case 'moment':
      return ONLY_SIMULATED;
    case 'phase':
      return 'a server does not tell in which phase it is';
    default:
      return null;
  }
}
