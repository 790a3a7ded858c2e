/** Compares the API reference with the exports, without the cost of running TypeDoc. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import * as library from '../../../src/index.js';
import * as fastCheck from '../../../src/kit/fast-check/index.js';
import * as vitestKit from '../../../src/kit/vitest/index.js';

it.each([
  ['docs/api/lockstep.md', library],
  ['docs/api/lockstep.vitest.md', vitestKit],
  ['docs/api/lockstep.fast-check.md', fastCheck],
])('%s has every exported value; `npm run docs` updates it', (page, exported) => {
  const headings = readFileSync(page, 'utf8').match(/^### .+$/gm) ?? [];
  const documented = headings.map((heading) => heading.replaceAll(/\W/g, ''));
  // `expect` is vitest's own.
  const names = Object.keys(exported).filter((name) => name !== 'expect');
  expect(names.filter((name) => !documented.includes(name))).toEqual([]);
});
