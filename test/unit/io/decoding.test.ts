import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeText } from '../../../src/io/decoding.js';
import { refused } from '../../support/scenario/plans.js';

const TEXT = 'name: größer 𝑥\nseed: 1\n';
const utf8 = Buffer.from(TEXT);
const little = Buffer.from(TEXT, 'utf16le');
const big = Buffer.from(little).swap16();

function marked(mark: string, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from(mark, 'hex'), body]);
}

describe('decoding: a file as people save it', () => {
  it.each([
    ['UTF-8', utf8],
    ['UTF-8 with its mark', marked('efbbbf', utf8)],
    ['UTF-16 LE', little],
    ['UTF-16 LE with its mark', marked('fffe', little)],
    ['UTF-16 BE', big],
    ['UTF-16 BE with its mark', marked('feff', big)],
    ['line ends of Windows', Buffer.from(TEXT.replaceAll('\n', '\r\n'))],
    ['line ends of old Macs', Buffer.from(TEXT.replaceAll('\n', '\r'))],
    ['both, in UTF-16', Buffer.from('name: größer 𝑥\r\nseed: 1\r', 'utf16le')],
  ])('%s', (_title, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT);
  });

  it('nothing, with and without a mark', () => {
    expect([decodeText(Buffer.alloc(0)), decodeText(marked('fffe', Buffer.alloc(0)))]).toEqual([
      '',
      '',
    ]);
  });

  it.each([
    ['a legacy code page, after a line of UTF-8', 'a: ö\n', 2],
    ['the same with line ends of Windows', 'a: ö\r\nb: 1\r\n', 3],
    ['the same with line ends of old Macs', 'a: ö\rb: 1\r', 3],
  ])('refused: %s', (_title, before, line) => {
    const bytes = Buffer.concat([Buffer.from(before), Buffer.from('name: café\nx', 'latin1')]);
    expect(refused(() => decodeText(bytes))).toBe(
      `line ${line} is not UTF-8 but a legacy code page, such as Windows-1252; ` +
        'save it as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8',
    );
  });

  it.each([
    ['half a letter of UTF-16', marked('fffe', Buffer.from('6100d8', 'hex')), 'is damaged UTF-16'],
    ['UTF-32', marked('fffe0000', Buffer.from('61000000', 'hex')), 'is UTF-32'],
    ['UTF-32 BE', marked('0000feff', Buffer.from('00000061', 'hex')), 'is UTF-32'],
  ])('refused: %s', (_title, bytes, why) => {
    expect(refused(() => decodeText(bytes))).toBe(`${why}: save it as UTF-8`);
  });

  it('refused: binary data', () => {
    expect(refused(() => decodeText(Buffer.from('89504e470d0a1a0a0000', 'hex')))).toBe(
      'is not text',
    );
  });

  it('any text comes back from each encoding; any bytes are text or one line', () => {
    const text = fc.string({ unit: 'grapheme' }).map((drawn) => `a${drawn.replaceAll('\r', '')}`);
    fc.assert(
      fc.property(text, fc.uint8Array({ maxLength: 64 }), (whole, bytes) => {
        const wide = Buffer.from(whole, 'utf16le');
        expect(decodeText(Buffer.from(whole))).toBe(whole);
        expect(decodeText(marked('fffe', wide))).toBe(whole);
        expect(decodeText(marked('feff', Buffer.from(wide).swap16()))).toBe(whole);
        try {
          decodeText(Buffer.from(bytes));
        } catch (error) {
          expect(error).toMatchObject({ code: 'usage', message: /^[ -~]+$/ });
        }
      }),
      { seed: 1, numRuns: 500 },
    );
  });
});
