/**
 * Checks the invariants of elections: when members campaign, which votes they grant and which
 * orders they obey. watch.ts calls it, and checks the invariants of the log itself. A message may
 * wait after it arrived, so it is judged by the member's state at the moment of reading.
 */
import type { Slot } from '../../base/member.js';
import type { Message, RaftEvent, VoteReply } from '../../raft/types.js';
import type { Replica } from '../../replica/replica.js';
import type { Input } from '../../replica/types.js';
import { LeaseKept } from './lease-kept.js';
import { NewerLogVoted } from './newer-log-voted.js';
import { OrdersObeyed } from './orders-obeyed.js';
import { TimeoutKept } from './timeout-kept.js';
import type { Finding } from './types.js';
import type { Watched } from './watch.js';

type Say = (property: string, slot: Slot | null, text: Finding) => void;
type RoleEvent = Extract<RaftEvent, { readonly kind: 'role' }>;

export class ElectionWatch {
  readonly #say: Say;
  readonly #leaseTicks: number;
  readonly #checkQuorum: boolean;
  readonly #newerLogVoted: NewerLogVoted;
  readonly #timeoutKept: TimeoutKept;
  readonly #leaseKept = new LeaseKept();
  readonly #ordersObeyed = new OrdersObeyed();
  /** When each slot last read a message of its leader, in all ticks of its present life. */
  readonly #heardAt = new Map<Slot, number>();

  constructor(options: {
    /** The longest election time-out. Infinite for members that have none. */
    readonly timeoutTicks: number;
    /**
     * The shortest election time-out. For this long after hearing a leader, a member takes it for
     * alive.
     */
    readonly leaseTicks: number;
    readonly checkQuorum: boolean;
    readonly newerLogVoted: NewerLogVoted;
    readonly say: Say;
  }) {
    this.#say = options.say;
    this.#leaseTicks = options.leaseTicks;
    this.#checkQuorum = options.checkQuorum;
    this.#newerLogVoted = options.newerLogVoted;
    this.#timeoutKept = new TimeoutKept(options.leaseTicks, options.timeoutTicks);
  }

  started(slot: Slot): void {
    this.#timeoutKept.started(slot);
    this.#leaseKept.started(slot);
    this.#ordersObeyed.over(slot);
    this.#heardAt.delete(slot);
  }

  role({ slot, ticks, quietTicks }: Watched, { role, cause }: RoleEvent): void {
    if (cause === 'electionTimeout') {
      this.#say(TimeoutKept.property, slot, this.#timeoutKept.campaigns(slot, ticks));
    } else if (cause === 'ordered') {
      this.#say(OrdersObeyed.property, slot, this.#ordersObeyed.campaigns(slot));
    }
    this.#timeoutKept.role(slot, role === 'leader', cause, quietTicks);
  }

  /** A message reached a member. The member reads it before its time-out may expire. */
  received({ slot, quietTicks }: Watched, message: Message, { log }: Replica): void {
    const isVotedFor =
      message.type === 'vote' && message.term === log.term && message.from === log.vote;
    if (isVotedFor || isOfLeader(message, log.term)) this.#timeoutKept.begins(slot, quietTicks);
    else if (message.type === 'vote' && !message.pre && message.term > log.term) {
      this.#timeoutKept.asked(slot, message.term, quietTicks);
    }
  }

  /** A member reads a message. */
  reads(node: Watched, message: Message, { log }: Replica): void {
    const { slot, ticks } = node;
    if (message.type === 'vote') {
      const { lastIndex, lastTerm } = log.status();
      this.#newerLogVoted.read(slot, message, { index: lastIndex, term: lastTerm });
      const hears = log.role === 'leader' ? node.member : this.#hears(node, log.leader);
      this.#leaseKept.asked(slot, message, this.#checkQuorum ? hears : null);
    } else if (log.role !== 'leader' && isOfLeader(message, log.term)) {
      this.#heardAt.set(slot, ticks);
      this.#timeoutKept.waitsFrom(slot, ticks);
    }
  }

  ordered(node: Watched, order: Input, { log }: Replica): void {
    if (order.type !== 'campaign') return;
    const { role, term, leader } = log;
    const standing = { term, leads: role === 'leader', hears: this.#hears(node, leader) };
    this.#ordersObeyed.ordered(node.slot, order, standing);
  }

  /** A vote for another member is handed to the disk. */
  voted({ slot, ticks, quietTicks }: Watched): void {
    this.#timeoutKept.begins(slot, quietTicks);
    this.#timeoutKept.waitsFrom(slot, ticks);
  }

  /** A vote or a pre-vote is granted. */
  granted(slot: Slot, reply: VoteReply): void {
    this.#say(LeaseKept.property, slot, this.#leaseKept.granted(slot, reply));
    this.#say(NewerLogVoted.property, slot, this.#newerLogVoted.granted(slot, reply));
  }

  /** A turn is over. */
  turned({ slot, quietTicks }: Watched, term: number): void {
    this.#say(TimeoutKept.property, slot, this.#timeoutKept.stands(slot, quietTicks, term));
    this.#ordersObeyed.over(slot);
  }

  /** The member's leader, or null if not heard within the shortest election time-out. */
  #hears({ slot, ticks }: Watched, leader: string | null): string | null {
    const since = this.#heardAt.get(slot);
    return since !== undefined && ticks - since < this.#leaseTicks ? leader : null;
  }
}

/** Whether a member in term `own` takes the message for its leader's, unless it leads itself. */
function isOfLeader({ type, term }: Message, own: number): boolean {
  return (type === 'append' || type === 'install' || type === 'heartbeat') && term >= own;
}
