/**
 * Reads a nats-server's configuration as the server does, with its includes and variables.
 * Upstream: conf/parse.go. npm has no maintained parser for this format.
 */
import { dirname, join } from 'node:path';
import { INPUT_BYTES_MAX } from '../../base/limits.js';
import { plain } from '../../base/one-line.js';
import { grouped } from '../../base/text.js';
import { formatSize } from '../../base/units.js';
import type { Environment } from '../../io/environment.js';
import { readText, type ReadFile } from '../../io/source.js';
import { Scanner } from './scanner.js';
import type { Block, Setting, Value } from './values.js';

/** Blocks, lists, includes and variables of the environment each count as a level. */
const DEPTH_MAX = 64;
const INCLUDES_MAX = 1_000;
const VALUES_MAX = 2_000_000;

export interface ConfigSource {
  readonly text: string;
  /** Its name in errors. */
  readonly name: string;
  /** Included files are relative to this folder. */
  readonly dir: string;
}

export interface Surroundings {
  readonly env: Environment;
  readonly readFile: ReadFile;
}

/** Errors: usage, with the file and line. */
export function parseConfig(source: ConfigSource, surroundings: Surroundings): Block {
  const totals = { characters: 0, values: 0, includes: 0, deepest: 0 };
  return new Parser(source, { ...surroundings, totals }, 0).parse();
}

/** A variable counts again with each use, so that a small file cannot grow without limit. */
interface Extent {
  readonly characters: number;
  readonly values: number;
  readonly height: number;
}

type Scope = Map<string, Setting & Extent>;

interface Shared extends Surroundings {
  readonly totals: { characters: number; values: number; includes: number; deepest: number };
}

class Parser {
  readonly #scanner: Scanner;
  readonly #dir: string;
  readonly #shared: Shared;
  /** The open blocks, innermost last. An included file does not see those around it. */
  readonly #scopes: Scope[] = [];
  #depth: number;

  constructor({ text, name, dir }: ConfigSource, shared: Shared, depth: number) {
    this.#scanner = new Scanner(text, name);
    this.#dir = dir;
    this.#shared = shared;
    this.#depth = depth;
  }

  /** Braces around the settings are optional, which makes JSON a valid configuration. */
  parse(): Scope {
    const scanner = this.#scanner;
    const root: Scope = new Map();
    this.#scopes.push(root);
    let isInBraces = false;
    for (;;) {
      scanner.skipSpaceAndComments();
      if (scanner.next === '') return root;
      if (!isInBraces && scanner.take('{')) isInBraces = true;
      else if (scanner.take('}')) {
        if (!isInBraces) this.#expectEnd();
        isInBraces = false;
      } else {
        this.#setting(root);
        if (this.#endValue('\n;,', '}')) isInBraces = false;
      }
    }
  }

  /** A server overlooks one brace too many at the end of a file. */
  #expectEnd(): void {
    const { place } = this.#scanner;
    this.#scanner.skipSpace();
    if (this.#scanner.next !== '') throw this.#scanner.error('this } closes nothing', place);
  }

  #setting(scope: Scope): void {
    const scanner = this.#scanner;
    const { totals } = this.#shared;
    const { place } = scanner;
    const key = scanner.key();
    if (key === null) {
      for (const [name, setting] of this.#include(scanner.path())) scope.set(name, setting);
      return;
    }
    scanner.skipSpace();
    const hasSeparator = scanner.take(':=');
    const isNested = this.#scopes.length > 1;
    if (isNested) scanner.skipSpace();
    if (isNested ? ',}'.includes(scanner.next) : scanner.next === '' && !hasSeparator)
      throw scanner.error('the value is missing', place);
    const before = { ...totals };
    totals.deepest = this.#depth;
    const value = this.#value();
    scope.set(key, {
      value,
      place,
      characters: totals.characters - before.characters,
      values: totals.values - before.values,
      height: totals.deepest - this.#depth,
    });
    totals.deepest = Math.max(totals.deepest, before.deepest);
    this.#count({ characters: key.length, values: 0, height: 0 });
  }

  #value(): Value {
    const scanner = this.#scanner;
    scanner.skipBlanks();
    const { place, position } = scanner;
    if (scanner.take('{')) return this.#nested(() => this.#block(place));
    if (scanner.take('[')) return this.#nested(() => this.#list(place));
    const scalar = scanner.scalar();
    this.#count({ characters: scanner.position - position, values: 1, height: 0 });
    const isReference = typeof scalar === 'object' && 'variable' in scalar;
    return isReference ? this.#variable(scalar.variable) : scalar;
  }

