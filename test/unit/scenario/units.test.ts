import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  formatDuration,
  formatSize,
  parseChance,
  parseCount,
  parseDuration,
  parseFactor,
  parsePositiveDuration,
  parseRate,
  parseSize,
} from '../../../src/base/units.js';
import { refused } from '../../support/scenario/plans.js';

describe('units: durations', () => {
  it.each([
    ['0ms', 0],
    ['250ms', 250],
    ['2s', 2_000],
    ['1.5s', 1_500],
    ['1.005s', 1_005],
    ['10m', 600_000],
    ['500h', 1_800_000_000],
    ['1m30s', 90_000],
    ['300 s', 300_000],
    ['1\u00a0m\u00a030\u202fs', 90_000],
    ['1h0m5s', 3_605_000],
    ['1h 30m', 5_400_000],
    ['1m30.5s', 90_500],
    ['500us', 0.5],
    ['500µs', 0.5],
    ['500μs', 0.5],
    ['2500ns', 0.003],
    ['1.250s', 1_250],
    ['2 s', 2_000],
    ['250MS', 250],
    ['1_000ms', 1_000],
    ['1e3ms', 1_000],
  ])('%s', (text, ms) => {
    expect(parseDuration('--for', text)).toBe(ms);
  });

  it.each([
    ['1,5s', '"1,5s" is not a duration with its unit, such as 250ms or 2s; did you mean 1.5s?'],
    ['1,500ms', '"1,500ms" may mean 1.5ms or 1500ms; write one of them'],
  ])('refused: %s, as commas are read', (text, message) => {
    expect(refused(() => parseDuration('--for', text))).toBe(`--for: ${message}`);
  });

  it.each(['', '5', 's', '-1s', '1s ', '1s2', '.5s', '1.s', 'Infinityms', '1d'])(
    'refused: %j',
    (text) => {
      expect(refused(() => parseDuration('--for', text))).toBe(
        `--for: "${text}" is not a duration with its unit, such as 250ms or 2s`,
      );
    },
  );

  it('refused: a number, more than a timer holds, nothing where there must be some', () => {
    expect(refused(() => parseDuration('--for', 5))).toBe(
      '--for: 5 is not a duration with its unit, such as 250ms or 2s',
    );
    for (const text of ['501h', '1800000001ms', `${'9'.repeat(100)}s`]) {
      expect(refused(() => parseDuration('--for', text))).toBe(
        `--for: "${text}" is not a duration of at most 500h`,
      );
    }
    expect(parsePositiveDuration('--for', '1ms')).toBe(1);
    expect(refused(() => parsePositiveDuration('--for', '0m'))).toBe(
      '--for: "0m" is not a duration above zero',
    );
  });

  it.each([
    [0, '0ms'],
    [0.5, '0.5ms'],
    [999, '999ms'],
    [2_000, '2s'],
    [90_000, '90s'],
    [120_000, '2m'],
    [3_600_000, '1h'],
  ])('%d ms is written %s', (ms, text) => {
    expect(formatDuration(ms)).toBe(text);
  });

  it('a formatted value parses back to itself', () => {
    const microseconds = fc.integer({ min: 0, max: 1_800_000_000_000 });
    fc.assert(
      fc.property(microseconds, (us) => {
        expect(parseDuration('--for', formatDuration(us / 1_000))).toBe(us / 1_000);
      }),
      { seed: 1 },
    );
  });
});

describe('units: sizes', () => {
  it.each<[string | number, number]>([
    ['128', 128],
    [128, 128],
    ['7B', 7],
    ['64KiB', 65_536],
    ['1MiB', 1_048_576],
    ['2GiB', 2_147_483_648],
    ['1kib', 1_024],
    ['64 KiB', 65_536],
    ['64\u00a0KiB', 65_536],
    ['1.5KiB', 1_536],
    ['1e3', 1_000],
    ['64_000', 64_000],
  ])('%j', (text, bytes) => {
    expect(parseSize('--size', text)).toBe(bytes);
  });

  it.each(['', '-1', '0.3KiB', '1.5', '1TiB', '9007199254740992', '9999999999GiB'])(
    'refused: %j',
    (text) => {
      expect(refused(() => parseSize('--size', text))).toBe(
        `--size: "${text}" is not a size in bytes, such as 128 or 64KiB`,
      );
    },
  );

  it.each([
    ['64KB', '"64KB" is not a size in bytes, such as 128 or 64KiB; KB may mean 1000 or 1024 bytes'],
    ['1.000', '"1.000" may mean 1 or 1000; write one of them'],
    ['1.000KiB', '"1.000KiB" may mean 1KiB or 1000KiB; write one of them'],
  ])('refused: %s, which may be two sizes', (text, message) => {
    expect(refused(() => parseSize('--size', text))).toBe(`--size: ${message}`);
  });

  it('a formatted value parses back to itself', () => {
    expect([0, 100, 1_024, 1_536, 3_145_728].map(formatSize)).toEqual([
      '0B',
      '100B',
      '1KiB',
      '1536B',
      '3MiB',
    ]);
    fc.assert(
      fc.property(fc.maxSafeNat(), (bytes) => {
        expect(parseSize('--size', formatSize(bytes))).toBe(bytes);
      }),
      { seed: 1 },
    );
  });
});

