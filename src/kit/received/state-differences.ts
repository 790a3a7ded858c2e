/** Lists where two unequal states differ, value by value: `totals.alice: 50, expected 40`. */
import { inspect, types } from 'node:util';
import { plain } from '../../base/one-line.js';

export type Equals = (actual: unknown, expected: unknown) => boolean;

const LINES_MAX = 5;
const VALUE_MAX = 80;
/** How many characters of a long value are shown before the first one that differs. */
const CONTEXT = 30;
const MISSING = Symbol('missing');

/** One line for each of the first differences. */
export function differencesIn(state: unknown, expected: unknown, equals: Equals): string[] {
  const lines: string[] = [];
  const visited = new Set<unknown>();
  let count = 0;
  const visit = (found: unknown, wanted: unknown, path: string): void => {
    const before = count;
    const [own, others] = [childrenOf(found), childrenOf(wanted)];
    if (own !== null && others !== null && !visited.has(found)) {
      visited.add(found);
      for (const key of new Set([...own.keys(), ...others.keys()])) {
        const [one, other] = [own, others].map((all) => (all.has(key) ? all.get(key) : MISSING));
        const name = typeof key === 'string' ? key : textOf(key);
        if (!equals(one, other)) visit(one, other, path === '' ? name : `${path}.${name}`);
      }
    }
    // If all children are equal, the values themselves differ, for example in their types.
    if (count > before || ++count > LINES_MAX) return;
    lines.push(`${path === '' ? 'the state' : plain(path)}: ${contrast(found, wanted)}`);
  };
  visit(state, expected, '');
  return count > lines.length ? [...lines, `and ${count - lines.length} more`] : lines;
}

/** Null: the value is shown as a whole. */
function childrenOf(value: unknown): ReadonlyMap<unknown, unknown> | null {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return null;
  if (!types.isMap(value) && !types.isSet(value)) return new Map(Object.entries(value));
  const entries = Array.from(value.entries() as Iterable<[unknown, unknown]>);
  return new Map(entries.map(([key, each]) => [typeof key === 'object' ? textOf(key) : key, each]));
}

/** Both values as text. Of long ones it shows the part where they begin to differ. */
function contrast(found: unknown, wanted: unknown): string {
  const [one, other] = [textOf(found), textOf(wanted)];
  let same = 0;
  while (same < one.length && one[same] === other[same]) same++;
  const from = Math.max(one.length, other.length) > VALUE_MAX ? Math.max(0, same - CONTEXT) : 0;
  const to = from + VALUE_MAX;
  const excerpt = (text: string): string =>
    `${from > 0 ? '…' : ''}${plain(text.slice(from, to))}${text.length > to ? '…' : ''}`;
  return `${excerpt(one)}, expected ${excerpt(other)}`;
}

function textOf(value: unknown): string {
  if (value === MISSING) return 'nothing';
  if (typeof value === 'string') return JSON.stringify(value);
  return inspect(value, { breakLength: Infinity, compact: true });
}
