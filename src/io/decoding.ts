/**
 * Decodes the bytes of a text file: UTF-8 or UTF-16, with or without a byte order mark, with the
 * line ends of any system. Other encodings are refused, since a guess may change the text.
 */
import { isUtf8 } from 'node:buffer';
import { LockstepError } from '../base/errors.js';

interface Encoding {
  readonly label: 'utf-8' | 'utf-16le' | 'utf-16be';
  /** Length of the byte order mark in bytes. */
  readonly mark: number;
}

const LINE = /[^\r\n]*(?:\r\n?|\n|$)/g;

/** Turns every line end into a line feed. Errors: usage, with the line that cannot be read. */
export function decodeText(bytes: Buffer): string {
  const { label, mark } = encodingOf(bytes);
  const body = bytes.subarray(mark);
  if (label === 'utf-8' && !isUtf8(body)) throw foreign(body);
  const text = label === 'utf-8' ? body.toString() : wideText(body, label);
  return text.includes('\r') ? text.replaceAll(/\r\n?/g, '\n') : text;
}

/** Looks at the first four bytes. UTF-16 without a mark has a zero byte in its first letter. */
export function encodingOf(bytes: Uint8Array): Encoding {
  const [first, second, third, fourth] = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return { label: 'utf-8', mark: 3 };
  const isWide = first === 0xff && second === 0xfe && third === 0 && fourth === 0;
  if (isWide || (first === 0 && second === 0 && third === 0xfe && fourth === 0xff)) {
    throw new LockstepError('usage', 'is UTF-32: save it as UTF-8');
  }
  if (first === 0xff && second === 0xfe) return { label: 'utf-16le', mark: 2 };
  if (first === 0xfe && second === 0xff) return { label: 'utf-16be', mark: 2 };
  if (first !== 0 && second === 0) return { label: 'utf-16le', mark: 0 };
  if (first === 0 && second !== undefined && second !== 0) return { label: 'utf-16be', mark: 0 };
  return { label: 'utf-8', mark: 0 };
}

function wideText(body: Buffer, label: 'utf-16le' | 'utf-16be'): string {
  try {
    return new TextDecoder(label, { fatal: true, ignoreBOM: true }).decode(body);
  } catch {
    throw new LockstepError('usage', 'is damaged UTF-16: save it as UTF-8');
  }
}

/**
 * Finds the first line that is not UTF-8. No byte of a longer UTF-8 character ends a line, so each
 * line can be checked alone.
 */
function foreign(body: Buffer): LockstepError {
  if (body.includes(0)) return new LockstepError('usage', 'is not text');
  let line = 0;
  for (const [text] of body.toString('latin1').matchAll(LINE)) {
    line++;
    if (!isUtf8(Buffer.from(text, 'latin1'))) break;
  }
  const how = 'save it as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8';
  const text = `line ${line} is not UTF-8 but a legacy code page, such as Windows-1252; ${how}`;
  return new LockstepError('usage', text);
}