describe('units: counts and rates', () => {
  it.each<[string | number, number]>([
    ['100000', 100_000],
    ['1e6', 1_000_000],
    ['1E+6', 1_000_000],
    ['1.5e1', 15],
    ['100_000', 100_000],
    [7, 7],
    [1e21 / 1e15, 1_000_000],
    ['9007199254740991', Number.MAX_SAFE_INTEGER],
  ])('%j', (text, value) => {
    expect(parseCount('--n', text, { min: 1 })).toBe(value);
  });

  it.each([
    '',
    ' 1',
    '_1',
    '1_',
    '1__0',
    '0x10',
    '1.5',
    '-1',
    '1e-1',
    '1e400',
    '9007199254740992',
    'NaN',
    '0',
  ])('refused: %j', (text) => {
    expect(refused(() => parseCount('--n', text, { min: 1 }))).toBe(
      `--n: "${text}" is not a whole number from 1 to 2^53-1`,
    );
  });

  it.each([
    ['1.000', '"1.000" may mean 1 or 1000; write one of them'],
    ['25,500', '"25,500" may mean 25.5 or 25500; write one of them'],
    [1.234, '"1.234" may mean 1.234 or 1234; write one of them'],
    ['1,000,000', '"1,000,000" is not a whole number from 1 to 2^53-1; did you mean 1000000?'],
    ['1.000.000', '"1.000.000" is not a whole number from 1 to 2^53-1; did you mean 1000000?'],
    ["1'000", `"1'000" is not a whole number from 1 to 2^53-1; did you mean 1000?`],
    ['1 000', '"1 000" is not a whole number from 1 to 2^53-1; did you mean 1000?'],
  ])('refused: %s, with a suggestion', (text, message) => {
    expect(refused(() => parseCount('--n', text, { min: 1 }))).toBe(`--n: ${message}`);
  });

  it('the error names the bounds', () => {
    expect(refused(() => parseCount('--n', 8, { min: 0, max: 7 }))).toBe(
      '--n: 8 is not a whole number from 0 to 7',
    );
    expect([undefined, '4e4'].map((rate) => parseRate('--rate', rate))).toEqual([null, 40_000]);
    expect(refused(() => parseRate('--rate', 0))).toBe(
      '--rate: 0 is not a whole number from 1 to 1000000000',
    );
  });
});

describe('units: fractions', () => {
  it('a point is a decimal point, a comma is asked about', () => {
    const factor = (text: unknown): number => parseFactor('f', text, { min: 0.1, max: 10 });
    expect([factor('1.250'), factor(1.25), factor('.5'), factor('2')]).toEqual([
      1.25, 1.25, 0.5, 2,
    ]);
    expect(refused(() => factor('1,250'))).toBe(
      'f: "1,250" may mean 1.25 or 1250; write one of them',
    );
    expect(refused(() => factor('1,5'))).toBe(
      'f: "1,5" is not a factor from 0.1 to 10, such as 1.5; did you mean 1.5?',
    );
    expect(['0.250', '.02', 1, '0', 1e-7].map((text) => parseChance('c', text))).toEqual([
      250_000, 20_000, 1_000_000, 0, 0,
    ]);
    expect(['0,02', '2%', '1.01'].map((text) => refused(() => parseChance('c', text)))).toEqual([
      'c: "0,02" is not a probability from 0 to 1; did you mean 0.02?',
      'c: "2%" is not a probability from 0 to 1; did you mean 0.02?',
      'c: "1.01" is not a probability from 0 to 1',
    ]);
  });
});
