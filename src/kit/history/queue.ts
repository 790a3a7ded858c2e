/**
 * A queue for each key. Its values are distinct, so a few rules decide instead of a search
 * (Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs", 2013): nothing comes
 * out that was not put in, nothing comes twice, nothing overtakes, and a queue with a value is not
 * empty.
 *
 * A dequeue without an answer may have taken any one value, which excuses one that is missing.
 */
import { checkWord, ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { counted } from '../../base/text.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import {
  answerOf,
  argumentOf,
  callsOf,
  isAnswered,
  NOTHING,
  type Call,
  type History,
} from './operation.js';
import {
  aboutKey,
  OK,
  unanswered,
  unknown,
  violated,
  type Explanation,
  type HistoryReport,
  type Violation,
} from './report.js';

export interface QueueOptions {
  /** At least once is enough; by default a second time is wrong. */
  readonly duplicates?: 'allowed' | undefined;
  /** `any`: values may overtake each other, as with many workers that retry. */
  readonly order?: 'total' | 'any' | undefined;
}

/**
 * Whether each value that was enqueued is dequeued once and in order. An empty queue answers null
 * or undefined. The last dequeue has to find it empty: else a value may be lost or still queued.
 */
export function checkQueue(history: History, options: QueueOptions = {}): HistoryReport {
  checkKeys('checkQueue', options, ['duplicates', 'order']);
  const { duplicates, order } = options;
  checkWord('checkQueue: duplicates', duplicates, 'allowed');
  if (order !== undefined && order !== 'any' && order !== 'total') {
    throw refusal('checkQueue: order', order, 'total or any');
  }
  const byKey = callsOf('queue', history);
  const queues = Array.from(byKey, ([key, calls]) => new Queue(key, calls, options));
  const violations = queues.flatMap((queue) => queue.violations());
  if (violations.length > 0) return violated(violations);
  const calls = Array.from(byKey.values()).flat();
  const isRead = calls.some((call) => isAnswered(call) && call.operation.kind === 'dequeue');
  if (!isRead) return unanswered('dequeue', calls);
  const left = queues.flatMap((queue) => queue.unchecked());
  return left.length === 0 ? OK : unknown(...left);
}

interface Value {
  readonly text: string;
  readonly enqueue: Call;
  /** The first dequeue that was answered with it. */
  dequeue: Call | undefined;
}

class Queue {
  readonly #about: string;
  readonly #options: QueueOptions;
  readonly #values = new Map<string, Value>();
  readonly #empty: Call[] = [];
  readonly #violations: Violation[] = [];
  /** Dequeues without an answer. */
  readonly #takers: number;

  constructor(key: string, calls: readonly Call[], options: QueueOptions) {
    this.#about = aboutKey(key);
    this.#options = options;
    for (const call of calls) if (call.operation.kind === 'enqueue') this.#enqueue(call);
    const dequeues = calls.filter(({ operation }) => operation.kind === 'dequeue');
    const answered = dequeues.filter(isAnswered);
    this.#takers = dequeues.length - answered.length;
    for (const call of answered.sort((one, other) => one.returned - other.returned)) {
      this.#dequeue(call);
    }
  }

  violations(): readonly Violation[] {
    const overtaking = this.#options.order === 'any' ? [] : this.#overtaking();
    return [...this.#violations, ...this.#notEmpty(), ...overtaking];
  }

  /** Why it is not known whether every value came out. */
  unchecked(): string[] {
    const left = [...this.#values.values()].filter(({ enqueue, dequeue }) => {
      return dequeue === undefined && isAnswered(enqueue);
    });
    const [first] = left;
    if (first === undefined) return [];
    const lastEmpty = Math.max(...this.#empty.map(({ invoked }) => invoked));
    const values = `${counted(left.length, 'value')} did not come out, ${first.text} first`;
    const isDrained = left.every(({ enqueue }) => enqueue.returned < lastEmpty);
    const why = isDrained
      ? `lost, or taken by ${counted(this.#takers, 'dequeue')} without an answer`
      : 'dequeue at the end until the queue is empty';
    return [`${this.#about}: ${values}: ${why}`];
  }

  #enqueue(call: Call): void {
    const value = argumentOf(call);
    const where = `history[${call.at}].value`;
    if (value === NOTHING) throw refusal(where, null, 'a value to enqueue');
    if (this.#values.has(value)) {
      throw ruleError(where, `${plain(value)} is enqueued twice; add an id to it`);
    }
    this.#values.set(value, { text: plain(value), enqueue: call, dequeue: undefined });
  }

