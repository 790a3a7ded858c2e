import { expect, it } from 'vitest';
import { generateHistory } from '../../../bench/generated-history.js';
import { checkCounter, checkQueue, checkRegister, checkSet } from '../../../src/index.js';
import { sequential } from '../../support/histories.js';

const MANY = Array.from({ length: 150_000 }, (_, at) => at);

it('10,000 operations with compare-and-set need a tenth of the default steps at most', () => {
  const history = generateHistory(1, { operations: 10_000, clients: 5, percentUnanswered: 1 });
  expect(checkRegister(history, { steps: 5_000_000 }).verdict).toBe('ok');
});

it.each([
  ['register', checkRegister, 'write', 'read', 1, 'ok'],
  ['counter', checkCounter, 'add', 'read', 1, 'ok'],
  ['queue', checkQueue, 'enqueue', 'dequeue', null, 'violated'],
] as const)('150,000 reads of a %s', (_, check, change, read, answer, verdict) => {
  const history = sequential([[change, 1], ...MANY.map(() => [read, undefined, answer] as const)]);
  expect(check(history).verdict).toBe(verdict);
});

it('a set of 150,000 elements', () => {
  const history = sequential([
    ...MANY.map((at) => ['add', at] as const),
    ['read', undefined, MANY],
  ]);
  expect(checkSet(history).verdict).toBe('ok');
});

it('whenever the time runs out, the check does not pass and starts no further search', () => {
  let reads = 0;
  const counted = { toJSON: () => (reads++, 'stale') };
  const history = sequential([
    ['write', counted],
    ...MANY.slice(0, 60).map((at) => ['write', at] as const),
    ['read', undefined, 'stale'],
  ]);
  const verdicts = new Set<string>();
  for (let limit = 0; limit < 40; limit++) {
    let asked = 0;
    const isOver = (): boolean => {
      if (asked === limit) reads = 0;
      return asked++ >= limit;
    };
    verdicts.add(checkRegister(history, { isOver }).verdict);
    // Each search reads the value once, and so does printing it.
    if (asked > limit) expect(reads).toBeLessThanOrEqual(1);
  }
  expect([...verdicts]).toEqual(['unknown', 'violated']);
});
