/**
 * What the mirror was seen to hold, kept outside the servers. The origin's final content cannot
 * show it: a message stays required when the origin removes it after it was mirrored.
 */
import { IntervalSet } from '../../core/stream/intervals.js';
import type { StreamState } from '../../core/stream/types.js';

type Seen = Pick<StreamState, 'last' | 'messages'>;

export class MirrorRecord {
  /** Messages that the origin removed after a replica had stored them. */
  readonly required = new IntervalSet();
  /** Messages that the origin removed before any replica was seen to store them. */
  readonly #inFlight = new IntervalSet();
  /** For each such removal, the furthest state seen until the mirror had passed it. */
  readonly #counts: { readonly upTo: number; seen: Seen }[] = [];
  #furthest: Seen = { last: 0, messages: 0 };

  /** The number of messages in the furthest state that any replica reported. */
  get messages(): number {
    return this.#furthest.messages;
  }

  saw(state: Seen): void {
    if (state.last <= this.#furthest.last) return;
    this.#furthest = state;
    for (const count of this.#counts) if (count.seen.last < count.upTo) count.seen = state;
  }

  /** Called just before the origin is asked to remove these messages. */
  removing(messages: IntervalSet): void {
    const mirrored = messages.within(1, this.#furthest.last);
    for (const { first, last } of mirrored.without(this.#inFlight)) this.required.add(first, last);
    const ahead = messages.without(mirrored);
    for (const { first, last } of ahead) this.#inFlight.add(first, last);
    if (ahead.count > 0) this.#counts.push({ upTo: ahead.last, seen: this.#furthest });
  }

  /**
   * Of messages that were removed in flight, only the number that the mirror stored is known.
   * Returns a state that was seen and that this copy falls short of; null: there is none.
   */
  shortfall(held: IntervalSet, last: number): Seen | null {
    const isShort = (seen: Seen): boolean =>
      seen.last <= last && held.countWithin(1, seen.last) < seen.messages;
    return this.#counts.map(({ seen }) => seen).find(isShort) ?? null;
  }
}
