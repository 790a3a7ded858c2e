/**
 * Campaigns of a nats-server that our members would not begin (raft.go): of the preferred leader of
 * a new stream, of a successor that a leader named, of a member that refused its vote because its
 * own log is newer, and of a follower that was held up for longer than its time-out. That server
 * finds both the time-out and messages of its leader, and takes either first.
 */
import type { Slot } from '../../base/member.js';
import type { Prng } from '../../base/prng.js';
import type { Message } from '../../core/raft/types.js';
import type { EventQueue } from './event-queue.js';
import type { EarlyCampaigns, SimNode } from './node.js';

export class Campaigning {
  readonly #eventQueue: EventQueue;
  readonly #prng: Prng;
  readonly #after: EarlyCampaigns;
  /** The latest term in which each member refused its vote. */
  readonly #refused = new Map<Slot, number>();

  /** When the latest turn of each member ended, and whether it led then. */
  readonly #turned = new Map<Slot, { readonly atUs: number; readonly led: boolean }>();

  constructor(eventQueue: EventQueue, prng: Prng, after: EarlyCampaigns) {
    this.#eventQueue = eventQueue;
    this.#prng = prng;
    this.#after = after;
  }

  begins(preferred: SimNode): void {
    this.#campaignAfter(this.#after.first, preferred, 0);
  }

  /** A member that was down was not held up. */
  restarts({ slot }: SimNode): void {
    this.#turned.delete(slot);
  }

  turned(node: SimNode): void {
    if (node.replica === null) return;
    const { term, role, leader: deadLeader } = node.replica.log;
    const { nowUs: atUs } = this.#eventQueue;
    const before = this.#turned.get(node.slot);
    this.#turned.set(node.slot, { atUs, led: role === 'leader' });
    if (before === undefined || before.led) return;
    const pausedMs = (atUs - before.atUs) / 1_000;
    const [least, most] = this.#after.election;
    if (pausedMs < least || pausedMs < this.#prng.between('held up', least, most)) return;
    if (this.#prng.chance('time-out first', 1, 2)) {
      node.order({ type: 'campaign', term, deadLeader });
    }
  }

  /** Later refusals of the same term do not put the campaign off. */
  sent(node: SimNode, message: Message): void {
    if (message.type !== 'voteReply' || message.granted || node.replica === null) return;
    const { term, vote, role } = node.replica.log;
    const isNewer = vote === null && role === 'follower' && message.term === term;
    if (!isNewer || this.#refused.get(node.slot) === term) return;
    this.#refused.set(node.slot, term);
    const [from, to] = this.#after.refused;
    this.#campaignAfter(this.#prng.between('refused', from, to), node, term);
  }

  /** A member that heard a leader by then, or met a later term, does not obey the order. */
  #campaignAfter(ms: number, node: SimNode, term: number): void {
    const order = { type: 'campaign', term, deadLeader: null } as const;
    this.#eventQueue.after(ms * 1_000, () => node.order(order));
  }
}
