/** The comparison with a real server is in test/integration/nats/servers/config-reading.test.ts. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LockstepError } from '../../../../src/base/errors.js';
import { writeConfig } from '../../../../src/nats/config/write.js';
import { configTexts, damagedTexts } from '../../../support/nats/config-text.js';
import { parsed, plainValue } from '../../../support/nats/config-values.js';
import { runsIn } from '../../../support/runs.js';

const RUNS = { numRuns: 300 * runsIn(process.env, 1), seed: 1 };

describe("a server's configuration: reading", () => {
  it.each([
    ['a: 1, b = 2kb; c 3M', { a: 1n, b: 2_048n, c: 3_000_000n }],
    ['a: 9223372036854775807', { a: 9_223_372_036_854_775_807n }],
    ['{ "a": { "b": ["c", true] } }', { a: { b: ['c', true] } }],
    ['a { b: 1 }\na { c: 2 }', { a: { c: 2n } }],
    ['a: 1\nb { a: 2, c: $a }\nd: $a', { a: 1n, b: { a: 2n, c: 2n }, d: 1n }],
    ['a: $MORE, b: "$MORE", c: $NONE', { a: 8_388_608n, b: '$MORE', c: { unset: 'NONE' } }],
    ['a: $toString', { a: { unset: 'toString' } }],
    ['a: 1 }\n', { a: 1n }],
  ])('%j', (text, values) => {
    expect(plainValue(parsed(text))).toEqual(values);
  });

  it('an include counts from its own file, and sees no outer variable', () => {
    const files = { 'in/a.conf': 'INCLUDE /b.conf', 'in/b.conf': '\nb: $v' };
    const config = parsed('v: 1\ninclude in/a.conf', files);
    expect(config.get('b')).toMatchObject({ value: { unset: 'v' }, place: 'in/b.conf:2' });
  });

  it.each([
    ['\na {\nb: 1\n', 'nats.conf:2: the closing } is missing'],
    ['a: "sesame\n', 'nats.conf:1: the closing " is missing'],
    ['a: open sesame', 'nats.conf:1: text follows the value; add a comma, or put the value in'],
    ['a: "C:\\sesame"', 'nats.conf:1: unknown escape'],
    ['a: 12-sesame', 'nats.conf:1: this is not a number or a date'],
    ['a: 9223372036854775808', 'nats.conf:1: the number needs more than 64 bits'],
    ['a: [/sesame]', 'nats.conf:1: put a path in a list in quotes'],
    ['a { b }', 'nats.conf:1: the value is missing'],
    ['a: 1\n\0', 'nats.conf:2: a NUL character'],
    ['include none.conf', 'nats.conf:1: include: none.conf: no such file'],
  ])('%j is refused without its text', (text, message) => {
    expect(() => parsed(text)).toThrow(message);
    expect(() => parsed(text)).not.toThrow('sesame');
  });

  const repeated = (count: number, line: (at: number) => string): string =>
    Array.from({ length: count }, (_, at) => line(at)).join('\n');

  it.each([
    ['blocks', 'a {'.repeat(100_000), 'nested more than 64 deep'],
    ['variables in lists', `v0: 1\n${repeated(99, (at) => `v${at + 1}: [$v${at}]`)}`, '64 deep'],
    ['a file that includes itself', 'include self.conf', '64 deep'],
    ['includes', repeated(2_000, () => 'include empty.conf'), 'more than 1,000 files'],
    [
      'values',
      `v0: 1\n${repeated(40, (at) => `v${at + 1}: [$v${at}, $v${at}]`)}`,
      '2,000,000 values',
    ],
    ['text', `v: "${'x'.repeat(1_000_000)}"\nw: [${'$v,'.repeat(100)}]`, 'larger than 64'],
  ])('the limit on %s', (_, text, message) => {
    const files = { 'self.conf': 'include self.conf', 'empty.conf': '' };
    expect(() => parsed(text, files)).toThrow(message);
  });

  it('what is written reads the same', () => {
    const property = fc.property(configTexts, ({ text, more }) => {
      const config = parsed(text, { 'more.conf': more });
      expect(plainValue(parsed(writeConfig(config, 'written').text))).toEqual(plainValue(config));
    });
    fc.assert(property, RUNS);
  });

  it('bytes that are not UTF-8 are written again', () => {
    expect(writeConfig(parsed('key: "\\xff\\x00é"'), 'written').text).toBe('key: "\\xff\\x00é"\n');
  });

  it('a damaged text is read, or refused in one line with its place', () => {
    const property = fc.property(damagedTexts, ({ text, more }) => {
      try {
        parsed(text, { 'more.conf': more });
      } catch (error) {
        expect(error).toBeInstanceOf(LockstepError);
        const message = expect.stringMatching(/^\w+\.conf:\d+: [^\n]+$/);
        expect(error).toMatchObject({ code: 'usage', message });
      }
    });
    fc.assert(property, RUNS);
  });
});
