/**
 * The links of a simulated cluster: between all members, and between each member and the origin or
 * the conductor. Each link has its own draws, labelled by its name, and its own message faults.
 */
import type { Conditions, MessageFault } from '../../scenario/sim-block.js';
import { positionOf, type Member, type Slot } from '../../base/member.js';
import type { Prng } from '../../base/prng.js';
import type { ConductorOrder, MemberView } from '../../core/election/conductor.js';
import type { OriginCommand, OriginFrame } from '../../core/mirror/types.js';
import type { Message } from '../../core/raft/types.js';
import type { EventQueue } from './event-queue.js';
import { copyCommand, copyFrame, copyMessage, copyOrder, copyView } from './copies.js';
import { SimLink, type LinkEnds } from './link.js';
import type { SimNode } from './node.js';
import type { Became, Crossed, WorldObservers } from './observers.js';

/** The links of one member. */
export interface NodeLinks {
  readonly peers: Map<Member, SimLink<Message>>;
  readonly toOrigin: SimLink<OriginCommand>;
  readonly fromOrigin: SimLink<OriginFrame>;
  readonly views: SimLink<MemberView>;
  readonly orders: SimLink<ConductorOrder>;
}

export interface WiringOptions {
  readonly eventQueue: EventQueue;
  /** Draws for the links only. */
  readonly draws: Prng;
  readonly conditions: Conditions;
  /** By slot. A link leads to whichever member holds the slot when a message arrives. */
  readonly nodes: readonly SimNode[];
  readonly fates: readonly MessageFault[];
  readonly observers: WorldObservers;
  readonly toOrigin: (from: Member, command: OriginCommand) => void;
  readonly toConductor: (view: MemberView) => void;
  readonly order: (node: SimNode, order: ConductorOrder) => void;
}

/** Makes a link between two ends, given by name. */
type MakeLink = <T>(
  from: string,
  to: string,
  kind: 'peers' | 'origin' | 'control',
  ends: LinkEnds<T>,
) => SimLink<T>;

export function connectAll(options: WiringOptions): ReadonlyMap<Slot, NodeLinks> {
  const { eventQueue, conditions, nodes, fates, observers, draws } = options;
  const link: MakeLink = (from, to, kind, ends) => {
    const name = `${from} to ${to}`;
    const own = { name, given: fates, onFate: observers.onFate };
    return new SimLink(eventQueue, draws.fork(name), conditions[kind], ends, own);
  };
  return new Map(nodes.map((node) => [node.slot, tie(node, options, link)]));
}

/** The links to a slot lead to its new member. */
export function relink({ peers }: NodeLinks, old: Member, member: Member): void {
  const link = peers.get(old);
  peers.delete(old);
  if (link !== undefined) peers.set(member, link);
}

/** Gives all links these conditions, mends all cuts and drops the scripted message faults. */
export function resetLinks(ties: NodeLinks, { peers, origin, control }: Conditions): void {
  for (const link of ties.peers.values()) link.mend(peers);
  ties.toOrigin.mend(origin);
  ties.fromOrigin.mend(origin);
  ties.views.mend(control);
  ties.orders.mend(control);
}

function tie(node: SimNode, options: WiringOptions, link: MakeLink): NodeLinks {
  const { slot } = node;
  const present = (first: SimNode): (() => SimNode) => {
    const at = positionOf(first.slot);
    return () => options.nodes[at]!;
  };
  const own = present(node);
  const toPeers = options.nodes
    .filter((other) => other !== node)
    .map((other) => {
      const peer = present(other);
      const ends = heard(options, slot, other.slot, {
        copy: (message: Message) => copyMessage(message, peer().memory),
        deliver: (message) => peer().receive(message),
        crossed: (message) => ({ kind: 'message', message }),
      });
      return [other.member, link(slot, other.slot, 'peers', ends)] as const;
    });
  const toOrigin = heard(options, slot, 'origin', {
    copy: copyCommand,
    deliver: (command) => options.toOrigin(command.opening.member, command),
    crossed: (command) => ({ kind: 'command', command }),
  });
  const fromOrigin = heard(options, 'origin', slot, {
    copy: (frame: OriginFrame) => copyFrame(frame, own().memory),
    deliver: (frame) => own().receiveFrame(frame),
    crossed: (frame) => ({ kind: 'frame', frame }),
  });
  const orders = heard(options, 'conductor', slot, {
    copy: copyOrder,
    deliver: (order) => options.order(own(), order),
    crossed: (order) => ({ kind: 'order', order }),
  });
  return {
    peers: new Map(toPeers),
    toOrigin: link(slot, 'origin', 'origin', toOrigin),
    fromOrigin: link('origin', slot, 'origin', fromOrigin),
    views: link(slot, 'conductor', 'control', {
      copy: copyView,
      deliver: options.toConductor,
    }),
    orders: link('conductor', slot, 'control', orders),
  };
}

/** Returns the ends of a link. If an observer is set, it receives the outcome of each message. */
function heard<T>(
  { eventQueue, observers: { onCrossing } }: WiringOptions,
  from: string,
  to: string,
  ends: Omit<LinkEnds<T>, 'dropped'> & { readonly crossed: (payload: T) => Crossed },
): LinkEnds<T> {
  const { copy, deliver, crossed } = ends;
  if (onCrossing === undefined) return { copy, deliver };
  const tell = (payload: T, became: Became): void => {
    onCrossing({ atMs: eventQueue.nowMs, from, to, became, ...crossed(payload) });
  };
  return {
    copy,
    deliver: (payload) => {
      tell(payload, 'delivered');
      deliver(payload);
    },
    dropped: tell,
  };
}
