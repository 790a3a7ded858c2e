/**
 * The words of a nats-server's configuration: keys, strings and numbers. Upstream: conf/lex.go.
 * Errors never quote the text, because it may hold a password.
 */
import { LockstepError } from '../../base/errors.js';
import type { Literal } from './values.js';

/** `$NAME`, without quotes. */
export interface Reference {
  readonly variable: string;
}

export type Scalar = string | boolean | bigint | Literal;

/** A byte above 127 from `\xNN` is kept as the lone surrogate at this offset, which no text has. */
export const RAW_BYTES = 0xdc00;

const SPACE = /\p{White_Space}*/uy;
const BLANKS = /[ \t]*/y;
const COMMENT = /(?:#|\/\/)[^\n]*/y;
const BARE_KEY = /[^\p{White_Space}:=/][^\p{White_Space}:=]*/uy;
const BARE_TEXT = /[^\n \t;,\]}'\\]*/y;
const QUOTED_TEXT = /[^"\\]*/y;
const BARE_PATH = /[^\n \t;}'[{(\\\d-][^\n \t;}']*/y;
const ESCAPE = /\\(?:[tnr"\\]|x[\da-fA-F]{2})/y;
const ESCAPED: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r' };
const DATE = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/y;
const ADDRESS = /-?\d+\.\d+\.[\d.:-]*/y;
const FLOAT = /-?\d+\.\d+/y;
const INTEGER = /-?\d+/y;
const UNIT = /[kmgtpe][bi]*/iy;
const UNITS = 'kmgtpe';
const NUMBER_ENDS = '\n \t;,}';
const TRUE = /^(?:true|yes|on)$/i;
const FALSE = /^(?:false|no|off)$/i;
/** The hash of a password may stand without quotes. */
const BCRYPT = '$2a$';
const QUOTE_IT = 'put the value in quotes';

export class Scanner {
  readonly #text: string;
  readonly #name: string;
  #at = 0;
  /** Lines are counted up to this position. */
  #counted = 0;
  #line = 1;

  /** @param name  of the file, in errors */
  constructor(text: string, name: string) {
    this.#text = text;
    this.#name = name;
    if (!text.includes('\0')) return;
    this.#at = text.indexOf('\0');
    throw this.error('a NUL character is not text; remove it');
  }

  /** The next character; empty at the end. */
  get next(): string {
    return this.#text.charAt(this.#at);
  }

  get position(): number {
    return this.#at;
  }

  /** `nats.conf:3`. */
  get place(): string {
    for (; this.#counted < this.#at; this.#counted++)
      if (this.#text[this.#counted] === '\n') this.#line++;
    return `${this.#name}:${this.#line}`;
  }

  error(text: string, place = this.place): LockstepError {
    return new LockstepError('usage', `${place}: ${text}`);
  }

  /** Passes the next character if it is one of these. */
  take(characters: string): boolean {
    const isTaken = this.next !== '' && characters.includes(this.next);
    if (isTaken) this.#at++;
    return isTaken;
  }

  skipSpace(): void {
    this.#match(SPACE);
  }

  skipBlanks(): void {
    this.#match(BLANKS);
  }

  skipSpaceAndComments(): void {
    do this.skipSpace();
    while (this.#match(COMMENT) !== null);
  }

  /** Stops before the end of the line. */
  skipBlanksAndComment(): void {
    this.skipBlanks();
    this.#match(COMMENT);
  }

  /** Null: the keyword `include`. */
  key(): string | null {
    const quoted = this.#verbatim(`"'`);
    if (quoted !== null) return quoted;
    const key = this.#match(BARE_KEY);
    if (key === null) throw this.error(`expected a key, found ${this.next}`);
    return key.toLowerCase() === 'include' && /\s/.test(this.next) ? null : key;
  }

  /** The file after `include`. */
  path(): string {
    this.skipBlanks();
    const path = this.#verbatim(`"'`) ?? this.#match(BARE_PATH);
    if (path === null) throw this.error('include needs the name of a file, in quotes');
    return path;
  }

  scalar(): Scalar | Reference {
    if (this.next === '\n') throw this.error('the value is missing');
    if (this.next === '.') throw this.error(`a value cannot begin with a dot; ${QUOTE_IT}`);
    if (this.next === '"') return this.#quoted();
    if (this.next === '(') return this.#lines();
    return this.#verbatim("'") ?? (/[\d-]/.test(this.next) ? this.#number() : this.#bare(''));
  }

  #match(pattern: RegExp): string | null {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0] ?? null;
    if (found !== null) this.#at += found.length;
    return found;
  }

  /** Text in one of these quotes, without escapes; null: no such quote follows. */
  #verbatim(quotes: string): string | null {
    const quote = this.next;
    return this.take(quotes) ? this.#upTo(quote, `the closing ${quote} is missing`) : null;
  }

  /** Text in parentheses. The closing one stands alone on its line. */
  #lines(): string {
    this.#at++;
    const text = this.#upTo('\n)\n', 'the closing ) is missing; it needs a line of its own');
    this.#at--;
    return `${text}\n`;
  }

  #upTo(end: string, ifMissing: string): string {
    const from = this.#at;
    const to = this.#text.indexOf(end, from);
    if (to === -1) throw this.error(ifMissing);
    this.#at = to + end.length;
    return this.#text.slice(from, to);
  }

  #quoted(): string {
    const { place } = this;
    this.#at++;
    const text = this.#withEscapes(QUOTED_TEXT);
    if (this.take('"')) return text;
    throw this.error('the closing " is missing', place);
  }

  /** @param start  what was read of the word already */
  #bare(start: string): Scalar | Reference {
    const from = this.#at;
    const rest = this.#withEscapes(BARE_TEXT);
    const hasEscapes = rest.length < this.#at - from;
    const word = start + rest;
    if (this.take("'") || hasEscapes) return word;
    if (TRUE.test(word) || FALSE.test(word)) return TRUE.test(word);
    return word.startsWith('$') && !word.startsWith(BCRYPT) ? { variable: word.slice(1) } : word;
  }

  #withEscapes(plainText: RegExp): string {
    let text = this.#match(plainText)!;
    while (this.next === '\\') {
      const escape = this.#match(ESCAPE);
      if (escape === null) throw this.error('unknown escape; write a backslash as \\\\');
      text += unescaped(escape) + this.#match(plainText)!;
    }
    return text;
  }

  /** A word that begins like a number is a string if it does not end like one. */
  #number(): Scalar | Reference {
    const address = this.#match(ADDRESS);
    if (address !== null) return address;
    const literal = this.#match(DATE) ?? this.#match(FLOAT);
    if (literal !== null) return { literal };
    const digits = this.#match(INTEGER);
    if (digits === null || this.next === '.' || this.next === '-')
      throw this.error(`this is not a number or a date; ${QUOTE_IT}`);
    const unit = this.#match(UNIT) ?? '';
    const { next } = this;
    if (NUMBER_ENDS.includes(next) || (unit === '' && digits.startsWith('-')))
      return this.#integer(digits, unit.toLowerCase());
    if (unit !== '') return this.#bare(digits + unit);
    // The server takes any character after the digits into the string, even a `]`.
    this.#at++;
    return this.#bare(digits + next);
  }

  #integer(digits: string, unit: string): bigint {
    const significant = digits.replace(/^(-?)0+(?=\d)/, '$1');
    const value = significant.length > 20 ? null : BigInt(significant);
    if (value === null || BigInt.asIntN(64, value) !== value)
      throw this.error(`the number needs more than 64 bits; ${QUOTE_IT}`);
    if (unit === '') return value;
    if (!/^.(?:b|i|ib)?$/.test(unit)) throw this.error(`unknown unit; write MB, or ${QUOTE_IT}`);
    const power = BigInt(UNITS.indexOf(unit.charAt(0)) + 1);
    return BigInt.asIntN(64, value * (unit.length === 1 ? 1_000n : 1_024n) ** power);
  }
}

function unescaped(escape: string): string {
  const letter = escape.charAt(1);
  if (letter !== 'x') return ESCAPED[letter] ?? letter;
  const byte = Number.parseInt(escape.slice(2), 16);
  return String.fromCharCode(byte < 0x80 ? byte : RAW_BYTES + byte);
}
