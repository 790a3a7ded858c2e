/**
 * One member of a simulation: its disk and, while it lives, a host with its own queues and
 * clock. Turns run one at a time, when input waits or a tick is due. The input of a frozen member
 * waits. A fault may fire in the middle of a turn: the member dies there, or is held up and
 * resumes later.
 */
import type { Conditions } from '../../scenario/sim-block.js';
import type { ErrorData } from '../../base/errors.js';
import type { Prng } from '../../base/prng.js';
import { TICK_MS } from '../../base/limits.js';
import type { Hasher } from '../../base/hasher.js';
import type { Member, Slot } from '../../base/member.js';
import type { MirrorGate, OriginCommand, OriginFrame } from '../../core/mirror/types.js';
import type { Message, Persist } from '../../core/raft/types.js';
import { ReplicaHost } from '../../core/replica/host.js';
import type { Replica } from '../../core/replica/replica.js';
import type { HostIo, Input, ReplicaEvent, ReplicaView } from '../../core/replica/types.js';
import type { MadeOriginPlan, Plan } from '../../scenario/types.js';
import type { LoadShape, Tuning } from '../../scenario/sim-block.js';
import type { EventQueue } from './event-queue.js';
import { SimDisk } from './disk.js';
import { SimMemory } from './memory.js';
import { Queues, type Reader } from './queues.js';
import { ReplicaThrew } from './exceptions.js';
import type { Watched } from './invariants/invariant.js';

/** Milliseconds until the campaigns of early-campaigns.ts. */
export interface EarlyCampaigns {
  readonly first: number;
  readonly transfer: number;
  readonly refused: readonly [least: number, most: number];
  /** The time-out of a follower. */
  readonly election: readonly [least: number, most: number];
}

/** The part of a plan that a simulated world needs. */
export interface WorldPlan extends Pick<
  Plan,
  'seed' | 'replicas' | 'slots' | 'log' | 'election' | 'skip' | 'timeScale'
> {
  readonly origin: MadeOriginPlan;
  /** Default: the values of base/limits.ts, with pre-vote and check-quorum. */
  readonly tuning?: Tuning;
  /** Default: all messages exist from the start, leave at the origin's rate and have one size. */
  readonly load?: LoadShape;
  /** Default: none, and a successor campaigns at once. */
  readonly campaigns?: EarlyCampaigns;
  /** The owner of the gate between two requests of the mirror; default: the member. */
  readonly gateOf?: MirrorGate;
  /** The origin's last message is changed on its way: a known fault, to test the tests. */
  readonly planted?: boolean | undefined;
}

/** Receives everything that a member does. `atUs` is the time of the action, never in the past. */
export interface NodeOutputs extends Reader<SimNode> {
  sent(node: SimNode, message: Message, atUs: number): void;
  received(node: SimNode, message: Message, replica: Replica): void;
  commanded(node: SimNode, command: OriginCommand, atUs: number): void;
  written(node: SimNode, write: Persist): void;
  journalViolated(node: SimNode, text: string): void;
  reported(node: SimNode, event: ReplicaEvent, atUs: number): void;
  /** Called before and between the proposals of a turn. Faults armed for a state fire here. */
  armed(node: SimNode, view: ReplicaView): void;
  started(node: SimNode, replica: Replica): void;
  worked(node: SimNode, replica: Replica, isWorkLeft: boolean): void;
  turned(node: SimNode, replica: Replica): void;
}

export interface NodeOptions {
  readonly eventQueue: EventQueue;
  readonly slot: Slot;
  readonly member: Member;
  readonly members: readonly Member[];
  readonly plan: WorldPlan;
  readonly conditions: Conditions;
  readonly hasher: Hasher;
  /** Draws for this slot only. */
  readonly prng: Prng;
  readonly outputs: NodeOutputs;
  /** The term of an entry that any member applied. */
  readonly termOf: (index: number) => number;
}

/** Passes an input to a member: at its next turn, or in the middle of the current one. */
export type Give = (node: SimNode, input: Input) => void;

/** Per 1,000. The clock never runs slower, no matter how many faults slow it down. */
const CLOCK_RATE_MIN = 50;

/** Unwinds the turn in which a member dies. */
class Died extends Error {}

