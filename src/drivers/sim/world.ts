/**
 * A whole cluster in one thread: the members, the origin and the conductor, joined by simulated
 * links. The order of events depends only on the event queue and on the draws of one seed, labelled by
 * link, disk and member. The world uses no clock, timer, promise or hash-table order, so the same
 * plan and conditions give the same events.
 */
import type { Membership } from '../../base/membership.js';
import type { Conditions, MessageFault } from '../../scenario/sim-block.js';
import type { Hasher } from '../../base/hasher.js';
import { foundersOf, positionOf, slotOf, type Member, type Slot } from '../../base/member.js';
import { createPrng, type Prng } from '../../base/prng.js';
import {
  CONDUCT_EVERY_MS,
  Conductor,
  CONDUCTOR_TIMES,
  viewOf,
  type ConductorOrder,
} from '../../core/election/conductor.js';
import type { Role } from '../../core/raft/types.js';
import type { OriginFrame } from '../../core/mirror/types.js';
import type { Replica } from '../../core/replica/replica.js';
import type { ReplicaEvent, ReplicaView } from '../../core/replica/types.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { DirectedLink } from '../../scenario/faults/links.js';
import { EventQueue } from './event-queue.js';
import { ConductorFaults } from './conductor-faults.js';
import { Campaigning } from './early-campaigns.js';
import { Moments, type Reached } from './failpoints.js';
import { SimNode, type NodeOutputs, type WorldPlan } from './node.js';
import { SimOrigin } from './origin.js';
import type { WorldObservers } from './observers.js';
import { resetLinks, relink, connectAll, type NodeLinks } from './network.js';
import type { Touched } from './link.js';
import { watchedRun } from './watched-run.js';
import { Watch } from './invariants/monitor.js';

export interface WorldOptions {
  readonly plan: WorldPlan;
  /** How many slots there are; default: as many as the plan needs. */
  readonly slots?: number | undefined;
  readonly conditions: Conditions;
  readonly hasher: Hasher;
  readonly onEvent: (event: ClusterEvent) => void;
  /** Called before and between the proposals of a member's turn. */
  readonly armed?: (node: SimNode, view: ReplicaView) => void;
  /** Receives every event that a member reports, as it reports it. */
  readonly reported?: (node: SimNode, event: ReplicaEvent) => void;
  /** Scripted message faults, on top of those that the links draw. */
  readonly fates?: readonly MessageFault[] | undefined;
  readonly observers?: WorldObservers | undefined;
}

/** The state last reported of a member, and when it was reported. */
interface Seen {
  role: Role | null;
  term: number;
  leader: Member | null;
  serves: boolean;
  viewedUs: number;
  watchUntilUs: number;
  last: number;
}

const VIEW_EVERY_US = 50_000;
/** For this long after a probe, the member sends its view after every turn. */
const WATCH_US = 30_000;

