/**
 * Tracks how far each replica has come, and whether it has to catch up. A replica that holds less
 * than another one has to catch up. Its time starts when it falls behind or comes back, and again
 * whenever it stores something. It need not make progress while something keeps it from its work.
 */
import type { Slot } from '../../base/member.js';
import { coveredMs, type Span } from './spans.js';

/** How long a replica was behind and stored nothing. */
export interface Lag extends Span {
  readonly slot: Slot;
  /** Without the time in which the replica was kept from its work. */
  readonly ms: number;
  /** The last sequence that the replica held. */
  readonly last: number;
  /** The replica has stored nothing since. */
  readonly isOpen: boolean;
}

interface Position {
  last: number;
  /** Since when the replica has been behind; null: it is not. */
  sinceMs: number | null;
  longest: Lag | null;
}

export class ReplicaProgress {
  readonly #living = new Map<Slot, Position>();
  readonly #ended: Lag[] = [];
  readonly #heldTimes: (slot: Slot) => readonly Span[];
  #highest = 0;

  /** @param heldTimes  when a replica was kept from its work */
  constructor(slots: readonly Slot[], heldTimes: (slot: Slot) => readonly Span[]) {
    this.#heldTimes = heldTimes;
    for (const slot of slots) this.#living.set(slot, { last: 0, sinceMs: null, longest: null });
  }

  /** The highest sequence that the replica has reached since it last started. */
  lastOf(slot: Slot): number {
    return this.#living.get(slot)?.last ?? 0;
  }

  isReached(last: number): boolean {
    return [...this.#living.values()].some((position) => position.last >= last);
  }

  progress(slot: Slot, atMs: number, last: number): void {
    const position = this.#living.get(slot);
    if (position === undefined || last <= position.last) return;
    this.#settle(slot, position, atMs);
    position.last = last;
    position.sinceMs = last < this.#highest ? atMs : null;
    if (last <= this.#highest) return;
    this.#highest = last;
    for (const other of this.#living.values()) if (other.last < last) other.sinceMs ??= atMs;
  }

  ended(slot: Slot, atMs: number): void {
    const position = this.#living.get(slot);
    if (position === undefined) return;
    this.#settle(slot, position, atMs);
    if (position.longest !== null) this.#ended.push(position.longest);
    this.#living.delete(slot);
  }

  /** The replica starts again with the content of its journal. */
  returned(slot: Slot, atMs: number): void {
    const sinceMs = this.#highest > 0 ? atMs : null;
    this.#living.set(slot, { last: 0, sinceMs, longest: null });
  }

  /** The progress that running replicas still have to make. */
  open(nowMs: number): Lag[] {
    return [...this.#living].flatMap(([slot, position]) => {
      const lag = this.#lag(slot, position, nowMs);
      return lag === null ? [] : { ...lag, isOpen: true };
    });
  }

  /** The longest lag of each life of each replica, and the lags that are still open. */
  longest(nowMs: number): Lag[] {
    const settled = [...this.#living.values()].flatMap(({ longest }) => longest ?? []);
    return [...this.#ended, ...settled, ...this.open(nowMs)];
  }

  #settle(slot: Slot, position: Position, atMs: number): void {
    const mostMs = position.longest?.ms ?? 0;
    if (position.sinceMs === null || atMs - position.sinceMs <= mostMs) return;
    const lag = this.#lag(slot, position, atMs);
    if (lag !== null && lag.ms > mostMs) position.longest = lag;
  }

  #lag(slot: Slot, { last, sinceMs }: Position, toMs: number): Lag | null {
    if (sinceMs === null) return null;
    const time = { fromMs: sinceMs, toMs };
    const ms = toMs - sinceMs - coveredMs(time, this.#heldTimes(slot));
    return { slot, last, ms, isOpen: false, ...time };
  }
}
