/** Lists where two states differ, value by value: `totals.alice: 50, expected 40`. */
import { plain } from '../../base/one-line.js';

const LINES_MAX = 5;
const VALUE_MAX = 80;
/** Of a value with children, which are listed on their own. No text is empty. */
const PARENT = '';

/** One line for each of the first differences. */
export function differencesIn(state: unknown, expected: unknown): string[] {
  const [found, wanted] = [valuesOf(state), valuesOf(expected)];
  const paths = [...new Set([...found.keys(), ...wanted.keys()])];
  // An empty mapping on one side: the values that the other side has in it are the difference.
  const isFilled = (path: string): boolean =>
    [found, wanted].some((values) => values.get(path) === PARENT);
  const others = paths.filter((path) => !isFilled(path) && found.get(path) !== wanted.get(path));
  const lines = others.slice(0, LINES_MAX).map((path) => {
    const where = path === '' ? 'the state' : plain(path);
    return `${where}: ${found.get(path) ?? 'nothing'}, expected ${wanted.get(path) ?? 'nothing'}`;
  });
  const more = others.length - lines.length;
  return more > 0 ? [...lines, `and ${more} more`] : lines;
}

/** The text of every value by its path, and `PARENT` for those with children. */
function valuesOf(state: unknown): Map<string, string> {
  const values = new Map<string, string>();
  const seen = new Set<object>();
  const visit = (value: unknown, path: string): void => {
    const entries = entriesOf(value);
    if (entries === null || entries.length === 0 || seen.has(value as object)) {
      values.set(path, textOf(value));
      return;
    }
    seen.add(value as object);
    values.set(path, PARENT);
    for (const [key, each] of entries) visit(each, path === '' ? key : `${path}.${key}`);
  };
  visit(state, '');
  return values;
}

/** Null: the value has no children. */
function entriesOf(value: unknown): [string, unknown][] | null {
  if (value instanceof Map) return [...value].map(([key, each]) => [String(key), each]);
  if (value instanceof Set) return [...value].map((each, at) => [String(at), each]);
  if (typeof value !== 'object' || value === null || value instanceof Date) return null;
  return Object.entries(value);
}

function textOf(value: unknown): string {
  if (typeof value === 'bigint') return `${value}n`;
  const text = value instanceof Map || value instanceof Set ? '{}' : JSON.stringify(value);
  const shown = plain(text ?? typeof value);
  return shown.length > VALUE_MAX ? `${shown.slice(0, VALUE_MAX)}...` : shown;
}
