/**
 * Matchers that compare what a service received, and its state, with what was published. If a
 * comparison is not possible, the matcher fails with `not` as well.
 */
import type { MatcherResult, MatcherState } from 'vitest';
import { checkWord } from '../../base/errors.js';
import { loadHasher } from '../../base/hasher.js';
import { counted, grouped } from '../../base/text.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { changesNothing, stateFaults, type Fold } from '../service/fold.js';
import type { StreamMessage } from '../service/messages.js';
import { Stream } from '../service/stream.js';
import {
  judgeReceived,
  ORDERS,
  type ReceivedMessage,
  type ReceivedOptions,
  type ReceivedReport,
} from '../received/received.js';
import type { TestLedger } from '../received/test-ledger.js';
import { awaitable } from './unawaited.js';
import { FOUND_MAX, indented, someOfEach } from './lines.js';

/** The messages that were delivered. */
export type Ledger = TestLedger | Stream | readonly ReceivedMessage[];

type Answer = Promise<Awaited<MatcherResult>>;

export function toMatchLedger(
  this: MatcherState,
  received: unknown,
  ledger: Ledger,
  options?: ReceivedOptions,
): MatcherResult {
  return awaitable('toMatchLedger', this.task, compared(received, ledger, options));
}

export function toMatchFold<State>(
  this: MatcherState,
  state: unknown,
  stream: Stream | readonly StreamMessage[],
  fold: Fold<State, StreamMessage>,
  from: State,
): MatcherResult {
  const equals = (one: unknown, other: unknown): boolean =>
    this.equals(one, other, [this.utils.iterableEquality]);
  return awaitable('toMatchFold', this.task, foldCompared(state, stream, { fold, from, equals }));
}

async function compared(received: unknown, ledger: Ledger, options: ReceivedOptions = {}): Answer {
  if (!Array.isArray(received)) {
    throw new TypeError('toMatchLedger takes what was received, as a list of { seq | id, body }');
  }
  checkOptions(options);
  refuseUnfinished('toMatchLedger', ledger);
  const report = await reportOf(received as readonly ReceivedMessage[], ledger, options);
  const { counts, named } = report;
  const isNothing = Object.values(counts).every((count) => count === 0);
  const unknown = isNothing ? ['nothing was handed out'] : report.unknown;
  if (named.length === 0 && unknown.length > 0) throw undecided('toMatchLedger', unknown);
  const texts = Object.entries(counts).map(([kind, count]) => `${grouped(count)} ${kind}`);
  const pass = named.length === 0;
  const head = `toMatchLedger: ${pass ? 'it does' : 'failed'}: ${texts.join(', ')}`;
  const lines = someOfEach(named, FOUND_MAX - 1);
  return { pass, message: () => [head, ...indented(lines)].join('\n') };
}

async function reportOf(
  received: readonly ReceivedMessage[],
  ledger: Ledger,
  options: ReceivedOptions,
): Promise<ReceivedReport> {
  const hasher = await loadHasher();
  if (ledger instanceof Stream) {
    const messages = await ledger.messages();
    return judgeReceived(received, messages, hasher, options, ledger.faults(messages));
  }
  if (!Array.isArray(ledger) && typeof (ledger as Partial<TestLedger>)?.report !== 'function') {
    const known = 'cluster.ledger, a stream of nats, or a list of what was sent';
    throw new TypeError(`toMatchLedger compares with ${known}`);
  }
  return judgeReceived(received, ledger, hasher, options);
}

/** Errors: usage. */
function checkOptions(options: ReceivedOptions): void {
  checkKeys('toMatchLedger', options, ['duplicates', 'bodies', 'order']);
  const { duplicates, bodies, order } = options;
  checkWord('toMatchLedger: duplicates', duplicates, 'allowed');
  checkWord('toMatchLedger: bodies', bodies, 'ignored');
  if (order !== undefined && !ORDERS.includes(order)) {
    throw refusal('toMatchLedger: order', order, `one of ${ORDERS.join(', ')}`);
  }
}

interface Folding<State> {
  readonly fold: Fold<State, StreamMessage>;
  readonly from: State;
  readonly equals: (one: unknown, other: unknown) => boolean;
}

async function foldCompared<State>(
  state: unknown,
  stream: Stream | readonly StreamMessage[],
  { fold, from, equals }: Folding<State>,
): Answer {
  if (typeof fold !== 'function') {
    throw new TypeError('toMatchFold takes a function that adds a message to the state');
  }
  refuseUnfinished('toMatchFold', stream);
  const isStream = stream instanceof Stream;
  const messages = isStream ? await stream.messages() : stream;
  if (messages.length === 0) throw undecided('toMatchFold', ['nothing was published']);
  const faults = isStream ? stream.faults(messages) : [];
  const found = stateFaults(state, { messages, fold, from }, { faults, equals });
  const pass = found.length === 0;
  if (pass && changesNothing({ messages, fold, from }, equals)) {
    throw undecided('toMatchFold', ['no message changes the state; does the function return it?']);
  }
  const text = `${counted(messages.length, 'message')} give ${pass ? 'this' : 'another'} state`;
  const head = `toMatchFold: ${pass ? 'it does' : 'failed'}: ${text}`;
  return { pass, message: () => [head, ...indented(found)].join('\n') };
}

function refuseUnfinished(name: string, ledger: unknown): void {
  if (!(ledger instanceof Stream) || !ledger.isPublishing) return;
  throw undecided(name, [`${ledger.name}: publish is not over: await it before the comparison`]);
}

/** Thrown, so that the matcher also fails with `not`: the answer is unknown. */
function undecided(name: string, reasons: readonly string[]): Error {
  return new Error([`${name}: cannot decide`, ...indented(reasons)].join('\n'));
}
