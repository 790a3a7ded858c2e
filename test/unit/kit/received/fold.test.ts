import { inspect, isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkFold, compareWithFold, type Fold } from '../../../../src/kit/received/fold.js';
import { publishedList } from '../../../../src/kit/received/published.js';
import type { FaultMark } from '../../../../src/kit/received/fault-marks.js';

interface Order {
  readonly seq: number;
  readonly who: string;
  readonly total: number;
}
type Totals = Record<string, number>;

const ORDERS: Order[] = Array.from({ length: 30 }, (_, at) => ({
  seq: at + 1,
  who: ['ann', 'bob'][at % 2]!,
  total: 2 ** at,
}));
const add = (totals: Totals, { who, total }: Order): Totals => {
  totals[who] = (totals[who] ?? 0) + total;
  return totals;
};
const of = (messages: readonly Order[]): Totals => messages.reduce(add, {});
const KILL: FaultMark = { text: 'the kill of x at 1 s', seq: 10 };

/** The lines after the summary. */
function detailsOf<State>(
  state: unknown,
  folding: { messages: Order[]; fold: Fold<State, Order>; from: State },
  faults: readonly FaultMark[] = [],
): string[] {
  const equals = isDeepStrictEqual;
  return compareWithFold(state, { ...publishedList([]), ...folding, faults, equals }).lines.slice(
    1,
  );
}

function faultsIn(state: unknown, faults: readonly FaultMark[] = [KILL]): string[] {
  return detailsOf(state, { messages: ORDERS, fold: add, from: {} }, faults);
}

describe('a fold', () => {
  it('applies each message once, without changing the initial state', async () => {
    const from = { ann: 5 };
    const { verdict } = await checkFold({ ann: 6, bob: 2 }, ORDERS.slice(0, 2), add, from);
    expect([verdict, from]).toEqual(['ok', { ann: 5 }]);
  });

  it('refuses an async function, and a state with private fields', async () => {
    class Hidden {
      #count = 0;
      add(): this {
        this.#count++;
        return this;
      }
      get count(): number {
        return this.#count;
      }
    }
    const usage = { code: 'usage' };
    await expect(
      checkFold<unknown, Order>(1, ORDERS, () => Promise.resolve(1), 0),
    ).rejects.toMatchObject(usage);
    await expect(
      checkFold(new Hidden(), ORDERS, (state) => state.add(), new Hidden()),
    ).rejects.toMatchObject(usage);
  });

  it('shows the part of a long value that differs', () => {
    const text = (status: string): string => `${'x'.repeat(500)} ${status}`;
    const lines = detailsOf(text('new'), { messages: ORDERS, fold: () => text('sent'), from: '' });
    expect(lines).toEqual([expect.stringMatching(/…x+ new".*…x+ sent"/)]);
  });

  it('a lost message, and a message counted twice', () => {
    expect(faultsIn(of(ORDERS.filter(({ seq }) => seq !== 10)))).toEqual([
      'as if seq 10 was lost, before the kill of x at 1 s',
      'bob: 715827370, expected 715827882',
    ]);
    expect(faultsIn(of([...ORDERS, ORDERS[10]!]))[0]).toBe(
      'as if seq 11 was counted twice, after the kill of x at 1 s',
    );
  });

  it('a message that came again twice', () => {
    expect(faultsIn(of([...ORDERS, ORDERS[10]!, ORDERS[10]!]))[0]).toBe(
      'as if seq 11 was counted three times, after the kill of x at 1 s',
    );
  });

  it('without a fault single messages are tried; an unexplained difference still fails', () => {
    expect(faultsIn(of(ORDERS.slice(1)), [])[0]).toBe('as if seq 1 was lost');
    expect(faultsIn({ ann: 3 })).toEqual([
      'ann: 3, expected 357913941',
      'bob: nothing, expected 715827882',
    ]);
  });

  it('a number, a list and a map are states, too', () => {
    const count = { messages: ORDERS, fold: (many: number) => many + 1, from: 0 };
    expect(detailsOf(31, count)).toEqual([
      'as if seq 1 was counted twice',
      'the state: 31, expected 30',
    ]);
    const seen = {
      messages: ORDERS,
      fold: (seqs: Map<number, string>, { seq, who }: Order) => seqs.set(seq, who),
      from: new Map<number, string>(),
    };
    const lacking = new Map(ORDERS.slice(0, 28).map(({ seq, who }) => [seq, who]));
    expect(detailsOf(lacking, seen)).toEqual([
      '29: nothing, expected "ann"',
      '30: nothing, expected "bob"',
    ]);
  });

  it('an empty state lacks the values, not the whole', () => {
    const states = { messages: ORDERS.slice(0, 1), fold: () => ({ a: { b: 1 } }), from: { a: {} } };
    expect(detailsOf({ a: {} }, states).slice(1)).toEqual(['a.b: nothing, expected 1']);
  });

  it('any run near the fault that is lost or repeated is found', () =>
    fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 29 }),
        fc.integer({ min: 1, max: 8 }),
        fc.boolean(),
        (first, count, isLost) => {
          const run = ORDERS.slice(first, first + count);
          const others = ORDERS.filter((order) => !run.includes(order));
          const [reason] = faultsIn(of(isLost ? others : [...ORDERS, ...run]));
          const [from, to] = [run[0]!.seq, run.at(-1)!.seq];
          expect(reason).toContain(`seq ${from === to ? from : `${from} to ${to}`} `);
          expect(reason).toContain(isLost ? 'lost' : 'counted twice');
        },
      ),
      { seed: 1, numRuns: 100 },
    ));
});

describe('fold: a misspelt field', () => {
  const amountOf = (order: Order): number => (order as Order & { amount: number }).amount;

  it.each<[string, unknown, (state: never, order: Order) => unknown]>([
    ['a number', 0, (sum: number, order) => sum + amountOf(order)],
    [
      'a map',
      new Map(),
      (sums: Map<string, number>, order) => sums.set(order.who, 1 + amountOf(order)),
    ],
    ['a date', {}, (_, order) => ({ seq: order.seq, at: new Date(amountOf(order)) })],
  ])('NaN in %s decides nothing', async (_, from, fold) => {
    const options = { equals: (one: unknown, other: unknown) => inspect(one) === inspect(other) };
    const state = ORDERS.reduce(fold as never, structuredClone(from));
    const { verdict, lines } = await checkFold(state, ORDERS, fold as never, from, options);
    expect([verdict, lines.join()]).toEqual(['unknown', expect.stringContaining('gives NaN')]);
  });
});
