/** Writes a configuration in a form that every version of nats-server reads in the same way. */
import { invariant } from '../../base/errors.js';
import { RAW_BYTES } from './scanner.js';
import { isBlock, isList, isUnset, type Block, type Value } from './values.js';

export interface WrittenConfig {
  readonly text: string;
  /** For each line, from the first: the place in the user's files that it comes from. */
  readonly places: readonly (string | null)[];
}

const INDENT_MAX = 12;
/** What a quoted string cannot hold as it is. */
const ESCAPED = /["\\]|[^ -~\x80-\u{10ffff}]|\p{Surrogate}/gu;

/** @param secrets  `hidden` writes a text for people, which no server should read */
export function writeConfig(root: Block, secrets: 'written' | 'hidden'): WrittenConfig {
  const lines: string[] = [];
  const places: (string | null)[] = [];
  const add = (line: string, place: string | null): void => {
    lines.push(line);
    // A quoted key may contain line ends.
    for (const _ of line.split('\n')) places.push(place);
  };
  const addSettings = (block: Block, indent: string): void => {
    for (const [key, { value, place, isSecret = false }] of block)
      addValue(
        indent,
        `${keyText(key)}: `,
        isSecret && secrets === 'hidden' ? '***' : value,
        place,
      );
  };
  const addValue = (indent: string, head: string, value: Value, place: string | null): void => {
    if (isBlock(value)) {
      add(`${indent}${head}{`, place);
      addSettings(value, deeper(indent));
      add(`${indent}}`, place);
    } else if (isList(value)) {
      add(`${indent}${head}[`, place);
      for (const each of value) addValue(deeper(indent), '', each, place);
      add(`${indent}]`, place);
    } else add(`${indent}${head}${scalarText(value)}`, place);
  };
  addSettings(root, '');
  return { text: `${lines.join('\n')}\n`, places };
}

/** With a limit, so that nesting does not multiply the size of a file. */
function deeper(indent: string): string {
  return `${indent}  `.slice(0, INDENT_MAX);
}

/** Keys have no escapes. One with both kinds of quotes was written without any. */
function keyText(key: string): string {
  if (/^\w+$/.test(key)) return key;
  const quote = ['"', "'"].find((each) => !key.includes(each)) ?? '';
  return `${quote}${key}${quote}`;
}

function scalarText(value: Exclude<Value, Block | readonly Value[]>): string {
  invariant(!isUnset(value), 'an unset variable is refused before it is written');
  if (typeof value === 'object') return value.literal;
  if (typeof value !== 'string') return String(value);
  const escape = (found: string): string =>
    `\\x${(found.charCodeAt(0) % RAW_BYTES).toString(16).padStart(2, '0')}`;
  return `"${value.replace(ESCAPED, escape)}"`;
}
