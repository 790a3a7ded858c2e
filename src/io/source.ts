/**
 * Reads the text of a scenario without interpreting it: data of unknown shape, and the line on
 * which each part was written, so that later errors can name it.
 */
import {
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  parseDocument,
  visit,
  type Alias,
  type Document,
  type Pair,
} from 'yaml';
import { LockstepError } from '../base/errors.js';
import { inOneLine, plain } from '../base/one-line.js';

/**
 * Reads a file that a scenario or a flag names. Throws the file system's errors. The caller knows
 * what kind of file it is, and sets its maximum size.
 */
export type ReadFile = (path: string, bytesMax?: number) => string;

/** A path of the scenario, `faults[0].for` -> where it was written, such as `chaos.yaml:7`. */
export type Where = (path: string) => string;

/** Limit of nested lists and mappings. The options of a module may have some levels. */
const DEPTH_MAX = 500;

/** The path that means standard input. */
export const STANDARD_INPUT = '-';

export interface ScenarioSource {
  readonly raw: unknown;
  readonly where: Where;
}

/** A number whose text may mean another number: `1.000`, and `10,000` between braces. */
export interface DoubtfulNumber {
  readonly path: string;
  readonly text: string;
}

/**
 * Reads the text of a file that a user names. Every command reports its errors in the same words.
 * Errors: usage.
 *
 * @param where  what names the file: `scenario`, `--config`
 */
export function readText(
  where: string,
  path: string,
  readFile: ReadFile,
  bytesMax?: number,
): string {
  if (path === '') throw cannotRead(where, path, null);
  try {
    return readFile(path, bytesMax);
  } catch (error) {
    throw cannotRead(where, path, error);
  }
}

/** @param error  the file system's error, or a usage error that says why the file is not read */
export function cannotRead(where: string, path: string, error: unknown): LockstepError {
  const text = path === '' ? 'no file is named' : `${shownPath(path)}: ${refusalOf(error)}`;
  return new LockstepError('usage', `${where}: ${text}`, { where });
}

/** The name of a file in errors. */
export function shownPath(path: string): string {
  return path === STANDARD_INPUT ? 'standard input' : inOneLine(path);
}

function refusalOf(error: unknown): string {
  if (error instanceof LockstepError) return error.message;
  const { code } = error as { code?: unknown };
  return code === 'ENOENT' ? 'no such file' : `cannot be read (${reasonOf(error)})`;
}

/**
 * Parses YAML, or JSON, which is YAML. `name` is the file's. Errors: usage, if the text is neither.
 */
export function parseSource(
  text: string,
  name: string,
): ScenarioSource & { readonly doubtful: readonly DoubtfulNumber[] } {
  if (text.trim() === '') throw new LockstepError('usage', `${name}: is empty`);
  if (isDeep(text)) {
    throw new LockstepError('usage', `${name}: not valid scenario YAML: nested too deeply`);
  }
  const counter = new LineCounter();
  const options = { lineCounter: counter, prettyErrors: false, logLevel: 'error' } as const;
  try {
    const document = parseDocument(text, options);
    const doubtful = doubtfulIn(document);
    const [fault] = document.errors;
    // `1,000,000` between braces reads as a value and twice the key `000`.
    const isOfNumber = fault?.code === 'DUPLICATE_KEY' && doubtful.some(hasGroups);
    if (fault !== undefined && !isOfNumber) {
      const { line } = counter.linePos(fault.pos[0]);
      const why = fault.code === 'MULTIPLE_DOCS' ? 'a second document' : depthText(fault.message);
      throw new LockstepError('usage', `${name}:${line}: not valid scenario YAML: ${plain(why)}`);
    }
    const stray = strayAliasIn(document);
    if (stray !== undefined) {
      const word = plain(`*${stray.source}`);
      const text = `${word} names no anchor; if it is a subject, write '${word}' in quotes`;
      throw new LockstepError('usage', `${name}:${counter.linePos(stray.range![0]).line}: ${text}`);
    }
    const where: Where = (path) => {
      const offset = offsetOf(document, path);
      return offset === null ? name : `${name}:${counter.linePos(offset).line}`;
    };
    const raw: unknown = document.toJS();
    if (raw === null) throw new LockstepError('usage', `${name}: is empty`);
    return { raw, where, doubtful };
  } catch (error) {
    if (error instanceof LockstepError) throw error;
    throw new LockstepError('usage', `${name}: not valid scenario YAML: ${reasonOf(error)}`);
  }
}

