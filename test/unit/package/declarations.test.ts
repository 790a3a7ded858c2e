/** The types that users import need no types of Node or of the NATS client. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const ENTRIES = ['index', 'kit/vitest/index', 'kit/fast-check/index'];
/** Their own types stand alone, and a user has them. */
const ALLOWED = ['vitest', 'fast-check', 'zod'];

/** Imports of packages in a declaration file, and in all that it imports: `FILE: PACKAGE`. */
function packagesOf(path: string, seen: Set<string>): string[] {
  if (seen.has(path)) return [];
  seen.add(path);
  const text = readFileSync(path, 'utf8');
  const names = [...text.matchAll(/(?:from |import\(|import )'([^']+)'/g)].map(([, name]) => name!);
  return names.flatMap((name) =>
    name.startsWith('.')
      ? packagesOf(join(dirname(path), name.replace(/\.js$/, '.d.ts')), seen)
      : `${path}: ${name}`,
  );
}

it.each(ENTRIES)('%s', (entry) => {
  const found = packagesOf(`dist/src/${entry}.d.ts`, new Set());
  expect(found.filter((each) => !ALLOWED.includes(each.split(': ')[1]!))).toEqual([]);
});
