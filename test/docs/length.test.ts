/** The manual stays short enough to read in one sitting. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { MANUAL } from './blocks.js';
import { PARTS, withPart } from './tables.js';

const WORDS_MAX = 10_000;

/**
 * A word is anything between spaces that has a letter or digit, so the bars of a table do not count.
 * Headings, tables and code blocks count, unless tables.ts generates them.
 */
function wordsOf(page: string): number {
  return PARTS.filter((part) => part.page === page)
    .reduce((text, part) => withPart(text, { ...part, text: '' }), readFileSync(page, 'utf8'))
    .split(/\s+/)
    .filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

it(`the manual has at most ${WORDS_MAX} words`, () => {
  const pages = [...MANUAL, 'CONTRIBUTING.md'].map((page) => ({ page, words: wordsOf(page) }));
  const total = pages.reduce((sum, { words }) => sum + words, 0);
  const list = pages.map(({ page, words }) => `${page} ${words}`).join(', ');
  expect(total, list).toBeLessThanOrEqual(WORDS_MAX);
});
