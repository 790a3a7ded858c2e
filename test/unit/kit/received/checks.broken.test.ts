import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { it } from 'vitest';
import {
  checkFold,
  checkLedger,
  type Fold,
  type ReceivedMessage,
  type ReceivedOptions,
} from '../../../../src/index.js';
import { expect } from '../../../../src/kit/vitest/index.js';
import {
  brokenSystems,
  outcomeOfMatcher,
  outcomeOfReport,
  type Outcome,
} from '../../../support/broken-systems.js';

/** The outcome on which the function and its matcher agree. */
async function folded<State, Message>(
  state: unknown,
  messages: Message[],
  fold: Fold<State, Message>,
  from: State,
): Promise<Outcome> {
  const outcome = await outcomeOfMatcher(state, (is) =>
    is.toMatchFold(messages as never, fold as never, from),
  );
  expect(outcomeOfReport(await checkFold(state, messages, fold, from))).toBe(outcome);
  return outcome;
}

async function compared(
  received: object[],
  sent: object[],
  options?: ReceivedOptions,
): Promise<Outcome> {
  const outcome = await outcomeOfMatcher(received, (is) => is.toMatchLedger(sent, options));
  expect(outcomeOfReport(await checkLedger(received, sent, options))).toBe(outcome);
  return outcome;
}

/** Checks a service that has to keep the last of these values. */
function lastOf(state: unknown, ...values: unknown[]): Promise<Outcome> {
  return folded<unknown, unknown>(state, values, (_, value) => value, 'the initial state');
}

class Basket {
  readonly items = new Map<string, number>();

  add(item: string): this {
    this.items.set(item, (this.items.get(item) ?? 0) + 1);
    return this;
  }
}

const LONG = 'x'.repeat(200);
const teas = (state: Basket): Promise<Outcome> =>
  folded(state, ['tea', 'tea'], (basket, item) => basket.add(item), new Basket());

function deposit(bank: { account?: { balance: number } }, amount: number | 'open'): undefined {
  if (amount === 'open') bank.account = { balance: 0 };
  else bank.account!.balance += amount;
}

brokenSystems(['checkFold', 'toMatchFold'], {
  correct: {
    'a lock that was released': () => lastOf(null, 'ann', null),
    'an instance of a class': () => teas(new Basket().add('tea').add('tea')),
    'a state that is changed in place': () =>
      folded({ account: { balance: 5 } }, ['open', 5], deposit, {}),
    'a set in another order': () => lastOf(new Set([1, 2]), new Set([2, 1])),
  },
  broken: {
    'a stale value that differs only at its end': () =>
      lastOf(`${LONG}new`, `${LONG}new`, `${LONG}paid`, `${LONG}sent`),
    'NaN for null': () => lastOf({ sum: NaN }, { sum: null }),
    'a text for a date': () => lastOf(new Date(0).toISOString(), new Date(0)),
    'a nested key for a key with a dot': () => lastOf({ a: { b: 1 } }, { 'a.b': 1 }),
    'other bytes in an ArrayBuffer': () => lastOf(Uint8Array.of(1).buffer, Uint8Array.of(2).buffer),
    'a lock that is still held': () => lastOf('ann', 'ann', null),
    'an instance that missed a message': () => teas(new Basket().add('tea')),
    'a wrong balance, where each message needs the first': () =>
      folded({ account: { balance: 7 } }, ['open', 5], deposit, {}),
    'a state that cannot be printed': () =>
      lastOf({ [Symbol.for('nodejs.util.inspect.custom')]: () => expect.unreachable() }, 1),
  },
  nothingHappened: {
    'nothing was published': () => lastOf('the initial state'),
    'the fold does not return the state': () => folded(0, [1, 2], () => undefined, 0),
  },
});

class Money {
  readonly #cents: number;

  constructor(cents: number) {
    this.#cents = cents;
  }

  get cents(): number {
    return this.#cents;
  }
}

it.each([
  ['private fields', (cents: number) => new Map([['total', [new Money(cents)]]])],
  ['a weak map', (cents: number) => ({ total: new WeakMap([[Money, cents]]) })],
])('states that differ only in %s do not pass', async (_, stateOf) => {
  const fold = (_: unknown, cents: unknown): unknown => stateOf(cents as number);
  const checked = checkFold(stateOf(9), [1], fold, null).then(outcomeOfReport, () => 'refused');
  expect(await checked).not.toBe('passed');
  await expect(expect(stateOf(9)).toMatchFold([1] as never, fold, null)).rejects.toThrow();
});

const TWINS = [1, 2].map((seq) => ({ seq, body: 'same' }));
const withIds = (...ids: string[]): object[] => ids.map((id) => ({ id, body: 'same' }));
const A = { seq: 1, subject: 'a', body: 'one' };
const B = { seq: 2, subject: 'b', body: 'two' };

