/**
 * A queue for each key. Its values are distinct, so a few rules decide instead of a search
 * (Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs", 2013): nothing comes
 * out that was not put in, nothing comes twice, nothing overtakes, and a queue with a value is not
 * empty.
 */
import { checkWord, ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { counted } from '../../base/text.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import {
  aboutKey,
  answerOf,
  argumentOf,
  callsOf,
  isAnswered,
  NOTHING,
  type Call,
  type History,
} from './operation.js';
import { QueueOrder, type QueuedValue } from './queue-order.js';
import { decideHistory, type Explanation, type HistoryReport, type Violation } from './report.js';
import { requireChange, requireSome } from './requirements.js';

/** The guarantee that a queue gives. */
export interface QueueOptions {
  /** `allowed`: a value may be delivered again at any time. Only first deliveries have an order. */
  readonly duplicates?: 'allowed' | undefined;
  /** `any`: values may overtake each other, as with many workers that retry. */
  readonly order?: 'total' | 'any' | undefined;
}

/**
 * Whether each value that was enqueued is dequeued once and in order. An empty queue returns null
 * or undefined. The last dequeue has to find it empty: else a value may be lost or still queued.
 */
export function checkQueue(history: History, options: QueueOptions = {}): HistoryReport {
  checkKeys('checkQueue', options, ['duplicates', 'order']);
  const { duplicates, order } = options;
  checkWord('checkQueue: duplicates', duplicates, 'allowed');
  if (order !== undefined && order !== 'any' && order !== 'total') {
    throw refusal('checkQueue: order', order, 'total or any');
  }
  const all = callsOf('queue', history);
  const queues = Array.from(all.byKey, ([key, calls]) => new Queue(key, calls, options));
  const undecided = queues.flatMap((queue) => queue.whyUndecided() ?? []);
  return decideHistory(
    all,
    queues.flatMap((queue) => queue.violations),
    [
      requireSome(all, 'successful dequeues', isDequeue),
      requireChange(all, undefined, (call) => !isDequeue(call) || answerOf(call) !== NOTHING),
      {
        unit: 'queues',
        required: queues.length,
        examined: queues.length - undecided.length,
        describe: () => undecided,
      },
    ],
  );
}

function isDequeue({ operation }: Call): boolean {
  return operation.kind === 'dequeue';
}

class Queue {
  readonly violations: Violation[] = [];
  readonly #about: string;
  readonly #redelivers: boolean;
  readonly #values = new Map<string, QueuedValue>();
  readonly #empty: Call[] = [];
  readonly #unanswered: readonly Call[];
  readonly #isOrderDecided: boolean;

  constructor(key: string, calls: readonly Call[], { duplicates, order }: QueueOptions) {
    this.#about = aboutKey(key);
    this.#redelivers = duplicates === 'allowed';
    for (const call of calls) if (!isDequeue(call)) this.#enqueue(call);
    const dequeues = calls.filter(isDequeue);
    this.#unanswered = dequeues.filter((call) => !isAnswered(call));
    const answered = dequeues
      .filter(isAnswered)
      .sort((one, other) => one.returned - other.returned);
    for (const call of answered) this.#dequeue(call);
    const wrong = new QueueOrder({
      values: [...this.#values.values()],
      empty: this.#empty,
      unanswered: this.#unanswered,
      isOrdered: order !== 'any',
      redelivers: this.#redelivers,
    }).check();
    this.#isOrderDecided = wrong !== null;
    for (const explain of wrong ?? []) this.violations.push({ about: this.#about, explain });
  }

  /** Null: the order was checked, and every value came out. */
  whyUndecided(): string | null {
    const unanswered = `${counted(this.#unanswered.length, 'dequeue')} without a response`;
    if (!this.#isOrderDecided) return `${this.#about}: too many possible orders with ${unanswered}`;
    const left = [...this.#values.values()].filter(
      ({ enqueue, firstReturned }) => firstReturned === undefined && isAnswered(enqueue),
    );
    const [first] = left;
    if (first === undefined) return null;
    const lastEmpty = this.#empty.reduce((ms, { invoked }) => Math.max(ms, invoked), -Infinity);
    const values = `${counted(left.length, 'value')} did not come out, ${first.text} first`;
    const isDrained = left.every(({ enqueue }) => enqueue.returned < lastEmpty);
    const why = isDrained
      ? `lost, or taken by ${unanswered}`
      : 'dequeue at the end until the queue is empty';
    return `${this.#about}: ${values}: ${why}`;
  }

  #enqueue(call: Call): void {
    const value = argumentOf(call);
    const where = `history[${call.at}].value`;
    if (value === NOTHING) throw refusal(where, null, 'a value to enqueue');
    if (this.#values.has(value)) {
      throw ruleError(where, `${plain(value)} is enqueued twice; add an id to it`);
    }
    this.#values.set(value, { text: plain(value), enqueue: call });
  }

  #dequeue(call: Call): void {
    const answer = answerOf(call);
    if (answer === NOTHING) {
      this.#empty.push(call);
      return;
    }
    const value = this.#values.get(answer);
    if (value === undefined) {
      this.#addViolation(`${plain(answer)} was never enqueued`, [], call);
    } else if (value.enqueue.invoked > call.returned) {
      this.#addViolation(`${value.text} came out before it was enqueued`, [value.enqueue], call);
    } else if (value.firstReturned !== undefined && !this.#redelivers) {
      this.#addViolation(
        `${value.text} came out twice`,
        [value.enqueue, value.firstReturned],
        call,
      );
    } else {
      value.firstReturned ??= call;
      if (call.invoked < (value.firstBegun?.invoked ?? Infinity)) value.firstBegun = call;
    }
  }

  #addViolation(text: string, before: readonly Call[], wrong: Call): void {
    const explain = (): Explanation => ({ text, calls: [...before, wrong], wrong });
    this.violations.push({ about: this.#about, explain });
  }
}