  #dequeue(call: Call): void {
    const answer = answerOf(call);
    if (answer === NOTHING) {
      this.#empty.push(call);
      return;
    }
    const value = this.#values.get(answer);
    if (value === undefined) {
      this.#wrong(`${plain(answer)} was never enqueued`, [], call);
    } else if (value.enqueue.invoked > call.returned) {
      this.#wrong(`${value.text} came out before it was enqueued`, [value.enqueue], call);
    } else if (value.dequeue === undefined) {
      value.dequeue = call;
    } else if (this.#options.duplicates !== 'allowed') {
      this.#wrong(`${value.text} came out twice`, [value.enqueue, value.dequeue], call);
    }
  }

  #wrong(text: string, before: readonly Call[], wrong: Call): void {
    const explain = (): Explanation => ({ text, calls: [...before, wrong], wrong });
    this.#violations.push({ about: this.#about, explain });
  }

  /** Values that were dequeued while an earlier value was still in the queue. */
  #overtaking(): Violation[] {
    const values = this.#kept();
    const certain = new Longest(1);
    const perhaps = new Longest(this.#takers + 1);
    let next = 0;
    return [...this.#values.values()]
      .sort((one, other) => one.enqueue.invoked - other.enqueue.invoked)
      .flatMap(({ text, enqueue, dequeue }): Violation[] => {
        if (dequeue === undefined) return [];
        for (; (values[next]?.enqueue.returned ?? Infinity) < enqueue.invoked; next++) {
          (this.#mayBeTaken(values[next]!) ? perhaps : certain).add(values[next]!);
        }
        const first = certain.beyond(dequeue.returned) ?? perhaps.beyond(dequeue.returned);
        if (first === null) return [];
        const explain = (): Explanation => ({
          text: `${text} overtook ${first.text}`,
          calls: [...callsOn(first), enqueue, dequeue],
          wrong: dequeue,
        });
        return [{ about: this.#about, explain }];
      });
  }

  /** Dequeues that found nothing although there was something in the queue all the time. */
  #notEmpty(): Violation[] {
    const spans = this.#filled();
    let next = 0;
    return this.#empty
      .sort((one, other) => one.invoked - other.invoked)
      .flatMap((wrong): Violation[] => {
        while ((spans[next]?.to ?? Infinity) <= wrong.invoked) next++;
        const span = spans[next];
        if (span === undefined || span.from >= wrong.invoked || span.to <= wrong.returned)
          return [];
        return [{ about: this.#about, explain: () => this.#explainEmpty(wrong) }];
      });
  }

  #explainEmpty(wrong: Call): Explanation {
    const there = this.#kept().filter((value) => {
      return value.enqueue.returned < wrong.returned && leaves(value) > wrong.invoked;
    });
    const first = there.reduce((one, other) => (leaves(other) > leaves(one) ? other : one));
    const isAlone = first.enqueue.returned < wrong.invoked && leaves(first) > wrong.returned;
    const text = `the answer is empty, but ${first.text} was in the queue`;
    const shown = isAlone ? [first] : there;
    return { text, calls: [...shown.flatMap(callsOn), wrong], wrong };
  }

  /** Values with an acknowledged enqueue, in that order. */
  #kept(): Value[] {
    return [...this.#values.values()]
      .filter((value) => isAnswered(value.enqueue) && value.enqueue.returned < leaves(value))
      .sort((one, other) => one.enqueue.returned - other.enqueue.returned);
  }

  /** Spans of time in which the queue cannot have been empty. */
  #filled(): { readonly from: number; readonly to: number }[] {
    const changes = this.#kept().flatMap((value) => {
      const isCertain = !this.#mayBeTaken(value);
      const begin = { ms: value.enqueue.returned, by: 1, isCertain };
      return [begin, { ms: leaves(value), by: -1, isCertain }];
    });
    // If a value leaves at the moment when another arrives, it may leave first.
    changes.sort((one, other) => one.ms - other.ms || one.by - other.by);
    const spans: { from: number; to: number }[] = [];
    let certain = 0;
    let perhaps = 0;
    let from: number | null = null;
    for (const { ms, by, isCertain } of changes) {
      if (isCertain) certain += by;
      else perhaps += by;
      const isFilled = certain > 0 || perhaps > this.#takers;
      if (isFilled) from ??= ms;
      else if (from !== null) {
        spans.push({ from, to: ms });
        from = null;
      }
    }
    return spans;
  }

  /** Whether a dequeue without an answer may have taken it, before another one was answered. */
  #mayBeTaken({ dequeue }: Value): boolean {
    return dequeue === undefined || this.#options.duplicates === 'allowed';
  }
}

/** The few values that stay in the queue longest. */
class Longest {
  readonly #count: number;
  readonly #values: Value[] = [];

  constructor(count: number) {
    this.#count = count;
  }

  add(value: Value): void {
    const at = this.#values.findIndex((other) => leaves(other) < leaves(value));
    if (at === -1) this.#values.push(value);
    else this.#values.splice(at, 0, value);
    if (this.#values.length > this.#count) this.#values.pop();
  }

  /** The last of the few, if all of them stay until after this time. */
  beyond(until: number): Value | null {
    const last = this.#values[this.#count - 1];
    return last !== undefined && leaves(last) > until ? last : null;
  }
}

function callsOn({ enqueue, dequeue }: Value): Call[] {
  return dequeue === undefined ? [enqueue] : [enqueue, dequeue];
}

function leaves({ dequeue }: Value): number {
  return dequeue?.invoked ?? Infinity;
}
