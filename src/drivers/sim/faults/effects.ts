/**
 * Applies each kind of fault to a simulated world, and undoes it: one function a kind,
 * for scenarios and healed runs alike. A row of scenario/faults/catalog.ts without a function here does
 * not compile. Two faults of a kind on one member add up.
 */
import { invariant } from '../../../base/errors.js';
import type { Message } from '../../../core/raft/types.js';
import type { ReplicaEvent } from '../../../core/replica/types.js';
import { KINDS } from '../../../scenario/faults/catalog.js';
import type { TouchedLinks } from '../../../scenario/faults/links.js';
import { flapInputs, transferTarget } from '../../../run/faults/target.js';
import type {
  ActionOf,
  FaultKind,
  MembershipAction,
  OriginAction,
  SimOriginAction,
} from '../../../scenario/types.js';
import type { DiskFailure } from '../disk.js';
import type { SimLink } from '../link.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import type { LinkTroubles } from './link-faults.js';

/** The target of a fault, and the means to strike it. */
export interface Stage {
  readonly world: SimWorld;
  /** The struck member; of a fault that strikes all, the last one. Other faults have none. */
  readonly node: SimNode;
  /** Empty unless the fault strikes links. */
  readonly links: TouchedLinks['links'];
  readonly troubles: LinkTroubles;
  /** The sum of the doses of this kind so far. Earlier faults use up theirs first. */
  readonly dosed: number;
  readonly give: Give;
  /** Ends a member and plans its restart. In its own turn this throws, so call it last. */
  readonly end: (node: SimNode) => void;
  readonly failDisk: (failure: DiskFailure) => void;
  /** Returns a function that undoes it. */
  readonly slowDisk: (byUs: number) => () => void;
  /** Says how the fault is undone when its time is over. */
  readonly undo: (takeBack: () => void) => void;
  /** The fault counts only once this is true. Without it, the fault counts at once. */
  readonly counts: (hasStruck: () => boolean) => void;
  /** The fault counts only once its member reports such an event. */
  readonly countsAt: (isMeant: (event: ReplicaEvent) => boolean) => void;
}

/** A fault of the origin returns false if it finds nothing to strike. */
export type Effect<K extends FaultKind> = (action: ActionOf<K>, stage: Stage) => unknown;

/** Changes of members are the same on every driver: scenario/roster.ts makes them. */
type OwnKind = Exclude<FaultKind, MembershipAction['kind']>;

