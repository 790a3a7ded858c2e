import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { folded, stateFaults } from '../../../../src/kit/service/fold.js';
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
const of = (messages: readonly Order[]): Totals => folded({ messages, fold: add, from: {} });
const KILL: FaultMark = { text: 'the kill of x at 1 s', seq: 10 };

function faultsIn(state: unknown, faults: readonly FaultMark[] = [KILL]): string[] {
  const request = { messages: ORDERS, fold: add, from: {} };
  return stateFaults(state, request, { faults, equals: isDeepStrictEqual });
}

describe('service: fold', () => {
  it('folds each message once, without changing the initial state', () => {
    const from = { ann: 5 };
    expect(folded({ messages: ORDERS.slice(0, 2), fold: add, from })).toEqual({ ann: 6, bob: 2 });
    expect(from).toEqual({ ann: 5 });
    expect(faultsIn(of(ORDERS))).toEqual([]);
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

  it('without a fault single messages are tried; an unexplained difference still fails', () => {
    expect(faultsIn(of(ORDERS.slice(1)), [])[0]).toBe('as if seq 1 was lost');
    expect(faultsIn({ ann: 3 })).toEqual([
      'ann: 3, expected 357913941',
      'bob: nothing, expected 715827882',
    ]);
  });

  it('a number, a list and a map are states, too', () => {
    const equals = isDeepStrictEqual;
    const none = { faults: [], equals };
    const count = { messages: ORDERS, fold: (many: number) => many + 1, from: 0 };
    expect(stateFaults(31, count, none)).toEqual([
      'as if seq 1 was counted twice',
      'the state: 31, expected 30',
    ]);
    const seen = {
      messages: ORDERS,
      fold: (seqs: Map<number, string>, { seq, who }: Order) => seqs.set(seq, who),
      from: new Map<number, string>(),
    };
    const lacking = new Map(ORDERS.slice(0, 28).map(({ seq, who }) => [seq, who]));
    expect(stateFaults(lacking, seen, none)).toEqual([
      '29: nothing, expected "ann"',
      '30: nothing, expected "bob"',
    ]);
  });

  it('an empty state lacks the values, not the whole', () => {
    const states = { messages: ORDERS.slice(0, 1), fold: () => ({ a: { b: 1 } }), from: { a: {} } };
    const suspects = { faults: [], equals: isDeepStrictEqual };
    expect(stateFaults({ a: {} }, states, suspects).slice(1)).toEqual(['a.b: nothing, expected 1']);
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