export class SimNode implements Watched {
  readonly slot: Slot;
  readonly member: Member;
  readonly disk: SimDisk;
  /** Everything that the member receives is copied into this memory. */
  readonly memory: SimMemory;
  /** False: the member has not joined yet, or was removed or replaced. */
  isSeated = false;
  /** Extra time that each turn takes. */
  slowUs = 0;
  readMs = 0;
  readonly #options: NodeOptions;
  readonly #eventQueue: EventQueue;
  readonly #prng: Prng;
  readonly #inbox: Queues<SimNode>;
  /** Speed of the member's clock, per 1,000. `#hurriedBy` is what faults add to it. */
  readonly #clockRate: number;
  #hurriedBy = 0;
  /** The clock's reading when its speed last changed, and when that was. */
  #clockSetMs = 0;
  #clockSetUs = 0;
  /** Number of the current chain of ticks. A change of speed starts a new chain. */
  #ticking = 0;
  #host: ReplicaHost | null = null;
  #life = 0;
  #inTurn = false;
  /** The turn is running code of the world: an error thrown now is not the replica's. */
  #isOutside = false;
  /** How far this turn is ahead of the world's time, because a fault held it up. */
  #aheadUs = 0;
  #heldUp = false;
  #busyUntilUs = 0;
  #turnAtUs: number | null = null;
  /** Does nothing if the turn was postponed, or was meant for an earlier life. */
  readonly #turnOf = (life: number): void => {
    if (life === this.#life && this.#turnAtUs === this.#eventQueue.nowUs) this.#turn();
  };

  constructor(options: NodeOptions) {
    this.#options = options;
    this.#eventQueue = options.eventQueue;
    this.slot = options.slot;
    this.member = options.member;
    this.memory = new SimMemory(options.plan.load?.adjacent);
    this.#prng = options.prng;
    this.#inbox = new Queues<SimNode>(this, options.outputs);
    const { eventQueue, conditions, hasher, termOf } = options;
    const { driftPerMille } = conditions;
    this.#clockRate = 1_000 + this.#prng.between('drift', -driftPerMille, driftPerMille);
    this.disk = new SimDisk(eventQueue, conditions, {
      prng: this.#prng.fork('disk'),
      hasher,
      termOf,
      settings: options.plan.tuning?.journal,
      violated: (text) => options.outputs.journalViolated(this, text),
    });
  }

  get life(): number {
    return this.#life;
  }

  get clockMs(): number {
    return this.#clockSetMs + ((this.#localUs - this.#clockSetUs) * this.#speed) / 1_000_000;
  }

  get ticks(): number {
    return this.#host?.replica.ticks ?? 0;
  }

  get quietTicks(): number {
    return this.#host?.replica.quietTicks ?? 0;
  }

  get peersWait(): boolean {
    return this.#inbox.peersWait();
  }

  /** Null while the member is dead. */
  get replica(): Replica | null {
    return this.#host?.replica ?? null;
  }

  get isAlive(): boolean {
    return this.#host !== null;
  }

  get isFrozen(): boolean {
    return this.#busyUntilUs - this.#eventQueue.nowUs > this.#turnUs;
  }

