/** Tables and examples that are made from the code are up to date; `npm run docs` writes them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { PARTS, withPart } from '../../support/docs/tables.js';

it.each(PARTS)('$page: $name', (part) => {
  const text = readFileSync(part.page, 'utf8');
  const updated = withPart(text, part);
  if (process.env['UPDATE'] === '1') writeFileSync(part.page, updated);
  else expect(text).toBe(updated);
});
