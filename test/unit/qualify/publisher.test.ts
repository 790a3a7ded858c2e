import { expect, it } from 'vitest';
import { countsBy } from '../../../src/base/collections.js';
import { createPrng } from '../../../src/base/prng.js';
import { Publisher } from '../../../src/qualify/publisher.js';

function subjectsOf(wildcards: readonly string[]): string[] {
  const load = { subjects: ['s.a'], wildcards, rate: 20, sizes: [16] };
  const publisher = new Publisher(null as never, null as never, load, createPrng(1));
  return Array.from({ length: 100 }, () => publisher.nextSubject());
}

it('the load has a busy subject, some with one message, and some that fall idle after three', () => {
  const counts = [...countsBy(subjectsOf(['s.*']), (subject) => subject).values()];
  expect(Object.fromEntries(countsBy(counts, (count) => count))).toEqual({ 1: 20, 3: 5, 65: 1 });
});

it('without a wildcard it keeps to its subjects', () => {
  expect(new Set(subjectsOf([]))).toEqual(new Set(['s.a']));
});