brokenSystems(['checkLedger', 'toMatchLedger'], {
  correct: {
    'each message once': () => compared([A, B], [A, B]),
    'a redelivery that is allowed': () => compared([A, B, A], [A, B], { duplicates: 'allowed' }),
    'equal bodies with own ids': () =>
      compared(withIds('a', 'a', 'b'), TWINS, { duplicates: 'allowed' }),
    'a forwarded message': () => compared([{ ...A, subject: 'out' }], [A], { subjects: 'ignored' }),
    'equal bodies that only their subjects tell apart': () =>
      compared(
        [
          { subject: 'b', body: 'one' },
          { subject: 'a', body: 'one' },
        ],
        [A, { ...B, body: 'one' }],
        { order: 'any' },
      ),
  },
  broken: {
    'the last message is lost': () => compared([A], [A, B]),
    'a redelivery in place of a message with an equal body': () =>
      compared(withIds('a', 'a'), TWINS, { duplicates: 'allowed' }),
    'a wrong subject': () => compared([{ ...A, subject: 'b' }], [A]),
    'a redelivery with another body': () =>
      compared([A, { ...A, body: 'One' }], [A], { duplicates: 'allowed' }),
    'an id that nobody published': () =>
      compared([{ id: 'x' }, { id: 'y' }], [{ ...A, id: 'x' }], { bodies: 'ignored' }),
  },
  nothingHappened: {
    'nothing was published': () => compared([], []),
    'nothing was received': () => compared([], [A]),
  },
  undecidable: {
    'both sides have their content under another key': () =>
      compared([{ id: '1', data: 'WRONG' }], [{ id: '1', data: 'a' }]),
    'a body that may be a redelivery or a new message': () =>
      compared([{ body: 'same' }, { body: 'same' }], TWINS, { duplicates: 'allowed' }),
    'only one side has bodies': () => compared([{ seq: 1 }], [A]),
  },
});

it('a fold passes exactly if the states are deeply equal and hold no NaN', () => {
  const leaf = fc.constantFrom<unknown>(
    null,
    NaN,
    1,
    '1',
    1n,
    `${LONG}a`,
    `${LONG}b`,
    new Date(0),
    {},
    [],
  );
  const wrapper = fc.constantFrom<(inner: unknown) => unknown>(
    (inner) => [inner],
    (inner) => ({ 0: inner }),
    (inner) => new Set([inner]),
    (inner) => new Map([[0, inner]]),
  );
  const wrappers = fc.array(wrapper, { maxLength: 3 });
  const change = <T>(value: fc.Arbitrary<T>) => fc.array(value, { minLength: 1, maxLength: 2 });
  const property = fc.asyncProperty(change(leaf), change(wrappers), async (leaves, shapes) => {
    const [state, expected] = [0, -1].map((at) =>
      shapes.at(at)!.reduce((inner, wrap) => wrap(inner), leaves.at(at)),
    );
    const ifEqual = Number.isNaN(leaves.at(-1)) ? 'undecided' : 'passed';
    expect(await lastOf(state, expected)).toBe(
      isDeepStrictEqual(state, expected) ? ifEqual : 'failed',
    );
  });
  return fc.assert(property, { seed: 1, numRuns: 150 });
});

it('a ledger passes exactly if the lists are equal, apart from what the options allow', () => {
  const sent = [A, B, { seq: 3, subject: 'a', body: 'one' }];
  const wrong = [
    { ...A, body: 'two' },
    { ...B, subject: 'a' },
    { ...A, seq: 4 },
  ];
  const received = fc
    .tuple(
      fc.shuffledSubarray(sent, { minLength: 2 }),
      fc.subarray([...sent, ...wrong], { maxLength: 1 }),
    )
    .map((parts) => parts.flat());
  const options = fc.record({
    duplicates: fc.constantFrom('allowed', undefined),
    order: fc.constantFrom('total', 'subject', 'any'),
  });
  const property = fc.asyncProperty(received, options, async (list, { duplicates, order }) => {
    const rank = ({ seq, subject }: ReceivedMessage): string =>
      ({ total: '', subject: subject!, any: String(seq) })[order];
    const normal = (messages: ReceivedMessage[]): ReceivedMessage[] =>
      (duplicates === 'allowed' ? [...new Set(messages)] : messages).toSorted((one, other) =>
        rank(one).localeCompare(rank(other)),
      );
    const { verdict } = await checkLedger(list, sent, { duplicates, order });
    expect(verdict).toBe(isDeepStrictEqual(normal(list), normal(sent)) ? 'ok' : 'violated');
  });
  return fc.assert(property, { seed: 1, numRuns: 200 });
});
