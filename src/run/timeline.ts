/**
 * The run for a human reader: who led when, and when something was refused, rolled back, retried or
 * ended. Memory is bounded: the first moments are kept in words, the others only counted.
 */
import { TICK_MS } from '../base/limits.js';
import { slotOf, type Slot } from '../base/member.js';
import { counted, duration, grouped } from '../base/text.js';
import type { MirrorCause } from '../core/mirror/types.js';
import type { ReplicaEvent } from '../core/replica/types.js';
import { SkipSpans, type SkipSpan } from './skip-spans.js';

const MOMENTS_MAX = 200;

/** Why a mirror rolled back or asks for a new consumer. Events carry the keys. */
const CAUSES: Readonly<Record<MirrorCause, string>> = {
  mismatch: 'sequence mismatch',
  lostDelivery: 'a delivery was lost',
  silence: 'the consumer went silent',
  createRefused: 'the origin refused the consumer',
  createTimeout: 'the origin did not respond',
  malformedAnswer: 'malformed response',
  malformedDelivery: 'malformed delivery',
  skipRefused: 'a skip was refused',
  setupSkipRefused: "the skip to the consumer's start was refused",
  messageRefused: 'a message was refused',
  identityRefused: "the origin's identity was refused",
  transferAbandoned: 'the step-down was abandoned',
  leading: 'became the leader',
  notLeading: 'no longer the leader',
  unconfigured: 'the mirror was removed',
  blocked: 'the mirror is blocked',
  diverged: 'the mirror has diverged',
};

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
  /** Who proposed which skipped sequences; at most the first 200 spans. */
  readonly skips?: readonly SkipSpan[];
  /** The moments of sequence mismatches: the refusal, the move of the cursor and the retry. */
  readonly mismatches?: readonly Moment[];
  /** In order of time. */
  readonly moments: readonly Moment[];
  /** How many more moments there were. */
  readonly omitted: number;
}

export class Timeline {
  readonly #ended: LeaderSpan[] = [];
  readonly #leading = new Map<Slot, LeaderSpan>();
  readonly #moments: Moment[] = [];
  readonly #mismatches: Moment[] = [];
  readonly #skips = new SkipSpans();
  #omitted = 0;

  /** Times are milliseconds of one clock. One slot may be reported completely before the next. */
  add(slot: Slot, atMs: number, event: ReplicaEvent): void {
    if (event.kind === 'role') this.#role(slot, atMs, event);
    this.#skips.add(slot, event);
    const text = momentText(event);
    if (text === null) return;
    this.note(atMs, slot, text);
    if (isOfMismatch(event) && this.#mismatches.length < MOMENTS_MAX)
      this.#mismatches.push({ atMs, who: slot, text });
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
    const inOrder = (moments: readonly Moment[]): Moment[] =>
      moments
        .map((moment) => ({ ...moment, atMs: moment.atMs - zeroMs }))
        .sort((one, other) => one.atMs - other.atMs);
    return {
      leaders: leaders.sort((one, other) => one.term - other.term),
      skips: this.#skips.report(),
      mismatches: inOrder(this.#mismatches),
      moments: inOrder(this.#moments),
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

function isOfMismatch(event: ReplicaEvent): boolean {
  if (event.kind === 'propose') return event.refused?.code === 'mismatch';
  return (event.kind === 'rollback' || event.kind === 'retry') && event.cause === 'mismatch';
}

function momentText(event: ReplicaEvent): string | null {
  switch (event.kind) {
    case 'propose': {
      if (event.refused === null) return null;
      const range = `${grouped(event.first)} to ${grouped(event.last)}`;
      return `refused ${event.what} ${range}: ${event.refused.code}`;
    }
    case 'rollback':
      return `${rollbackText(event.from.seq, event.to.seq)}: ${CAUSES[event.cause]}`;
    case 'retry':
      if (event.inTicks === null || event.cause === 'leading') return null;
      return `${retryText(event.inTicks, event.attempt)}: ${CAUSES[event.cause]}`;
    case 'opening':
      return event.cause === 'unconfigured' ? `closed its consumer: ${CAUSES[event.cause]}` : null;
    case 'condition':
      return event.condition === 'running' ? null : `${event.condition}: ${event.reason}`;
    case 'catchUp':
      return `receives the leader's snapshot after sequence ${grouped(event.after)}`;
    case 'transfer':
      return `leadership transfer to ${slotOf(event.to)} ${event.state}`;
    default:
      return null;
  }
}

function rollbackText(from: number, to: number): string {
  if (from === to) return `cursor stays at ${grouped(to)}`;
  return `${from > to ? 'rolled back' : 'cursor moved'} from ${grouped(from)} to ${grouped(to)}`;
}

function retryText(inTicks: number, failures: number): string {
  const text = `new consumer in ${duration(inTicks * TICK_MS)}`;
  return failures === 0 ? text : `${text}, after ${counted(failures, 'failed attempt')}`;
}
