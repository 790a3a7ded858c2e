/**
 * The values of `sim.faultModel`. Under `standard` a fault means what it means on every driver.
 * `swarm` is the harsher model of randomly generated runs. Stored replays depend on every detail of
 * both.
 */
import {
  NO_TARGET,
  replicaTarget,
  resolveFault,
  resolveLinks,
  resolveTarget,
  type ClusterView,
  type FaultTarget,
} from '../../../run/faults/target.js';
import { factsOf, isLinkAction, isMemberAction } from '../../../scenario/faults/catalog.js';
import type { FaultModelName } from '../../../scenario/sim-block.js';
import type { FaultKind, FaultPlan, Target } from '../../../scenario/types.js';
import type { SimNode } from '../node.js';
import type { SimWorld } from '../world.js';

interface Resolved {
  readonly target: FaultTarget;
  /** The replica that the effect receives. */
  readonly node: SimNode | null;
  /** The replica under which coverage counts the fault. */
  readonly victim: SimNode | null;
}

export interface FaultModel {
  /** The time from which `at` counts; null: it has not come yet. */
  zeroMs(world: SimWorld): number | null;
  /** Whether a fault that waits for a failpoint fires when this replica reaches it. */
  waitsFor(fault: FaultPlan, node: SimNode): boolean;
  /**
   * Null: the fault has nothing to act on at this moment.
   *
   * @param self  the replica that has reached the fault's state, if any
   */
  resolve(
    fault: FaultPlan,
    self: SimNode | null,
    view: ClusterView<SimNode>,
    world: SimWorld,
  ): Resolved | null;
  /** Returns a function that undoes it. */
  slowDisk(node: SimNode, byUs: number): () => void;
  /** False: a fault without a target is skipped at once. */
  readonly waitsForTarget: boolean;
  /** False: the election coordinator learns only of replicas that are gone permanently. */
  readonly announcesCrashes: boolean;
  /** False: the replica idles until its restart, which is timed from the injection. */
  readonly crashesAtFailedWrite: boolean;
  /** False: the origin notices a fault at its next delivery or heartbeat. */
  readonly wakesOrigin: boolean;
  /** A removed replica keeps running, so that it can try to disrupt the others. */
  readonly sparesRemoved: boolean;
}

const standard: FaultModel = {
  zeroMs: ({ origin }) => origin.service.firstDeliveryMs,
  waitsFor({ target }, { slot, replica }) {
    if (target?.kind === 'slot') return target.slot === slot;
    return target === null || target.kind === 'any' || replica?.log.role === target.kind;
  },
  resolve(fault, self, view, world) {
    // For faults that it triggers, an elected replica is the leader even before its mirror is open.
    const leader = self?.replica?.log.role === 'leader' ? self : view.leader;
    const target = resolveFault(fault, { ...view, leader }, self?.slot);
    if (target === null) return null;
    const node =
      target.slot === null ? (self ?? view.living.at(-1) ?? null) : world.node(target.slot);
    return { target, node, victim: isMemberAction(fault.action) ? node : null };
  },
  slowDisk({ disk }, byUs) {
    disk.slowUs += byUs;
    return () => (disk.slowUs -= byUs);
  },
  waitsForTarget: true,
  announcesCrashes: true,
  crashesAtFailedWrite: true,
  wakesOrigin: true,
  sparesRemoved: false,
};

const swarm: FaultModel = {
  zeroMs: () => 0,
  // `leader` is any replica that reaches the failpoint.
  waitsFor(fault, { slot, replica }) {
    const named = namedReplica(fault);
    if (named?.kind === 'slot') return named.slot === slot;
    return named?.kind !== 'follower' || replica?.log.role === 'follower';
  },
  resolve(fault, self, view, world) {
    const { action } = fault;
    // A replica is found by its name even while it is down: its links can still be cut.
    const find = (who: Target, chosen: SimNode | null): SimNode | null =>
      who.kind === 'slot' ? world.node(who.slot) : (chosen ?? resolveTarget(who, view));
    const named = namedReplica(fault);
    const victim = named && (self ?? find(named, null));
    if (named !== null && victim === null) return null;
    if (isLinkAction(action)) {
      const target = resolveLinks(action, view, (who) => {
        const node = find(who, victim);
        return node?.isSeated === true ? node : null;
      });
      return target && { target, node: null, victim };
    }
    if (victim !== null) {
      const target = replicaTarget(victim.slot);
      return appliesTo(action.kind, victim) ? { target, node: victim, victim } : null;
    }
    if (factsOf(action.kind).strikes !== 'all') return standard.resolve(fault, null, view, world);
    return { target: NO_TARGET, node: self ?? view.leader ?? world.nodes[0]!, victim };
  },
  // A write takes `by` to twice that, whatever the disk's own speed.
  slowDisk: ({ disk }, byUs) => disk.slowDown({ writeMinUs: byUs, writeMaxUs: 2 * byUs }),
  waitsForTarget: false,
  announcesCrashes: false,
  crashesAtFailedWrite: false,
  wakesOrigin: false,
  sparesRemoved: true,
};

export const FAULT_MODELS: Readonly<Record<FaultModelName, FaultModel>> = { standard, swarm };

/** A fault of links names a replica if it isolates one. */
function namedReplica({ target, action }: FaultPlan): Target | null {
  if (!isLinkAction(action)) return target;
  return action.links.kind === 'isolate' ? action.links.who : null;
}

function appliesTo(kind: FaultKind, node: SimNode): boolean {
  const { deposes, whileDown = false } = factsOf(kind);
  if (!node.isSeated) return false;
  return deposes === 'returns' ? node.replica?.log.role === 'leader' : node.isAlive || whileDown;
}
