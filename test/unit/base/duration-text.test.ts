import { describe, expect, it } from 'vitest';
import { beyondLimit, duration } from '../../../src/base/duration-text.js';

describe('duration text', () => {
  it.each([
    [0, '0 ms'],
    [43.4, '43.4 ms'],
    [1_250, '1.3 s'],
    [-1_250, '-1.3 s'],
    [59_949, '59.9 s'],
    [59_950, '1 min 0 s'],
    [125_400, '2 min 5 s'],
  ])('%d ms: %s', (ms, text) => {
    expect(duration(ms)).toBe(text);
  });

  it.each([
    [43.4, 43, '43.4 ms (limit 43 ms)'],
    [43.04, 43, '43.04 ms (limit 43 ms)'],
    [43.001, 43, '43.001 ms (limit 43 ms)'],
    [1_004, 1_000, '1.004 s (limit 1 s)'],
    [5_005, 2_000, '5 s (limit 2 s)'],
    [60_100, 60_000, '1 min 0.1 s (limit 1 min 0 s)'],
    [2_000, 1_500.5, '2 s (limit 1.5005 s)'],
  ])('%d ms above %d ms: their texts always differ', (ms, limitMs, text) => {
    expect(beyondLimit(ms, limitMs)).toBe(text);
  });
});