/** YAML takes a subject such as `*.paid` for an alias. */
function strayAliasIn(document: Document): Alias | undefined {
  const anchors = new Set<string | undefined>();
  const strays: Alias[] = [];
  visit(document, {
    Value: (_, { anchor }) => void anchors.add(anchor),
    Alias: (_, alias) => {
      if (!anchors.has(alias.source)) strays.push(alias);
    },
  });
  return strays[0];
}

/** Counts brackets first, since the parser takes minutes for millions of them. */
function isDeep(text: string): boolean {
  let brackets = 0;
  let inLine = 0;
  for (const token of new Lexer().lex(text)) {
    if (token === '[' || token === '{') brackets++;
    else if (token === ']' || token === '}') brackets = Math.max(0, brackets - 1);
    else if (token === '-' || token === '?') inLine++;
    else if (token.startsWith('\n')) inLine = 0;
    if (brackets > DEPTH_MAX || inLine > DEPTH_MAX) return true;
  }
  return false;
}

function doubtfulIn(document: Document): DoubtfulNumber[] {
  const found: DoubtfulNumber[] = [];
  const add = (around: readonly unknown[], text: string): void => {
    found.push({ path: pathOf(around), text });
  };
  visit(document, {
    Scalar: (key, node, around) => {
      const isGrouped =
        typeof node.value === 'number' && /^\d{1,3}\.\d{3}$/.test(node.source ?? '');
      if (isGrouped && key !== 'key') add([...around, node], node.source!);
    },
    // A comma ends a value there, and each group of digits after it reads as a key of its own.
    Pair: (at, pair, around) => {
      const map = around.at(-1);
      const groups = [sourceOf(pair.value)];
      if (!isMap(map) || map.flow !== true || !/^[1-9]\d{0,2}$/.test(groups[0]!)) return;
      for (let next = Number(at) + 1; ; next++) {
        const group = groupOf(map.items[next]);
        if (group === null) break;
        groups.push(group);
      }
      if (groups.length > 1) add([...around, pair, pair.value], groups.join(','));
    },
  });
  return found;
}

/** The three digits of a key without a value; null: it is something else. */
function groupOf(pair: Pair | undefined): string | null {
  const text = pair?.value === null ? sourceOf(pair.key) : '';
  return /^\d{3}$/.test(text) ? text : null;
}

/** Whether the text has more than one comma, as `1,000,000` has. */
function hasGroups({ text }: DoubtfulNumber): boolean {
  return text.split(',').length > 2;
}

function sourceOf(node: unknown): string {
  return isScalar(node) ? String(node.source ?? node.value) : '';
}

/** The path of a part in its document: `faults[2].times`. */
function pathOf(nodes: readonly unknown[]): string {
  return nodes.reduce<string>((path, node, at) => {
    const parent = nodes[at - 1];
    if (isSeq(parent)) return `${path}[${parent.items.indexOf(node)}]`;
    if (!isPair(node)) return path;
    return `${path}${path === '' ? '' : '.'}${sourceOf(node.key)}`;
  }, '');
}

/** The start of the part at a path, or of the innermost part around it that exists. */
function offsetOf(document: Document, path: string): number | null {
  let node: unknown = document.contents;
  let offset: number | null = null;
  for (const part of path.match(/[^.[\]]+/g) ?? []) {
    if (isAlias(node)) node = node.resolve(document);
    if (isMap(node)) {
      const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === part);
      if (pair === undefined) break;
      if (isNode(pair.key) && pair.key.range) [offset] = pair.key.range;
      node = pair.value;
    } else if (isSeq(node)) {
      node = node.items[Number(part)];
      if (!isNode(node)) break;
      if (node.range) [offset] = node.range;
    } else break;
  }
  return offset;
}

function reasonOf(error: unknown): string {
  return plain(depthText(error instanceof Error ? error.message : String(error)));
}

/** A recursive parser reports only that it ran out of stack. */
function depthText(message: string): string {
  return message.startsWith('Maximum call stack') ? 'nested too deeply' : message;
}
