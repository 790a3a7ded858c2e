/**
 * Threads that were late during a run. Lateness excuses a delay by as much as it lasted: the
 * cluster had that much less time.
 */
import { coveredMs, type Span } from './spans.js';
import type { Reason } from '../types.js';

interface Late {
  readonly who: string;
  readonly atMs: number;
  readonly byMs: number;
}

/** Something that missed its limit. */
export interface Delay extends Span {
  readonly text: string;
  /** By how much the limit was exceeded. */
  readonly overMs: number;
}

export class Busy {
  readonly #late: Late[] = [];

  add(late: Late): void {
    this.#late.push(late);
  }

  /** How much of the span some thread was late. */
  lateMs(span: Span): number {
    const late = this.#late.map(({ atMs, byMs }) => ({ fromMs: atMs - byMs, toMs: atMs }));
    return coveredMs(span, late);
  }

  /**
   * Returns `stalled`, or `inconclusive` if threads were late in this interval for at least
   * `overMs`.
   */
  reason(delay: Delay): Reason {
    const { text, fromMs, toMs, overMs } = delay;
    const lateMs = this.lateMs(delay);
    if (lateMs === 0 || lateMs < overMs) return { verdict: 'stalled', text };
    const during = this.#late.filter(({ atMs, byMs }) => atMs > fromMs && atMs - byMs < toMs);
    const worst = during.reduce((most, late) => (late.byMs > most.byMs ? late : most));
    const by = `${worst.who} late by ${(worst.byMs / 1000).toFixed(1)} s`;
    return { verdict: 'inconclusive', text: `machine too busy: ${by}` };
  }
}
