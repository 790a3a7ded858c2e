/** The clock of one host: the machine's clock, which faults can speed up or slow down. */
import { monotonicMs } from './clock.js';
import type { SharedConditions } from './conditions.js';

export class HostClock {
  readonly #conditions: SharedConditions;
  readonly #member: number;
  /** How far this clock is ahead of the machine's; negative: how far it lags. */
  #aheadMs = 0;
  #readMs = monotonicMs();

  /** @param member  position of the member that has this clock */
  constructor(conditions: SharedConditions, member: number) {
    this.#conditions = conditions;
    this.#member = member;
  }

  /** Milliseconds; never less than in the previous call. */
  now(): number {
    const nowMs = monotonicMs();
    const perMille = this.#conditions.hurriedBy(this.#member);
    if (perMille !== 0) this.#aheadMs += ((nowMs - this.#readMs) * perMille) / 1_000;
    this.#readMs = nowMs;
    return nowMs + this.#aheadMs;
  }

  /** Whole machine milliseconds until this time. A slow clock is still read at the normal rate. */
  msUntil(atMs: number): number {
    const speed = 1 + Math.max(0, this.#conditions.hurriedBy(this.#member)) / 1_000;
    return Math.max(1, Math.ceil((atMs - this.now()) / speed));
  }
}
