/**
 * The nats driver: real servers with their own raft and their own mirror, in real time. The modules
 * that talk to servers are loaded when a run starts.
 */
import { LockstepError, ruleError, usageError } from '../../base/errors.js';
import { loadHasher } from '../../base/hasher.js';
import { grouped } from '../../base/text.js';
import { defaultBinary, lacksServer } from '../../nats/servers/binary.js';
import type { Driver } from '../../run/driver.js';
import { refuseLive } from '../../scenario/origins/origins.js';
import type { OriginPlan, Plan } from '../../scenario/types.js';
import { cannotOnServers, unseenOnServers } from '../../testbed/effects.js';
import type { ServerSetup } from '../../testbed/testbed.js';
import type { ExternalClusterOptions } from './external-cluster.js';

/** Numbers of replicas that a server's stream can have. */
const REPLICAS = [1, 3, 5];
/**
 * Counts that servers do not report about their mirror. A user's cluster does not report consumers
 * either.
 */
const UNSEEN = ['skips', 'rollbacks', 'retries'] as const;

/** Every sequence is published, so a gap costs as much as messages do. */
const GAPS_MAX = 2_000_000;

const EXTERNAL = { ownership: 'external', workload: 'origin', canUpgrade: false } as const;

/** Runs on servers that lockstep starts, and that end with the run. */
export const natsDriver: Driver = natsDriverWith({});

/** @param setup  without a binary, the usual places are searched for one */
export function natsDriverWith(setup: Partial<ServerSetup>): Driver {
  const canUpgrade = setup.upgradeTo !== undefined;
  const check = (plan: Plan): void => {
    checkPlan(plan);
    const lack = setup.binary === undefined ? lacksServer(process.env) : null;
    if (lack !== null) throw new LockstepError('usage', lack);
  };
  return {
    name: 'nats',
    unseen: UNSEEN,
    cannot: (action, { replicas }) =>
      cannotOnServers(action, { replicas, ownership: 'managed', workload: 'origin', canUpgrade }),
    cannotSee: unseenOnServers,
    check,
    start: async (plan, onEvent, { signal, streams, onServerFile } = {}) => {
      check(plan);
      const { DrivenCluster } = await import('./cluster.js');
      const { ManagedCluster } = await import('./managed-cluster.js');
      const hasher = await loadHasher();
      const deployment = await ManagedCluster.start({
        ...setup,
        binary: setup.binary ?? (await defaultBinary()),
        replicas: plan.replicas,
        signal,
        streams,
        onServerFile,
      });
      return DrivenCluster.start({ plan, deployment, hasher, onEvent, signal });
    },
  };
}

/** Runs on a cluster that already exists, and uses only its API. */
export function natsDriverOn(options: ExternalClusterOptions): Driver {
  return {
    name: 'nats',
    unseen: [...UNSEEN, 'openings'],
    cannot: (action, { replicas }) => cannotOnServers(action, { ...EXTERNAL, replicas }),
    cannotSee: unseenOnServers,
    check: checkPlan,
    start: async (plan, onEvent, { signal } = {}) => {
      checkPlan(plan);
      const { DrivenCluster } = await import('./cluster.js');
      const { ExternalCluster } = await import('./external-cluster.js');
      const hasher = await loadHasher();
      const deployment = await ExternalCluster.open(options, plan);
      return DrivenCluster.start({ plan, deployment, hasher, onEvent, signal });
    },
  };
}

/** Errors: usage, if the plan cannot run on servers. */
function checkPlan(plan: Plan): void {
  refuseLive('nats', plan);
  const deleted = deletedIn(plan.origin);
  if (deleted > GAPS_MAX) {
    const text = `its gaps have ${grouped(deleted)} sequences (limit ${grouped(GAPS_MAX)} on nats, which publishes each one)`;
    throw ruleError('origin', `${text}; shorten them, or use --on threads or sim`);
  }
  if (REPLICAS.includes(plan.replicas)) return;
  throw usageError('replicas', plan.replicas, `one of ${REPLICAS.join(', ')} on nats`);
}

/** The sequences that are missing after the first message; 0 if the origin is not loaded yet. */
function deletedIn(origin: OriginPlan): number {
  if (origin.kind === 'module' || origin.kind === 'nats') return 0;
  if (origin.kind !== 'synthetic') return origin.last - origin.first + 1 - origin.messages;
  return origin.gaps.reduce((sum, { after, count }) => (after === 0 ? sum : sum + count), 0);
}
