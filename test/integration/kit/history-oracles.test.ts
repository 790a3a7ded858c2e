/** On small random histories each checker passes exactly if trying every order finds a valid one. */
import { expect, it } from 'vitest';
import { createPrng, type Prng } from '../../../src/base/prng.js';
import {
  checkCounter,
  checkQueue,
  checkRegister,
  checkSet,
  checkUniqueIds,
  type HistoryReport,
  type Operation,
} from '../../../src/index.js';

const SEEDS = Number(process.env['ORACLE_SEEDS'] ?? 1_500);

type Request = Pick<Operation, 'kind' | 'value'>;

/** The sequential specification of an object. */
interface Specification<State> {
  readonly initial: State;
  /** The first request succeeds, so that every history has a change. */
  readonly request: (prng: Prng, nth: number) => Request;
  /** The last requests, which succeed one after the other. */
  readonly closing: readonly Request[];
  /** Each state and response that the request may lead to. The usual one comes first. */
  readonly apply: (state: State, request: Request) => (readonly [State, unknown?])[];
}

function hasValidOrder<State>(
  all: readonly Operation[],
  state: State,
  spec: Specification<State>,
): boolean {
  const firstReturn = Math.min(...all.map(({ returned }) => returned ?? Infinity));
  if (firstReturn === Infinity) return true;
  return all.some(
    (next) =>
      next.invoked <= firstReturn &&
      spec.apply(state, next).some(([after, answer]) => {
        const isRight = next.returned === null || String(answer) === String(next.answer);
        return (
          isRight &&
          hasValidOrder(
            all.filter((other) => other !== next),
            after,
            spec,
          )
        );
      }),
  );
}

/** Runs requests in order, then moves them in time. That keeps some histories valid, but not all. */
function generate<State>(prng: Prng, spec: Specification<State>): Operation[] {
  const count = prng.between('count', 3, 9);
  const requests = Array.from({ length: count }, (_, nth) => spec.request(prng, nth));
  let state = spec.initial;
  return [...requests, ...spec.closing].map((request, nth) => {
    const results = spec.apply(state, request);
    const [after, answer] = prng.chance('usual', 2, 3) ? results[0]! : prng.pick('result', results);
    const isAnswered = nth === 0 || nth >= count || prng.chance('answered', 3, 4);
    if (isAnswered || prng.chance('effect', 2, 3)) state = after;
    const invoked = nth < count ? nth + prng.below('invoked', 7) : 20 * nth;
    return {
      ...request,
      key: 'a',
      answer,
      invoked,
      returned: isAnswered ? invoked + prng.below('took', 5) : null,
    };
  });
}

function compare<State>(
  spec: Specification<State>,
  check: (history: Operation[]) => HistoryReport,
  isDecidable: (history: Operation[]) => boolean = () => true,
): void {
  const found = { ok: 0, violated: 0, unknown: 0 };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const history = generate(createPrng(seed), spec);
    const { verdict, wrong } = check(history);
    const valid = isDecidable(history) ? 'ok' : 'unknown';
    const expected = hasValidOrder(history, spec.initial, spec) ? valid : 'violated';
    expect([verdict, wrong !== undefined], `seed ${seed}: ${JSON.stringify(history)}`).toEqual([
      expected,
      expected === 'violated',
    ]);
    found[verdict]++;
  }
  expect(Math.min(found.ok, found.violated)).toBeGreaterThan(SEEDS / 50);
}

const READ = { kind: 'read' } as const;
const DEQUEUE = { kind: 'dequeue' } as const;

it.each([
  [3, true],
  [9, true],
  [3, false],
  [9, false],
])('a register with %i values; compare-and-set: %s', (values, hasCas) => {
  compare<unknown>(
    {
      initial: 0,
      closing: [READ],
      request: (prng, nth) => {
        const write = { kind: 'write', value: (nth + 1) % values } as const;
        const cas = {
          kind: 'cas',
          value: [Math.max(0, nth - prng.below('age', 3)) % values, write.value],
        } as const;
        return nth === 0 ? write : prng.pick<Request>('kind', [write, READ, hasCas ? cas : write]);
      },
      apply: (state, { kind, value }) => {
        if (kind !== 'cas') return [kind === 'read' ? [state, state] : [value]];
        const [from, to] = value as unknown[];
        return [state === from ? [to, true] : [state, false]];
      },
    },
    (history) => checkRegister(history, { initial: 0 }),
  );
});

it('a counter', () => {
  compare<number>(
    {
      initial: 0,
      closing: [READ],
      request: (prng, nth) =>
        nth > 0 && prng.chance('read', 1, 2)
          ? READ
          : { kind: 'add', value: prng.between('by', -1, 2) },
      apply: (sum, { kind, value }) => [kind === 'read' ? [sum, sum] : [sum + (value as number)]],
    },
    checkCounter,
    (history) =>
      history.some(
        ({ kind, value, answer, returned }) =>
          returned !== null && (kind === 'read' ? answer : value) !== 0,
      ),
  );
});

it('one element of a set', () => {
  compare<number[]>(
    {
      initial: [],
      closing: [READ],
      request: (prng, nth) => ({
        kind: nth === 0 ? 'add' : prng.pick('kind', ['add', 'remove', 'read'] as const),
        value: 1,
      }),
      apply: (set, { kind }) => [kind === 'read' ? [set, set] : [kind === 'add' ? [1] : []]],
    },
    checkSet,
  );
});

it.each([
  ['total', undefined],
  ['any', undefined],
  ['total', 'allowed'],
  ['any', 'allowed'],
] as const)('a queue with order %s and duplicates %s', (order, duplicates) => {
  const cameOut = (history: Operation[]): boolean => {
    const answered = history.filter(({ returned }) => returned !== null);
    return answered.every(
      ({ kind, value }) => kind === 'dequeue' || answered.some(({ answer }) => answer === value),
    );
  };
  compare<{ queued: unknown[]; taken: readonly unknown[] }>(
    {
      initial: { queued: [], taken: [] },
      closing: [DEQUEUE, DEQUEUE, DEQUEUE],
      request: (prng, nth) =>
        nth > 0 && prng.chance('dequeue', 2, 3) ? DEQUEUE : { kind: 'enqueue', value: nth },
      apply: (state, { kind, value }) => {
        const { queued, taken } = state;
        if (kind === 'enqueue') return [[{ queued: [...queued, value], taken }]];
        const first = (order === 'any' ? queued : queued.slice(0, 1)).map(
          (next) =>
            [
              { queued: queued.filter((other) => other !== next), taken: [...taken, next] },
              next,
            ] as const,
        );
        const unchanged = [
          ...(queued.length === 0 ? [null] : []),
          ...(duplicates === 'allowed' ? taken : []),
        ];
        return [...first, ...unchanged.map((answer) => [state, answer] as const)];
      },
    },
    (history) => checkQueue(history, { order, duplicates }),
    cameOut,
  );
});

it('unique ids', () => {
  const prng = createPrng(1);
  for (let run = 0; run < 200; run++) {
    const ids = Array.from({ length: 3 }, () =>
      prng.pick<unknown>('id', [1, '1', 1n, 0, '', false]),
    );
    const history = ids.map((answer, at): Operation => ({
      kind: 'generate',
      key: 'a',
      answer,
      invoked: at,
      returned: at,
    }));
    expect(checkUniqueIds(history).verdict).toBe(
      new Set(ids).size === ids.length ? 'ok' : 'violated',
    );
  }
});
