/**
 * The gaps of a real stream, as `nats stream gaps NAME --json -f --no-progress` prints them: a list
 * of [first, last] pairs, or `{}` and a sentence. A stream can have millions of gaps, so the
 * numbers are read without an object for each. Streaming JSON parsers need gigabytes for them.
 */
import { usageError, type LockstepError } from '../../base/errors.js';
import { isSeq } from '../../base/seq.js';
import type { SeqRange } from '../../core/stream/types.js';
import { parseNamed, type NamedText } from '../../io/json.js';
import { refusal } from '../../io/usage-errors.js';

/** The pattern of a pair within the list: 0 for a number, and the comma before the next pair. */
const PAIR = '[0,0],';
const [TAB, RETURN, SPACE, ZERO, NINE] = [0x09, 0x0d, 0x20, 0x30, 0x39];

/**
 * first, last, first, last, …: ascending, without overlap, in memory that threads share. The first
 * sequence of a stream is a message. Errors: usage, naming the file.
 */
export function readGaps(file: NamedText, stream: SeqRange): Float64Array {
  const { path, text } = file;
  if (/^\s*\{\s*\}/.test(text)) return new Float64Array(0);
  const bounds = numbersIn(text) ?? listedIn(file);
  for (let at = 0; at < bounds.length; at += 2) {
    const [first, last] = [bounds[at]!, bounds[at + 1]!];
    if (!isPair([first, last])) throw strange(path, at / 2, [first, last]);
  }
  sortPairs(bounds);
  for (let at = 0; at < bounds.length; at += 2) {
    const [first, last] = [bounds[at]!, bounds[at + 1]!];
    if (first <= stream.first || last > stream.last) {
      const expected = `a gap within the stream, ${stream.first} to ${stream.last}`;
      throw usageError(path, `[${first}, ${last}]`, expected);
    }
    if (at > 0 && first <= bounds[at - 1]!) {
      throw usageError(path, `[${first}, ${last}]`, 'a gap that overlaps no other');
    }
  }
  return bounds;
}

/**
 * The numbers of a list of pairs. Null: the text holds anything but digits, brackets, commas and
 * white space, or one of them in the wrong place.
 */
function numbersIn(text: string): Float64Array | null {
  const numbers = new Float64Array(new SharedArrayBuffer(16 * pairsIn(text)));
  let size = 0;
  let step = -1;
  let value = -1;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code >= ZERO && code <= NINE) {
      if (PAIR[step] !== '0') return null;
      value = Math.max(0, value) * 10 + code - ZERO;
      continue;
    }
    if (value >= 0) {
      numbers[size++] = value;
      value = -1;
      step++;
    }
    if (code === SPACE || (code >= TAB && code <= RETURN)) continue;
    const mark = text[at];
    const isEnd = mark === ']' && (step === 5 || (step === 0 && size === 0));
    if (isEnd) return text.slice(at + 1).trim() === '' ? numbers : null;
    if (mark !== (step < 0 ? '[' : PAIR[step])) return null;
    step = (step + 1) % PAIR.length;
  }
  return null;
}

/** Counts closing brackets: one for each pair, and one for the list. */
function pairsIn(text: string): number {
  let count = -1;
  for (let at = text.indexOf(']'); at >= 0; at = text.indexOf(']', at + 1)) count++;
  return Math.max(0, count);
}

/** Sorts pairs by their first sequence. Most files are already in order. */
function sortPairs(bounds: Float64Array): void {
  const isRising = bounds.every((seq, at) => at < 2 || at % 2 === 1 || seq >= bounds[at - 2]!);
  if (isRising) return;
  const before = bounds.slice();
  const order = Uint32Array.from({ length: bounds.length / 2 }, (_, at) => at);
  order.sort((one, other) => before[2 * one]! - before[2 * other]!);
  for (const [at, pair] of order.entries()) {
    bounds.set(before.subarray(2 * pair, 2 * pair + 2), 2 * at);
  }
}

/** Reads a list that `numbersIn` cannot read, as long as it is JSON. */
function listedIn(file: NamedText): Float64Array {
  const { path } = file;
  const json = parseNamed(file);
  if (!Array.isArray(json)) {
    throw refusal(path, json, 'the output of nats stream gaps NAME --json');
  }
  const slip = json.findIndex((pair: unknown) => !isPair(pair));
  if (slip >= 0) throw strange(path, slip, json[slip]);
  return Float64Array.from(json.flat() as number[]);
}

function strange(path: string, at: number, pair: unknown): LockstepError {
  const isFlat = Array.isArray(pair) && pair.every((value) => typeof value !== 'object');
  const shown = isFlat ? JSON.stringify(pair) : pair;
  return refusal(`${path}: [${at}]`, shown, 'a pair [first, last] of sequences up to 2^53-1');
}

function isPair(pair: unknown): boolean {
  const [first, last, ...more] = Array.isArray(pair) ? (pair as unknown[]) : [];
  return more.length === 0 && isSeq(first) && isSeq(last) && first <= last;
}
