/** Which source a message came from, by its header, and what is left of its headers without that. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseSourceHeader } from '../../../../src/verify/sources/source-header.js';

const block = (lines: readonly string[]): Buffer =>
  Buffer.from(['NATS/1.0', ...lines, '', ''].join('\r\n'));

it.each([
  ['EU 7 > > eu.a', { index: 'EU', seq: 7, rules: '> >', subject: 'eu.a' }],
  ['EU:x1y2 7 eu.a one.> eu.a ident', { index: 'EU:x1y2', seq: 7, rules: 'eu.a one.>' }],
  ['EU 7 a\fb c\f>', { rules: 'a\fb c\f>', subject: null }],
  ['EU 7', { index: 'EU', seq: 7, rules: null }],
])('reads %j', (text, header) => {
  expect(parseSourceHeader(block([`Nats-Stream-Source: ${text}`]))).toMatchObject(header);
});

it.each(['EU seven > >', 'EU 7x', ''])('refuses %j', (text) => {
  expect(parseSourceHeader(block([`Nats-Stream-Source: ${text}`]))).toBeNull();
});

it('keeps all other headers, byte for byte', () => {
  const lines = fc.array(fc.string({ unit: 'grapheme' }).map((value) => `X: ${value}`));
  const property = fc.property(lines, lines, fc.maxSafeNat(), (before, after, seq) => {
    const header = parseSourceHeader(
      block([...before, `Nats-Stream-Source: A ${seq} > >`, ...after]),
    )!;
    const others = [...before, ...after];
    expect(header.seq).toBe(seq);
    expect(Buffer.from(header.rest)).toEqual(others.length === 0 ? Buffer.alloc(0) : block(others));
  });
  fc.assert(property, { seed: 1, numRuns: 50 });
});
