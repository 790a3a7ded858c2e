import fc from 'fast-check';
import { expect, it } from 'vitest';
import { LAST_LINE_MAX, untestedLines } from '../../../src/report/untested.js';

const ALL_ELSE = 'all else';

it('has no line if nothing is named, and one if all fits', () => {
  expect(untestedLines([])).toEqual([]);
  expect(untestedLines(['kills', ALL_ELSE])).toEqual(['not tested: kills; all else']);
});

it('gives what does not fit a line before the last one', () => {
  const long = 'x'.repeat(LAST_LINE_MAX);
  expect(untestedLines(['kills', long, 'freezes', ALL_ELSE])).toEqual([
    `left out: ${long}`,
    'left out: freezes',
    'not tested: kills; the 2 left out above; all else',
  ]);
});

it('names each text once, and ends with a short line', () => {
  const lengths = fc.array(fc.integer({ min: 0, max: 150 }), { maxLength: 12 });
  const holds = fc.property(lengths, (drawn) => {
    const texts = [...drawn.map((length, at) => `<${at}${'x'.repeat(length)}>`), `<${ALL_ELSE}>`];
    const lines = untestedLines(texts);
    expect(lines.at(-1)!.length).toBeLessThanOrEqual(LAST_LINE_MAX);
    expect(lines.join().match(/<.*?>/g)!.sort()).toEqual(texts.sort());
  });
  fc.assert(holds, { seed: 1 });
});
