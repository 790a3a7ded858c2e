/** ESLint's bans apply to real files of each pure or seeded folder, and refuse what they should. */
import { readdirSync } from 'node:fs';
import { ESLint } from 'eslint';
import { expect, it } from 'vitest';

const CORE = ['raft', 'stream', 'mirror', 'election', 'replica'].map((name) => `core/${name}`);
const PURE = ['base', ...CORE, 'drivers/origin'];
const SEEDED = [...PURE, 'drivers/sim', 'run/faults', 'sweep'];

/** The bans need no types, which take long to load. */
const eslint = new ESLint({
  overrideConfig: { languageOptions: { parserOptions: { projectService: false } } },
  ruleFilter: ({ ruleId }) => ruleId.includes('no-restricted-'),
});

/** Lints the text in the place of a file that the folder really has. */
async function isRefused(text: string, folder: string): Promise<boolean> {
  const name = readdirSync(`src/${folder}`).find((file) => file.endsWith('.ts'));
  const [result] = await eslint.lintText(text, { filePath: `src/${folder}/${name!}` });
  expect(result!.fatalErrorCount).toBe(0);
  return result!.errorCount > 0;
}

it.each([
  'Date.now();',
  'const now = performance.now;',
  'setTimeout(f, 1);',
  'setInterval(f);',
  'setImmediate(f);',
  'queueMicrotask(f);',
  'async function a() {}',
  'const a = async () => 1;',
  'await a;',
  'for await (const a of b) c(a);',
  'const a: Promise<number> = b;',
  "import 'node:fs';",
  "import 'fs';",
  "import('node:fs');",
  "import { z } from 'zod';",
  'const a = { process };',
  'console.log(1);',
  'crypto.getRandomValues(a);',
  'globalThis.a();',
])('pure folders refuse %s', async (text) => {
  for (const folder of PURE) expect(await isRefused(text, folder), folder).toBe(true);
  expect(await isRefused(text, 'drivers/threads')).toBe(false);
});

it.each([
  'Math.random();',
  'Math.log(2);',
  'Math.pow(2, 2);',
  'Math.atan2(1, 1);',
  'Math.hypot(1, 1);',
  'const a = 2 ** 3;',
  'a **= 2;',
  'const { log } = Math;',
  'const math = Math;',
  'Math[name](1);',
])('seeded folders refuse %s', async (text) => {
  for (const folder of SEEDED) expect(await isRefused(text, folder), folder).toBe(true);
  expect(await isRefused(text, 'report')).toBe(false);
});

it.each([
  'interface A { process(): void; readonly Date: number }',
  'const b = a.process({ console: 1 });',
  'Math.floor(Math.max(1, Math.imul(2, 3)));',
])('pure folders allow %s', async (text) => {
  expect(await isRefused(text, 'core/raft')).toBe(false);
});
