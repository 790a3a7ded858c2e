/**
 * Finds dequeues that overtook a value, or found the queue empty while a value was in it.
 *
 * Each such dequeue sets a deadline by which earlier values must have left the queue. A value that
 * no answered dequeue can have taken by then needs an unanswered one that began in time, and each of
 * those takes one value at most. An empty dequeue can take effect at several times, with different
 * deadlines; these are tried in turn, but only where the first assignment does not work.
 */
import { isAnswered, type Call } from './operation.js';
import type { Explanation } from './report.js';

export interface QueuedValue {
  readonly text: string;
  readonly enqueue: Call;
  /** Of the dequeues that returned it, the first to begin and the first to return. */
  firstBegun?: Call;
  firstReturned?: Call;
}

export interface QueueCalls {
  readonly values: readonly QueuedValue[];
  /** Dequeues that found the queue empty. */
  readonly empty: readonly Call[];
  readonly unanswered: readonly Call[];
  readonly isOrdered: boolean;
  /** Whether a value can be returned again after a dequeue has taken it. */
  readonly redelivers: boolean;
}

/** Every value that was enqueued before `from` must have left the queue by `to`. */
interface Deadline {
  readonly from: number;
  readonly to: number;
  readonly dequeue: Call;
  /** The value that the dequeue returned; undefined: it found the queue empty. */
  readonly value?: QueuedValue;
}

/** The earliest time at which each value can have left the queue. */
type Departure = (value: QueuedValue) => number;

/** Bounds the assignments that are tried, multiplied by the size of the history. */
const WORK_MAX = 5_000_000;

export class QueueOrder {
  readonly #calls: QueueCalls;
  /** The values with an acknowledged enqueue, in the order of the acknowledgements. */
  readonly #values: readonly QueuedValue[];
  /** When the unanswered dequeues began, in order. */
  readonly #unanswered: readonly number[];
  #work = 0;

  constructor(calls: QueueCalls) {
    this.#calls = calls;
    this.#values = calls.values
      .filter(({ enqueue }) => isAnswered(enqueue))
      .sort((one, other) => one.enqueue.returned - other.enqueue.returned);
    this.#unanswered = calls.unanswered
      .map(({ invoked }) => invoked)
      .sort((one, other) => one - other);
  }

