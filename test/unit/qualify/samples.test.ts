import { expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import { commonTo, samplesOf } from '../../../src/qualify/samples.js';
import { matches } from '../../../src/verify/selection.js';

it.each([
  ['s.>', ['s.eu'], ['s.eu', 's.eu.x', 's.eux', 's.e', 's.EU'], []],
  [
    's.>',
    ['s.eu.new'],
    ['s.eu.new', 's.eu.new.x', 's.eu', 's.eux.new', 's.eu.newx', 's.eu.ne', 's.eu.NEW'],
    [],
  ],
  [
    's.>',
    ['s.eu.*'],
    ['s.eu.a', 's.eu.b', 's.eu.b.x', 's.eu', 's.eux.a', 's.e.a', 's.EU.a'],
    ['s.eu.*'],
  ],
  ['s.>', ['s.E.>'], ['s.E.a', 's.E.b', 's.E.b.x', 's.E', 's.Ex.a', 's.e.a'], ['s.E.>']],
  ['s.*', ['*.eu'], ['s.eu', 's.eux', 's.e', 's.EU'], []],
  ['s.*', ['s.>', '>', 't.eu'], [], []],
])('a stream of %s that is read with %j gets %j', (pattern, filters, more, fresh) => {
  expect(samplesOf([pattern], filters)).toEqual({
    subjects: ['s.a', 's.b', ...more],
    wildcards: [pattern, ...fresh],
  });
});

it('two filters that overlap share a subject', () => {
  expect(samplesOf(['s.>'], ['s.eu.*', 's.*.new']).subjects).toContain('s.eu.new');
});

it('drawn patterns have in common exactly what both match', () => {
  const extend = (all: string[]): string[] => all.flatMap((each) => [`${each}.a`, `${each}.b`]);
  const levels = [['a', 'b']];
  while (levels.length < 4) levels.push(extend(levels.at(-1)!));
  for (let seed = 0; seed < 500; seed++) {
    const prng = createPrng(seed);
    const draw = (): string =>
      [
        ...Array.from({ length: prng.below('length', 3) }, () =>
          prng.pick('token', ['a', 'b', '*']),
        ),
        prng.pick('last', ['a', 'b', '*', '>']),
      ].join('.');
    const [one, other] = [draw(), draw()];
    const common = commonTo(one, other);
    expect(
      levels.flat().filter((each) => common !== null && matches(common, each)),
      `${one} and ${other}`,
    ).toEqual(levels.flat().filter((each) => matches(one, each) && matches(other, each)));
  }
});
