/** The output of a service, with the time at which each line appeared. It is read in parts. */
import { constants } from 'node:buffer';
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import { attempt } from '../../base/errors.js';
import { inOneLine } from '../../base/one-line.js';
import type { Redactor } from '../../base/redactor.js';
import { timestamp } from './clock.js';

const SHOWN_MAX = 400;
const SHOWN_LINES_MAX = 10;
/** Lines of a crash that hide its message: stack frames, and the version that Node adds. */
const FRAME = /^\s+at |^Node\.js v\d/;

/** The service writes to its file directly, so that a kill loses no line. Its size gives the times. */
const SAMPLE_EVERY_MS = 20;
const SAMPLES_MAX = 100_000;
const LINES_MAX = 100_000;
const LINE_FEED = 0x0a;
/** The end of a log that the evidence keeps, in bytes. */
export const KEPT_BYTES = 10 * 1_048_576;
/** A search reads this many bytes at a time. A match of a regular expression may be this long. */
const PART_BYTES = 1_048_576;

export interface LogLine {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly text: string;
}

export class ServiceLog implements Disposable {
  readonly path: string;
  readonly #samples: { readonly size: number; readonly atMs: number }[] = [];
  /** The times of the lines before this offset are forgotten. */
  #timedFrom = 0;
  readonly #timer = setInterval(() => this.sample(), SAMPLE_EVERY_MS).unref();

  constructor(path: string) {
    this.path = path;
  }

  /** In bytes. */
  get size(): number {
    return statSync(this.path, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** The text from the offset on, or its last lines if it has more than `bytesMax`. */
  textFrom(offset: number, bytesMax: number = constants.MAX_STRING_LENGTH): string {
    return attempt(() => readEnd(this.path, offset, bytesMax).bytes.toString()) ?? '';
  }

  /**
   * Returns a function that says whether the log contains the pattern after the offset. Each call
   * reads only what is new.
   */
  search(pattern: string | RegExp, offset: number): () => boolean {
    const overlap = typeof pattern === 'string' ? pattern.length : PART_BYTES;
    const decoder = new StringDecoder();
    let next = offset;
    let text = '';
    let isCut = false;
    let isFound = false;
    return () => {
      const { size } = this;
      if (next === offset) isFound = isIn(pattern, '', false);
      while (!isFound && next < size) {
        const part = readPart(this.path, next, Math.min(size, next + PART_BYTES));
        if (part.length === 0) break;
        next += part.length;
        isCut ||= text.length > overlap;
        text = text.slice(-overlap) + decoder.write(part);
        isFound = isIn(pattern, text, isCut);
      }
      return isFound;
    };
  }

  /** The last lines, each with the time by which it had been written. */
  lines(): LogLine[] {
    this.sample();
    const end = attempt(() => readEnd(this.path, this.#timedFrom, KEPT_BYTES));
    if (end === null) return [];
    const { bytes, offset } = end;
    const lines: LogLine[] = [];
    let from = 0;
    for (const { size, atMs } of this.#samples) {
      while (from < Math.min(size - offset, bytes.length)) {
        const to = bytes.indexOf(LINE_FEED, from) + 1 || bytes.length;
        lines.push({ atMs, text: bytes.toString('utf8', from, to).trimEnd() });
        if (lines.length === 2 * LINES_MAX) lines.splice(0, LINES_MAX);
        from = to;
      }
    }
    return lines.slice(-LINES_MAX);
  }

  /** Notes the time of the lines that have appeared since the last call. */
  sample(): void {
    const { size } = this;
    if (size === this.#samples.at(-1)?.size) return;
    this.#samples.push({ size, atMs: timestamp() });
    if (this.#samples.length < 2 * SAMPLES_MAX) return;
    this.#timedFrom = this.#samples.splice(0, SAMPLES_MAX).at(-1)!.size;
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

/**
 * Reads a file from an offset on. Of more than `bytesMax` it returns the last lines: a line that is
 * cut could show a part of a password. Errors: those of the file system.
 */
export function readEnd(
  path: string,
  from: number,
  bytesMax: number,
): { readonly bytes: Buffer; readonly offset: number } {
  const { size } = statSync(path);
  const offset = Math.max(from, size - bytesMax);
  const bytes = readPart(path, offset, size);
  const cut = offset === from ? 0 : bytes.subarray(0, -1).indexOf(LINE_FEED) + 1;
  return { bytes: bytes.subarray(cut), offset: offset + cut };
}

function readPart(path: string, from: number, to: number): Buffer {
  const bytes = Buffer.allocUnsafe(Math.max(0, to - from));
  const file = openSync(path, 'r');
  try {
    return bytes.subarray(0, readSync(file, bytes, 0, bytes.length, from));
  } finally {
    closeSync(file);
  }
}

/** @param isCut  the text lacks its beginning, so `^` must not match there */
function isIn(pattern: string | RegExp, text: string, isCut: boolean): boolean {
  if (typeof pattern === 'string') return text.includes(pattern);
  if (pattern.sticky && isCut) return false;
  const own = new RegExp(pattern.source, `${pattern.flags.replace('g', '')}g`);
  own.lastIndex = isCut ? 1 : 0;
  return own.test(text);
}

/** The end of a log, for errors. Of several lines each begins with a bar, not with the service's text. */
export function logTail(log: string, redactor: Redactor): string {
  const lines = redactor
    .redact(stripVTControlCharacters(log))
    .split('\n')
    .map((line) => line.trimEnd())
    .filter((line) => line !== '' && !FRAME.test(line))
    .slice(-SHOWN_LINES_MAX)
    .map((line) => (line.length > SHOWN_MAX ? `…${line.slice(-SHOWN_MAX)}` : line))
    .map((line) => inOneLine(line.replaceAll('\t', '  ')));
  if (lines.length === 0) return 'it logged nothing';
  if (lines.length === 1) return `its log ends with: ${lines[0]!}`;
  return ['its log ends with:', ...lines].join('\n  | ');
}