export const EFFECTS: { readonly [K in OwnKind]: Effect<K> } = {
  stepDown(action, { world, node, give }) {
    give(node, { type: 'stepDown', to: transferTarget(action, (slot) => world.node(slot).member) });
  },
  flap(_, { node, give }) {
    for (const input of flapInputs(node.replica!.log.term)) give(node, input);
  },
  overrun({ entries }, { node, give, countsAt }) {
    countsAt((event) => event.kind === 'role' && event.cause === 'overrun');
    give(node, { type: 'overrun', entries });
  },
  failPropose({ dose, code }, { node, give, undo, countsAt }): void {
    countsAt((event) => event.kind === 'propose' && event.refused?.code === code);
    if ('times' in dose) return give(node, { type: 'failPropose', count: dose.times, code });
    const { perMillion } = dose;
    const { life } = node;
    give(node, { type: 'failByChance', perMillion, code });
    undo(() => {
      // A member that restarted since then knows nothing of it.
      if (node.life === life) node.order({ type: 'failByChance', perMillion: -perMillion, code });
    });
  },
  kill: (_, { node, end }) => end(node),
  outOfMemory: (_, { node, end }) => end(node),
  wipe: (_, { node, end }) => end(node),
  killAll(_, { world, node: last, end }) {
    const others = world.nodes.filter((node) => node !== last);
    for (const node of [...others, last]) if (node.isAlive) end(node);
  },
  failWrites: (_, stage) => fail('write', stage),
  failWriteOnce: (_, stage) => fail('once', stage),
  failSync: (_, stage) => fail('sync', stage),
  tornTail(_, { node, end, counts }) {
    counts(rises(() => node.disk.counts.cutOff));
    node.disk.tearNext(() => end(node));
  },
  freeze: ({ forMs }, { node }) => node.freeze(usOf(forMs)),
  slow({ byMs }, { node, undo }) {
    node.slowUs += usOf(byMs);
    undo(() => (node.slowUs -= usOf(byMs)));
  },
  slowDisk({ byMs }, { node, slowDisk, undo, counts }) {
    counts(rises(() => node.disk.counts.slowed));
    undo(slowDisk(usOf(byMs)));
  },
  diskFull(_, { node: { disk }, undo, counts }) {
    counts(disk.waits());
    disk.fill();
    undo(() => disk.makeRoom());
  },
  clockRate({ factor }, { node, undo }) {
    const perMille = Math.round((factor - 1) * 1_000);
    node.hurry(perMille);
    undo(() => node.hurry(-perMille));
  },
  clog({ way, forMs }, { world, node }) {
    for (const link of linksOf(world, node, way)) link.clog(world.agenda.nowUs + usOf(forMs));
  },
  clogOrigin({ forMs }, { world, node }) {
    const { toOrigin, fromOrigin } = world.tiesOf(node);
    for (const link of [toOrigin, fromOrigin]) link.clog(world.agenda.nowUs + usOf(forMs));
  },
  echo({ times, afterMs }, { world, node }) {
    for (const link of linksOf(world, node, 'out')) link.echo(times, usOf(afterMs));
  },
  falsify({ how, forMs }, { world, node }) {
    world.conductorFaults.falsify(node.member, how, world.nowMs + forMs);
  },
  misorder(_, { node, give }) {
    const { term, leader } = node.replica!.log;
    give(node, { type: 'campaign', term, deadLeader: leader });
  },
  partition: (_, { links, troubles, undo }) => undo(troubles.install(links, null)),
  link({ trouble }, { links, troubles, undo, counts }) {
    counts(rises(() => troubles.met(links, trouble)));
    undo(troubles.install(links, trouble));
  },
  refuseOpening: doseOrigin,
  loseDeliveries: doseOrigin,
  repeatDeliveries: doseOrigin,
  stallOrigin(action, { world: { origin }, counts }) {
    const { faults } = origin.service;
    const at = faults.struck.stalls?.length ?? 0;
    counts(() => faults.struck.stalls?.[at] === true);
    origin.strike(action);
  },
  spoilAnswer: strikeFrames,
  spoilDelivery: strikeFrames,
  delayAnswer: strikeFrames,
  dropConsumer: strikeOrigin,
  originDelete: strikeOrigin,
  originPurge: strikeOrigin,
  originExpire: strikeOrigin,
  originRecreate: strikeOrigin,
  reload: onlyOnServers,
  metaStepDown: onlyOnServers,
};

export function usOf(ms: number): number {
  return Math.round(ms * 1_000);
}

function fail(failure: DiskFailure, { node, failDisk, counts }: Stage): void {
  counts(rises(() => node.disk.counts.failed));
  failDisk(failure);
}

function strikeOrigin(action: OriginAction, { world }: Stage): boolean {
  return world.origin.strike(action);
}

function doseOrigin(action: Extract<OriginAction, { dose: unknown }>, stage: Stage): void {
  const { origin } = stage.world;
  stage.counts(() => origin.service.faults.struck[KINDS[action.kind].countedBy] > stage.dosed);
  origin.strike(action);
}

function strikeFrames(action: SimOriginAction, { world: { origin }, counts }: Stage): void {
  counts(rises(() => origin.frames.struck[KINDS[action.kind].countedBy]));
  origin.frames.strike(action);
}

function onlyOnServers(): void {
  invariant(false, 'a fault of real servers is never injected into a simulation');
}

function rises(count: () => number): () => boolean {
  const before = count();
  return () => count() > before;
}

function linksOf(world: SimWorld, node: SimNode, way: 'both' | 'in' | 'out'): SimLink<Message>[] {
  const out = [...world.tiesOf(node).peers.values()];
  const into = world.nodes.flatMap((other) => world.tiesOf(other).peers.get(node.member) ?? []);
  return [...(way === 'in' ? [] : out), ...(way === 'out' ? [] : into)];
}