  /** Starts from what the disk holds. */
  start(): void {
    const { member, members, plan, hasher } = this.#options;
    const { preVote = true, checkQuorum = true, beatsCommits, limits = {} } = plan.tuning ?? {};
    const life = ++this.#life;
    this.#busyUntilUs = this.#eventQueue.nowUs;
    this.#turnAtUs = null;
    this.#host = this.#blameReplica(
      () =>
        new ReplicaHost(
          {
            member,
            members,
            prng: life === 1 ? this.#prng : this.#prng.fork(`life ${life}`),
            hasher,
            skip: plan.skip,
            timeScale: plan.timeScale,
            gateOf: plan.gateOf,
            timers: plan.election !== 'conductor',
            preVote,
            checkQuorum,
            beatsCommits,
            limits: { ...limits, ...plan.log },
            grows: plan.slots !== undefined,
            allocate: (size) => new Uint8Array(size),
          },
          this.#io(),
        ),
    );
    this.#options.outputs.started(this, this.#host.replica);
    this.#options.outputs.turned(this, this.#host.replica);
    this.#tickLater(life);
    this.wake();
  }

  /** Reports the replica's current state, as at the end of a turn. */
  settle(): void {
    if (this.#host !== null) this.#options.outputs.turned(this, this.#host.replica);
  }

  /** Kills the member at once. Inside its turn, this throws to unwind the turn. */
  crash(): void {
    this.#host = null;
    this.#inbox.clear();
    this.disk.crash();
    if (this.#inTurn) throw new Died();
  }

  /** Stops the member for this long. Inside a turn, the rest of the turn happens afterwards. */
  freeze(forUs: number): void {
    this.#heldUp = this.#inTurn;
    if (this.#inTurn) this.#aheadUs += forUs;
    else this.#busyUntilUs = Math.max(this.#busyUntilUs, this.#eventQueue.nowUs + forUs);
  }

  /** How much faster faults make the clock, per 1,000. */
  get hurriedBy(): number {
    return this.#hurriedBy;
  }

  /** Speeds up the clock by this much, per 1,000. A negative value slows it down. */
  hurry(byPerMille: number): void {
    if (byPerMille === 0) return;
    this.#clockSetMs = this.clockMs;
    this.#clockSetUs = this.#localUs;
    this.#hurriedBy += byPerMille;
    if (this.#host !== null) this.#tickLater(this.#life);
  }

  thaw(): void {
    this.#busyUntilUs = Math.min(this.#busyUntilUs, this.#eventQueue.nowUs);
    this.#turnAtUs = null;
    this.wake();
  }

  receive(message: Message): void {
    const { campaigns } = this.#options.plan;
    if (message.type !== 'timeoutNow' || campaigns === undefined) return this.#take(message);
    this.#eventQueue.after(campaigns.transfer * 1_000, () => this.#take(message));
  }

  #take(message: Message): void {
    if (this.#host === null || message.to !== this.member) return;
    this.#options.outputs.received(this, message, this.#host.replica);
    this.#inbox.peers.push(message);
    this.wake();
  }

  receiveFrame(frame: OriginFrame): void {
    if (this.#host === null) return;
    this.#inbox.frames.push(frame);
    this.wake();
  }

  order(order: Input): void {
    if (this.#host === null) return;
    this.#inbox.orders.push(order);
    this.wake();
  }

  /** Passes on the input of a fault that fires inside a turn of this member. */
  input(input: Input): void {
    if (this.#host === null) return;
    this.#options.outputs.ordered(this, input, this.#host.replica);
    this.#host.input(input);
  }

  /** Schedules a turn for as soon as the member is free. */
  wake(): void {
    if (this.#host === null || this.#inTurn) return;
    const atUs = Math.max(this.#eventQueue.nowUs, this.#busyUntilUs);
    if (this.#turnAtUs !== null && this.#turnAtUs <= atUs) return;
    this.#turnAtUs = atUs;
    this.#eventQueue.at(atUs, this.#turnOf, this.#life);
  }

  get #speed(): number {
    return Math.max(CLOCK_RATE_MIN, this.#clockRate + this.#hurriedBy);
  }

  get #turnUs(): number {
    return this.#options.conditions.turnUs + this.slowUs;
  }

  get #localUs(): number {
    return this.#eventQueue.nowUs + this.#aheadUs;
  }

  #turn(): void {
    this.#turnAtUs = null;
    const host = this.#host;
    if (host === null) return;
    if (this.#busyUntilUs > this.#eventQueue.nowUs) return this.wake();
    const more = this.#takeTurn(host);
    this.disk.flush();
    this.#busyUntilUs = this.#localUs + this.#turnUs;
    this.#aheadUs = 0;
    if (this.#host === null) return;
    if (this.#heldUp) this.#eventQueue.at(this.#busyUntilUs, () => this.settle());
    else this.settle();
    this.#heldUp = false;
    if (this.replica?.failed === null) this.#options.outputs.worked(this, host.replica, more);
    if (more || this.#inbox.orders.length > 0) this.wake();
  }

  #blameReplica<T>(act: () => T): T {
    try {
      return act();
    } catch (error) {
      throw new ReplicaThrew(this.slot, error);
    }
  }

  #takeTurn(host: ReplicaHost): boolean {
    this.#inTurn = true;
    this.#isOutside = false;
    try {
      return host.turn(this.#inbox);
    } catch (error) {
      if (error instanceof Died) return false;
      throw this.#isOutside ? error : new ReplicaThrew(this.slot, error);
    } finally {
      this.#inTurn = false;
    }
  }

  /**
   * Wakes the member one microsecond after each tick, so that rounding of its clock cannot hide the
   * tick.
   */
  #tickLater(life: number): void {
    const ticking = ++this.#ticking;
    const tickUs = Math.ceil((TICK_MS * 1_000_000) / this.#speed);
    const startUs = this.#eventQueue.nowUs + 1;
    let count = 0;
    const tick = (): void => {
      if (life !== this.#life || ticking !== this.#ticking || this.#host === null) return;
      this.wake();
      this.#eventQueue.at(startUs + ++count * tickUs, tick);
    };
    this.#eventQueue.at(startUs + ++count * tickUs, tick);
  }

  #io(): HostIo {
    const { outputs } = this.#options;
    const completed = (ticket: number, error: ErrorData | null): void => {
      this.#host!.completed(ticket, error);
      this.wake();
    };
    // No shared wrapper sets the flag: its one call site could not be inlined.
    return {
      now: () => (this.readMs = this.clockMs),
      persist: (write) => {
        this.#isOutside = true;
        outputs.written(this, write);
        this.disk.write(write, this.#localUs, completed);
        this.#isOutside = false;
      },
      send: (message) => {
        this.#isOutside = true;
        outputs.sent(this, message, this.#localUs);
        this.#isOutside = false;
      },
      origin: (command) => {
        this.#isOutside = true;
        outputs.commanded(this, command, this.#localUs);
        this.#isOutside = false;
      },
      report: (event) => {
        this.#isOutside = true;
        outputs.reported(this, event, this.#localUs);
        this.#isOutside = false;
      },
      beforeAdvance: (view) => {
        this.#isOutside = true;
        outputs.armed(this, view);
        this.#isOutside = false;
      },
      recover: () => this.disk.recover(),
    };
  }
}