export class SimWorld {
  readonly eventQueue = new EventQueue();
  /** By slot: its member, or one that is not seated if it has none. */
  readonly nodes: SimNode[];
  /** Every member that there ever was. */
  readonly #members = new Map<Member, SimNode>();
  readonly #create: (member: Member) => SimNode;
  readonly origin: SimOrigin;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #armed: ((node: SimNode, view: ReplicaView) => void) | undefined;
  /** Falsifies the members' views on their way to the conductor. */
  readonly conductorFaults: ConductorFaults;
  /** Called at the moments that faults wait for; null if no fault waits. */
  reached: Reached | null = null;
  readonly #moments = new Moments((...at) => this.reached?.(...at));
  readonly #reported: ((node: SimNode, event: ReplicaEvent) => void) | undefined;
  readonly #watch: Watch;
  readonly #conductor: Conductor | null;
  readonly #campaigning: Campaigning | undefined;
  readonly #ties: ReadonlyMap<Slot, NodeLinks>;
  readonly #seen = new Map<Slot, Seen>();
  readonly #conduct = (conductor: Conductor): void => {
    for (const order of conductor.tick(this.eventQueue.nowMs)) {
      this.tiesOf(this.nodeOf(order.to)).orders.send(order, this.eventQueue.nowUs);
    }
    this.#conductLater(conductor);
  };

  constructor(options: WorldOptions) {
    const {
      plan,
      conditions,
      hasher,
      onEvent,
      armed,
      reported,
      fates = [],
      observers = {},
    } = options;
    this.#onEvent = onEvent;
    this.#armed = armed;
    this.#reported = reported;
    const { eventQueue } = this;
    const members = foundersOf(plan.replicas);
    const outputs = this.#outputs();
    this.conductorFaults = new ConductorFaults(members);
    const prng = createPrng(plan.seed, observers.onDraw);
    const termOf = (index: number): number => this.#watch.termOf(index);
    const common = { eventQueue, members, plan, conditions, hasher, outputs, termOf };
    this.#create = (member) => {
      const slot = slotOf(member);
      const node = new SimNode({
        ...common,
        slot,
        member,
        prng: prng.fork(members.includes(member) ? slot : member),
      });
      node.isSeated = members.includes(member);
      this.#members.set(member, node);
      this.#seen.set(slot, neverSeen());
      return node;
    };
    this.nodes = foundersOf(options.slots ?? plan.slots ?? plan.replicas).map(this.#create);
    this.origin = new SimOrigin(eventQueue, plan, hasher, {
      send: ({ to, frame }) => this.#frame(this.nodeOf(to), frame),
      firstDelivery: () => onEvent({ kind: 'firstDelivery', atMs: eventQueue.nowMs }),
      handedOut: () => onEvent({ kind: 'handedOut', atMs: eventQueue.nowMs }),
    });
    const run = watchedRun(plan, hasher, {
      nodeOf: (member) => this.nodeOf(member),
      linkFaults: (from, to) => this.tiesOf(this.nodeOf(from)).peers.get(to)?.faults ?? null,
    });
    this.#watch = new Watch(run, (violation) =>
      onEvent({ kind: 'violation', ...violation, seq: null, atMs: eventQueue.nowMs }),
    );
    const conducts = plan.election !== 'timers' && run.hasRaft;
    this.#conductor = conducts ? new Conductor({ members, ...CONDUCTOR_TIMES }) : null;
    this.#ties = connectAll({
      eventQueue,
      conditions,
      fates,
      observers,
      draws: prng.fork('links'),
      nodes: this.nodes,
      toOrigin: (from, command) => this.origin.command(from, command),
      toConductor: (view) => {
        const { nowMs } = eventQueue;
        this.#conductor?.view(this.conductorFaults.told(view, nowMs), nowMs);
      },
      order: (node, order) => this.#order(node, order),
    });

    this.#begin(prng.fork('start'));
    const { campaigns } = plan;
    this.#campaigning = campaigns && new Campaigning(eventQueue, prng.fork('campaigns'), campaigns);
    this.#campaigning?.begins(this.nodes[0]!);
  }

  get nowMs(): number {
    return this.eventQueue.nowMs;
  }

  node(slot: Slot): SimNode {
    return this.nodes.find((node) => node.slot === slot)!;
  }

  nodeOf(member: Member): SimNode {
    return this.#members.get(member)!;
  }

  /** The living member that serves. If there are two, the one with the later term. */
  leader(): SimNode | null {
    let best: SimNode | null = null;
    for (const node of this.nodes) {
      if (!node.isSeated || node.replica?.serving !== true) continue;
      if (best === null || node.replica.log.term > best.replica!.log.term) best = node;
    }
    return best;
  }

  run(forMs: number): void {
    this.eventQueue.runUntil(this.eventQueue.nowUs + Math.round(forMs * 1_000));
  }

  /** The member has ended. The conductor ignores it until it restarts. */
  ended(node: SimNode): void {
    this.#conductor?.exited(node.member);
  }

  /** Starts a new member. A removed one that still runs in its slot ends. */
  seat(member: Member): void {
    const old = this.node(slotOf(member));
    if (old.isAlive) old.crash();
    const node = this.#create(member);
    node.isSeated = true;
    this.nodes[positionOf(node.slot)] = node;
    for (const ties of this.#ties.values()) relink(ties, old.member, member);
    this.restart(node);
  }

  /** The cluster committed this membership. */
  changed(membership: Membership): void {
    this.#conductor?.follow(membership);
  }

  restart(node: SimNode): void {
    if (node.isAlive || !node.isSeated) return;
    this.#watch.started(node);
    this.#conductor?.returned(node.member);
    this.#campaigning?.restarts(node);
    const seen = this.#seen.get(node.slot)!;
    // Recovered messages are reported at the first turn, once the run knows of the return.
    seen.last = Infinity;
    node.start();
    seen.last = 0;
  }

  /** One direction between two positions. The origin's position is the number of slots. */
  link({ from, to }: DirectedLink): Touched | undefined {
    const origin = this.nodes.length;
    if (from === origin) return this.tiesOf(this.nodes[to]!).fromOrigin;
    const ties = this.tiesOf(this.nodes[from]!);
    return to === origin ? ties.toOrigin : ties.peers.get(this.nodes[to]!.member);
  }

  /** Cuts or mends one direction between two members. */
  cut(from: SimNode, to: SimNode, cut: boolean): void {
    const link = this.tiesOf(from).peers.get(to.member);
    if (link !== undefined) link.cut = cut;
  }

  /** Cuts or mends both directions between a member and the origin. */
  cutOrigin(node: SimNode, cut: boolean): void {
    const { toOrigin, fromOrigin } = this.tiesOf(node);
    toOrigin.cut = cut;
    fromOrigin.cut = cut;
  }

  /** Gives every link these conditions, mends all cuts and ends the faults of views and frames. */
  mend(conditions: Conditions): void {
    for (const ties of this.#ties.values()) resetLinks(ties, conditions);
    this.conductorFaults.clear();
    this.origin.frames.clear();
  }

  /** The links of a member, for faults that hit single links. */
  tiesOf({ slot }: SimNode): NodeLinks {
    return this.#ties.get(slot)!;
  }

  // Wiring.

  #outputs(): NodeOutputs {
    return {
      sent: (node, message, atUs) => {
        this.#watch.of(node).sent(message);
        this.tiesOf(node).peers.get(message.to)?.send(message, atUs);
        this.#campaigning?.sent(node, message);
        if (this.reached !== null) this.#moments.sent(node, message);
      },
      received: (node, message, replica) => this.#watch.of(node).on.received?.(message, replica),
      reads: (node, message, replica) => this.#watch.of(node).reads(message, replica),
      takesIn: (node, frame) => this.#watch.of(node).takesIn(frame),
      ordered: (node, order, replica) => this.#watch.of(node).ordered(order, replica),
      commanded: (node, command, atUs) => {
        this.#watch.of(node).on.commanded?.(command);
        this.tiesOf(node).toOrigin.send(command, atUs);
      },
      journalViolated: (node, text) => this.#watch.of(node).on.journalViolated?.(text),
      written: (node, write) => this.#watch.of(node).written(write),
      reported: (node, event, atUs) => {
        this.#watch.of(node).reported(event);
        this.#report(node, event, atUs);
        this.#reported?.(node, event);
        if (this.reached !== null) this.#moments.event(node, event);
      },
      armed: (node, view) => {
        this.#armed?.(node, view);
        if (this.reached !== null) this.#moments.between(node);
        const { replica } = node;
        if (replica !== null) this.#watch.of(node).on.advances?.(replica);
      },
      started: (node, replica) => this.#watch.of(node).on.started?.(replica),
      worked: (node, replica, more) => this.#watch.of(node).on.worked?.(replica, more),
      turned: (node, replica) => {
        this.#watch.of(node).turned(replica);
        this.#campaigning?.turned(node);
        this.#view(node, replica);
        if (this.reached !== null) this.#moments.turned(node, replica);
      },
    };
  }

  /** A late frame leaves on its own, so that the frames after it do not wait for it. */
  #frame(node: SimNode, frame: OriginFrame): void {
    const { eventQueue } = this;
    this.#watch.of(node).on.served?.(frame);
    const { frame: said, lateByUs } = this.origin.frames.leaving(frame);
    const send = (): void => this.tiesOf(node).fromOrigin.send(said, eventQueue.nowUs);
    if (lateByUs === 0) send();
    else eventQueue.after(lateByUs, send);
  }

  /** Members start at different moments of a tick. */
  #begin(prng: Prng): void {
    for (const node of this.nodes) {
      this.eventQueue.after(prng.below(node.slot, 10_000), () => this.restart(node));
    }
    if (this.#conductor !== null) this.#conductLater(this.#conductor);
  }

  #conductLater(conductor: Conductor): void {
    this.eventQueue.at(this.eventQueue.nowUs + CONDUCT_EVERY_MS * 1_000, this.#conduct, conductor);
  }

  #order(node: SimNode, order: ConductorOrder): void {
    if (order.to !== node.member) return;
    if (order.type === 'campaign') {
      const { term, deadLeader } = order;
      node.order({ type: 'campaign', term, deadLeader });
      return;
    }
    this.#seen.get(node.slot)!.watchUntilUs = this.eventQueue.nowUs + WATCH_US;
    node.order({ type: 'probe' });
  }

  /** If the member was held up, its event is reported when the member resumes. */
  #report(node: SimNode, event: ReplicaEvent, atUs: number): void {
    const { slot } = node;
    const { nowUs, nowMs } = this.eventQueue;
    if (atUs <= nowUs) this.#onEvent({ kind: 'replica', slot, atMs: nowMs, event });
    else this.eventQueue.at(atUs, () => this.#report(node, event, atUs));
  }

  /** Reports progress at once. Sends the view when it changes and every 50 ms. */
  #view(node: SimNode, replica: Replica): void {
    const { nowUs, nowMs } = this.eventQueue;
    const { slot } = node;
    const seen = this.#seen.get(slot)!;
    const last = replica.store.lastSeq;
    if (last > seen.last) {
      seen.last = last;
      this.#onEvent({ kind: 'progress', slot, atMs: nowMs, last, messages: replica.stored });
    }
    const isDue = nowUs < seen.watchUntilUs || nowUs - seen.viewedUs >= VIEW_EVERY_US;
    if (this.#conductor === null || !(changes(seen, replica) || isDue)) return;
    seen.viewedUs = nowUs;
    this.tiesOf(node).views.send(viewOf(replica.log), nowUs);
  }
}

function neverSeen(): Seen {
  return {
    role: null,
    term: 0,
    leader: null,
    serves: false,
    viewedUs: 0,
    watchUntilUs: 0,
    last: 0,
  };
}

/** Records the state of the replica. Returns false if it has not changed. */
function changes(seen: Seen, { log, serving }: Replica): boolean {
  const { role, term, leader } = log;
  const same = role === seen.role && term === seen.term && leader === seen.leader;
  if (same && serving === seen.serves) return false;
  seen.role = role;
  seen.term = term;
  seen.leader = leader;
  seen.serves = serving;
  return true;
}