  /** One function for each wrong dequeue, which explains it; null: there were too many choices. */
  check(): (() => Explanation)[] | null {
    const deadlines = this.#deadlines();
    const [first = Infinity] = this.#unanswered;
    const earliest: Departure = (value) =>
      this.#mayBeTaken(value)
        ? Math.min(first, answeredDeparture(value))
        : answeredDeparture(value);
    const certain = new Set([
      ...this.#overdue(deadlines, earliest).map(({ deadline }) => deadline),
      ...this.#neverEmpty(deadlines, earliest),
    ]);
    if (certain.size > 0 || first === Infinity) {
      return [...certain]
        .sort((one, other) => one.to - other.to)
        .map((deadline) => () => this.#explain(deadline, earliest, ''));
    }
    const missed = this.#assign(deadlines);
    if (missed === 'undecided') return null;
    const remark = '; too few dequeues without a response had begun to explain that';
    return missed === null ? [] : [() => this.#explain(missed, answeredDeparture, remark)];
  }

  /** In the order of `from`. */
  #deadlines(): Deadline[] {
    const { empty, values, isOrdered } = this.#calls;
    const deadlines = empty.map((dequeue): Deadline => ({
      from: dequeue.invoked,
      to: dequeue.returned,
      dequeue,
    }));
    for (const value of isOrdered ? values : []) {
      const { enqueue, firstReturned: dequeue } = value;
      if (dequeue !== undefined)
        deadlines.push({ from: enqueue.invoked, to: dequeue.returned, dequeue, value });
    }
    return deadlines.sort(byFrom);
  }

  /** Assigns unanswered dequeues to values. Returns a deadline that no assignment meets, or null. */
  #assign(deadlines: readonly Deadline[]): Deadline | null | 'undecided' {
    this.#work += deadlines.length + this.#values.length;
    if (this.#work > WORK_MAX) return 'undecided';
    const taken = new Map<QueuedValue, number>();
    for (const { value, deadline } of this.#overdue(deadlines, answeredDeparture)) {
      const ms = this.#unanswered[taken.size] ?? Infinity;
      if (!this.#mayBeTaken(value) || ms > deadline.to) return deadline;
      taken.set(value, ms);
    }
    const [open] = this.#neverEmpty(
      deadlines,
      (value) => taken.get(value) ?? answeredDeparture(value),
    );
    if (open === undefined) return null;
    // The queue is emptiest just before a value arrives, or when the dequeue returns.
    const arrivals = this.#values
      .map(({ enqueue }) => enqueue.returned)
      .filter((ms) => ms >= open.from && ms < open.to);
    let latest = open;
    for (const ms of new Set([...arrivals, open.to])) {
      const fixed = deadlines.map((each) => (each === open ? { ...open, from: ms, to: ms } : each));
      const missed = this.#assign(fixed.sort(byFrom));
      if (missed === null || missed === 'undecided') return missed;
      if (missed.to > latest.to) latest = missed;
    }
    return latest;
  }

  /** The values that leave after their earliest deadline, the most urgent one first. */
  #overdue(
    deadlines: readonly Deadline[],
    departure: Departure,
  ): { value: QueuedValue; deadline: Deadline }[] {
    const overdue = [];
    let next = deadlines.length - 1;
    let deadline: Deadline | undefined;
    for (const value of this.#values.toReversed()) {
      for (; next >= 0 && deadlines[next]!.from > value.enqueue.returned; next--) {
        if (deadlines[next]!.to < (deadline?.to ?? Infinity)) deadline = deadlines[next];
      }
      if (deadline !== undefined && departure(value) > deadline.to)
        overdue.push({ value, deadline });
    }
    return overdue.sort((one, other) => one.deadline.to - other.deadline.to);
  }

  /** The empty dequeues during which there was always some value in the queue. */
  #neverEmpty(deadlines: readonly Deadline[], departure: Departure): Deadline[] {
    let next = 0;
    let emptyAt = -Infinity;
    return deadlines.filter(({ from, to, value }) => {
      if (value !== undefined) return false;
      emptyAt = Math.max(emptyAt, from);
      for (; (this.#values[next]?.enqueue.returned ?? Infinity) < emptyAt; next++) {
        emptyAt = Math.max(emptyAt, departure(this.#values[next]!));
      }
      return emptyAt > to;
    });
  }

  /** Whether a dequeue without a response may have taken it. */
  #mayBeTaken({ firstBegun }: QueuedValue): boolean {
    return firstBegun === undefined || this.#calls.redelivers;
  }

  #explain(
    { from, to, dequeue, value }: Deadline,
    departure: Departure,
    remark: string,
  ): Explanation {
    const throughout = this.#values.find(
      (each) => each.enqueue.returned < from && departure(each) > to,
    );
    const present =
      throughout === undefined
        ? this.#values.filter((each) => each.enqueue.returned < to && departure(each) > from)
        : [throughout];
    const name = throughout?.text ?? 'at any time some value';
    const text =
      value === undefined
        ? `this dequeue found nothing, but ${name} was in the queue`
        : `${value.text} overtook ${name}`;
    const calls = [
      ...present.flatMap(({ enqueue, firstBegun }) => [enqueue, firstBegun]),
      value?.enqueue,
      dequeue,
    ];
    return {
      text: text + remark,
      calls: calls.filter((call) => call !== undefined),
      wrong: dequeue,
    };
  }
}

function answeredDeparture({ firstBegun }: QueuedValue): number {
  return firstBegun?.invoked ?? Infinity;
}

function byFrom(one: Deadline, other: Deadline): number {
  return one.from - other.from;
}
