/**
 * Whatever a fault makes a consumer forget, it delivers in order. So when it sends a new message, it awaits an
 * acknowledgement of each earlier one that the worker has left open, and `max_ack_pending` limits their number.
 */
import { maxOf } from '../../base/collections.js';
import type { Published } from '../ledger.js';
import type { Excess } from './pending-limit.js';

/** Beyond that many, further ones prove no more. */
const SUSPECTS_MAX = 20;

/** Whether nothing can have removed an open message, or used it up, by this time. */
export type StaysRule = (message: Published, seq: number, atMs: number) => boolean;

export class OpenMessages {
  readonly #limit: number;
  readonly #stays: StaysRule;
  /** With their sequences. */
  readonly #open = new Map<Published, number>();
  /** What was open at each first delivery that seemed to exceed the limit. */
  readonly #suspects: { readonly atMs: number; readonly open: [Published, number][] }[] = [];

  /** @param limit  the highest that the consumer has at any time */
  constructor(limit: number, stays: StaysRule) {
    this.#limit = limit;
    this.#stays = stays;
  }

  /** Call it with each first delivery. */
  add(message: Published, seq: number, atMs: number): void {
    this.pass(seq, atMs);
    if (this.#suspects.length < SUSPECTS_MAX) this.#open.set(message, seq);
  }

  /** Call it with each delivery of a delete marker, which needs room too but is acknowledged at once. */
  pass(seq: number, atMs: number): void {
    if (this.#suspects.length === SUSPECTS_MAX || this.#open.size < this.#limit) return;
    for (const [each, own] of this.#open)
      if (!this.#stays(each, own, atMs)) this.#open.delete(each);
    const open = [...this.#open].filter(([, own]) => own < seq);
    if (open.length >= this.#limit) this.#suspects.push({ atMs, open });
  }

  /** The worker sends an acknowledgement. */
  close(message: Published): void {
    this.#open.delete(message);
  }

  /**
   * Null: none. The rule is asked again, because a removal may have become known since.
   *
   * @param mayBeLost  whether a fault can have taken a message from its stream by that time
   * @param mayBeFull  whether a limit can have taken any
   */
  excess(
    mayBeLost: (message: Published, atMs: number) => boolean,
    mayBeFull: (atMs: number) => boolean,
  ): Excess | null {
    const counts = this.#suspects
      .filter(({ atMs }) => !mayBeFull(atMs))
      .map(
        ({ atMs, open }) =>
          1 +
          open.filter(([each, seq]) => this.#stays(each, seq, atMs) && !mayBeLost(each, atMs))
            .length,
      );
    const pending = maxOf(counts);
    return pending > this.#limit ? { limit: this.#limit, pending } : null;
  }
}
