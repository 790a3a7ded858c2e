/** The types that users see need no types of Node: a TypeScript project may have none of them. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const ENTRIES = ['index', 'kit/vitest/index', 'kit/fast-check/index'];

/** The built declarations that an entry imports, also through others. */
function declarationsOf(entry: string): string[] {
  const found = new Set<string>();
  const open = [join('dist/src', `${entry}.d.ts`)];
  for (let file = open.pop(); file !== undefined; file = open.pop()) {
    if (found.has(file)) continue;
    found.add(file);
    for (const [, path] of readFileSync(file, 'utf8').matchAll(
      /(?:from |import\()'(\.[^']+)\.js'/g,
    )) {
      open.push(join(dirname(file), `${path}.d.ts`));
    }
  }
  return [...found];
}

it.each(ENTRIES)('%s: its declarations name nothing of Node', (entry) => {
  const files = declarationsOf(entry);
  expect(files.length).toBeGreaterThan(1);
  const needing = files.filter((file) => {
    return /\bNodeJS\.|\bBuffer\b|from 'node:|import\('node:/.test(readFileSync(file, 'utf8'));
  });
  expect(needing).toEqual([]);
});
