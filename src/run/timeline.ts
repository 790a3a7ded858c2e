/**
 * The run for a human reader: who led when, and when something was refused, rolled back, retried or
 * ended. Memory is bounded: the first moments are kept in words, the others only counted.
 */
import type { Slot } from '../base/member.js';
import type { ReplicaEvent } from '../core/replica/types.js';

const MOMENTS_MAX = 200;

/** One slot's time as leader; `toMs` is null if it led to the end. */
export interface LeaderSpan {
  readonly slot: Slot;
  readonly term: number;
  readonly fromMs: number;
  readonly toMs: number | null;
}

export interface Moment {
  readonly atMs: number;
  readonly who: string;
  readonly text: string;
}

export interface RunTimeline {
  readonly leaders: readonly LeaderSpan[];
  /** In order of time. */
  readonly moments: readonly Moment[];
  /** How many more moments there were. */
  readonly omitted: number;
}

export class Timeline {
  readonly #ended: LeaderSpan[] = [];
  readonly #leading = new Map<Slot, LeaderSpan>();
  readonly #moments: Moment[] = [];
  #omitted = 0;

  /** Times are milliseconds of one clock. One slot may be reported completely before the next. */
  add(slot: Slot, atMs: number, event: ReplicaEvent): void {
    if (event.kind === 'role') this.#role(slot, atMs, event);
    const text = momentText(event);
    if (text !== null) this.note(atMs, slot, text);
  }

  /** A member ended, and its leadership with it. */
  exit(slot: Slot, atMs: number, reason: string): void {
    this.#endLeading(slot, atMs);
    this.note(atMs, slot, `ended: ${reason}`);
  }

  note(atMs: number, who: string, text: string): void {
    if (this.#moments.length < MOMENTS_MAX) this.#moments.push({ atMs, who, text });
    else this.#omitted++;
  }

  /** @param zeroMs  the time that becomes 0 in the report */
  report(zeroMs: number): RunTimeline {
    const leaders = [...this.#ended, ...this.#leading.values()].map((span) => ({
      ...span,
      fromMs: span.fromMs - zeroMs,
      toMs: span.toMs === null ? null : span.toMs - zeroMs,
    }));
    const moments = this.#moments.map((moment) => ({ ...moment, atMs: moment.atMs - zeroMs }));
    return {
      leaders: leaders.sort((one, other) => one.term - other.term),
      moments: moments.sort((one, other) => one.atMs - other.atMs),
      omitted: this.#omitted,
    };
  }

  #role(slot: Slot, atMs: number, event: Extract<ReplicaEvent, { kind: 'role' }>): void {
    this.#endLeading(slot, atMs);
    if (event.role !== 'leader') return;
    this.#leading.set(slot, { slot, term: event.term, fromMs: atMs, toMs: null });
  }

  #endLeading(slot: Slot, atMs: number): void {
    const span = this.#leading.get(slot);
    if (span === undefined) return;
    this.#leading.delete(slot);
    this.#ended.push({ ...span, toMs: atMs });
  }
}

function momentText(event: ReplicaEvent): string | null {
  switch (event.kind) {
    case 'propose': {
      if (event.refused === null) return null;
      return `refused ${event.what} ${event.first} to ${event.last}: ${event.refused.code}`;
    }
    case 'rollback':
      return `rolled back from ${event.from.seq} to ${event.to.seq}: ${event.cause}`;
    case 'retry':
      if (event.inTicks === null || event.cause === 'leading') return null;
      return `retry ${event.attempt} in ${event.inTicks} ticks: ${event.cause}`;
    case 'condition':
      return event.condition === 'running' ? null : `${event.condition}: ${event.reason}`;
    case 'catchUp':
      return `receives the leader's snapshot after sequence ${event.after}`;
    case 'transfer':
      return `transfer to ${event.to} ${event.state}`;
    default:
      return null;
  }
}