  #block(place: string): Block {
    const scope: Scope = new Map();
    this.#scopes.push(scope);
    while (!this.#closes('}', place)) {
      this.#setting(scope);
      if (this.#endValue('\n;,', '}')) break;
    }
    this.#scopes.pop();
    return scope;
  }

  #list(place: string): Value[] {
    const values: Value[] = [];
    while (!this.#closes(']', place)) {
      if (this.#scanner.next === ',') throw this.#scanner.error('a value is missing before ,');
      if (this.#scanner.next === '/') throw this.#scanner.error('put a path in a list in quotes');
      values.push(this.#value());
      if (this.#endValue('\n,', ']')) break;
    }
    return values;
  }

  #closes(bracket: string, openedAt: string): boolean {
    const scanner = this.#scanner;
    scanner.skipSpaceAndComments();
    if (scanner.next === '') throw scanner.error(`the closing ${bracket} is missing`, openedAt);
    return scanner.take(bracket);
  }

  /** Returns whether the bracket followed the value. */
  #endValue(separators: string, bracket: string): boolean {
    const scanner = this.#scanner;
    scanner.skipBlanksAndComment();
    if (scanner.take(bracket)) return true;
    if (scanner.take(separators) || scanner.next === '') return false;
    throw scanner.error('text follows the value; add a comma, or put the value in quotes');
  }

  /** A variable is an earlier setting of an open block, or else comes from the environment. */
  #variable(name: string): Value {
    const setting = this.#scopes.findLast((scope) => scope.has(name))?.get(name);
    if (setting !== undefined) {
      setting.isVariable = true;
      this.#count(setting);
      return setting.value;
    }
    const { env } = this.#shared;
    if (!Object.hasOwn(env, name)) return { unset: name };
    const text = `value=${env[name] ?? ''}`;
    const source = { text, name: `the environment variable ${plain(name)}`, dir: '.' };
    return this.#parseOther(source).get('value')!.value;
  }

  #include(name: string): Scope {
    const { totals, readFile } = this.#shared;
    if (++totals.includes > INCLUDES_MAX)
      throw this.#scanner.error(`more than ${grouped(INCLUDES_MAX)} files are included`);
    // As in the server, even an absolute path counts from the including file.
    const path = join(this.#dir, name);
    const text = readText(`${this.#scanner.place}: include`, path, readFile);
    this.#count({ characters: text.length, values: 0, height: 0 });
    return this.#parseOther({ text, name: plain(path), dir: dirname(path) });
  }

  #parseOther(source: ConfigSource): Scope {
    return this.#nested(() => new Parser(source, this.#shared, this.#depth).parse());
  }

  #nested<T>(parse: () => T): T {
    this.#count({ characters: 0, values: 1, height: 1 });
    this.#depth++;
    const parsed = parse();
    this.#depth--;
    return parsed;
  }

  /** Errors: usage, beyond a limit. */
  #count({ characters, values, height }: Extent): void {
    const { totals } = this.#shared;
    totals.characters += characters;
    totals.values += values;
    totals.deepest = Math.max(totals.deepest, this.#depth + height);
    const refuse = (text: string): never => {
      throw this.#scanner.error(text);
    };
    if (totals.deepest > DEPTH_MAX)
      refuse(`blocks, includes and variables are nested more than ${DEPTH_MAX} deep`);
    if (totals.values > VALUES_MAX) refuse(`there are more than ${grouped(VALUES_MAX)} values`);
    if (totals.characters > INPUT_BYTES_MAX)
      refuse(`with its includes and variables it is larger than ${formatSize(INPUT_BYTES_MAX)}`);
  }
}
