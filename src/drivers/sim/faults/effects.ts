/**
 * The effect of each kind of fault on a simulated world, and how it is undone. Two faults of a kind
 * on one replica add up.
 */
import type { Message } from '../../../core/raft/types.js';
import type { ReplicaEvent } from '../../../core/replica/types.js';
import { KINDS } from '../../../scenario/faults/catalog.js';
import type { TouchedLinks } from '../../../scenario/faults/links.js';
import type { KindOn } from '../../../run/faults/effect-table.js';
import { hitBy } from '../../../run/faults/fault-hits.js';
import { flapInputs, transferTarget } from '../../../run/faults/target.js';
import type {
  ActionOf,
  FaultAction,
  FaultKind,
  MembershipAction,
  OriginAction,
  SimOriginAction,
} from '../../../scenario/types.js';
import type { DiskFailure } from '../disk.js';
import type { SimLink } from '../link.js';
import type { Give, SimNode } from '../node.js';
import type { SimWorld } from '../world.js';
import type { LinkFaults } from './link-faults.js';

/** The target of a fault, and the means to apply it. */
export interface EffectContext {
  readonly world: SimWorld;
  /** The target replica. `killAll` crashes this one last, because it may be in its turn. */
  readonly node: SimNode;
  /** Empty unless the fault strikes links. */
  readonly links: TouchedLinks['links'];
  readonly linkFaults: LinkFaults;
  /** The sum of the doses of this kind so far. Earlier faults use up theirs first. */
  readonly dosed: number;
  readonly give: Give;
  /** Crashes a replica and plans its restart. In its own turn this throws, so call it last. */
  readonly crash: (node: SimNode) => void;
  readonly changeMembers: (kind: MembershipAction['kind']) => void;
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
type Effect<K extends FaultKind> = (action: ActionOf<K>, context: EffectContext) => unknown;

const EFFECTS: { readonly [K in KindOn<'sim'>]: Effect<K> } = {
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
  failPropose({ dose, code, isIgnored }, { node, give, undo, countsAt }): void {
    countsAt((event) => event.kind === 'propose' && event.refused?.code === code);
    if ('times' in dose)
      return give(node, { type: 'failPropose', count: dose.times, code, isIgnored });
    const { perMillion } = dose;
    const { life } = node;
    give(node, { type: 'failByChance', perMillion, code });
    undo(() => {
      // A member that restarted since then knows nothing of it.
      if (node.life === life) node.order({ type: 'failByChance', perMillion: -perMillion, code });
    });
  },
  storeAhead({ isHidden }, { node, give, countsAt }) {
    countsAt((event) => hitBy(event) === 'storeAhead');
    give(node, { type: 'storeAhead', isHidden });
  },
  removeMirror(_, { node, give, undo, countsAt }) {
    countsAt((event) => hitBy(event) === 'removeMirror');
    give(node, { type: 'configure', mirror: false });
    undo(() => node.order({ type: 'configure', mirror: true }));
  },
  kill: (_, { node, crash }) => crash(node),
  outOfMemory: (_, { node, crash }) => crash(node),
  wipe: (_, { node, crash }) => crash(node),
  killAll(_, { world, node: last, crash }) {
    const others = world.nodes.filter((node) => node !== last);
    for (const node of [...others, last]) if (node.isAlive) crash(node);
  },
  failWrites: (_, context) => fail('write', context),
  failWriteOnce: (_, context) => fail('once', context),
  failSync: (_, context) => fail('sync', context),
  tornTail(_, { node, crash, counts }) {
    counts(rises(() => node.disk.counts.cutOff));
    node.disk.tearNext(() => crash(node));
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
    for (const link of linksOf(world, node, way)) link.clog(world.eventQueue.nowUs + usOf(forMs));
  },
  clogOrigin({ forMs }, { world, node }) {
    const { toOrigin, fromOrigin } = world.tiesOf(node);
    for (const link of [toOrigin, fromOrigin]) link.clog(world.eventQueue.nowUs + usOf(forMs));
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
  addReplica: changeMembers,
  removeReplica: changeMembers,
  replace: changeMembers,
  partition: (_, { links, linkFaults, undo }) => undo(linkFaults.install(links, null)),
  link({ trouble }, { links, linkFaults, undo, counts }) {
    counts(rises(() => linkFaults.met(links, trouble)));
    undo(linkFaults.install(links, trouble));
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
  spoilAnswer: applyToFrames,
  spoilDelivery: applyToFrames,
  delayAnswer: applyToFrames,
  dropConsumer: applyToOrigin,
  originDelete: applyToOrigin,
  originPurge: applyToOrigin,
  originExpire: applyToOrigin,
  originRecreate: applyToOrigin,
};

/** Kinds of other drivers are skipped before they get here. */
export function effectOf({ kind }: FaultAction): Effect<FaultKind> {
  return EFFECTS[kind as KindOn<'sim'>] as Effect<FaultKind>;
}

export function usOf(ms: number): number {
  return Math.round(ms * 1_000);
}

function fail(failure: DiskFailure, { node, failDisk, counts }: EffectContext): void {
  counts(rises(() => node.disk.counts.failed));
  failDisk(failure);
}

function applyToOrigin(action: OriginAction, { world }: EffectContext): boolean {
  return world.origin.strike(action);
}

function doseOrigin(
  action: Extract<OriginAction, { dose: unknown }>,
  context: EffectContext,
): void {
  const { origin } = context.world;
  context.counts(() => origin.service.faults.struck[KINDS[action.kind].countedBy] > context.dosed);
  origin.strike(action);
}

function applyToFrames(
  action: SimOriginAction,
  { world: { origin }, counts }: EffectContext,
): void {
  counts(rises(() => origin.frames.struck[KINDS[action.kind].countedBy]));
  origin.frames.strike(action);
}

function changeMembers({ kind }: MembershipAction, context: EffectContext): void {
  context.changeMembers(kind);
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
