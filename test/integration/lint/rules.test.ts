/** The linter's bans apply to the folders that they are meant for, and refuse what they should. */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

const CORE = ['raft', 'stream', 'mirror', 'election', 'replica'].map((name) => `core/${name}`);
const PURE = ['base', ...CORE, 'drivers/origin'].map((folder) => `src/${folder}`);
const SEEDED = [...PURE, 'src/drivers/sim', 'src/run/faults', 'src/sweep'];
const FOLDERS = [...SEEDED, 'src/drivers/threads', 'src/report', 'workers', 'test/unit'];

const IMPURE = [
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
];
const UNREPEATABLE = [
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
];
const UNBOUNDED = [
  '(list: number[]) => Math.max(...list);',
  '(set: Set<number>) => [0].push(1, ...set);',
  '([, ...list]: number[]) => new Array(...list);',
];
const IN_CONCURRENT =
  "import { expect, it } from 'vitest'; it.concurrent('', () => expect.poll(f));";

/** Each text, and the folders that refuse it. */
const CASES: readonly (readonly [text: string, folders: readonly string[]])[] = [
  ...IMPURE.map((text) => [text, PURE] as const),
  ...UNREPEATABLE.map((text) => [text, SEEDED] as const),
  ...UNBOUNDED.map((text) => [text, FOLDERS.filter((each) => each !== 'test/unit')] as const),
  [IN_CONCURRENT, [...PURE, 'test/unit']],
  ['interface A { process(): void; readonly Date: number }', []],
  ['const b = a.process({ console: 1 });', []],
  ['Math.floor(Math.max(1, Math.imul(2, 3)));', []],
  ['Math.max(...SIZES);', []],
  ['(...rest: number[]) => () => Math.max(...rest);', []],
  ['(list: number[]) => [...list];', []],
];
const UNAWAITED = { file: 'src/report/unawaited.ts', text: 'Promise.resolve(1);' };

const root = mkdtempSync(join(tmpdir(), 'lockstep-lint-'));
let diagnostics: readonly { readonly filename: string; readonly code: string }[];

function fileOf(folder: string, text: string): string {
  return `${folder}/${CASES.findIndex(([each]) => each === text)}.ts`;
}

function rulesBrokenBy(file: string): string[] {
  return diagnostics.filter(({ filename }) => filename === file).map(({ code }) => code);
}

beforeAll(() => {
  symlinkSync(resolve('node_modules'), join(root, 'node_modules'));
  for (const file of ['.oxlintrc.jsonc', 'scripts/lint-rules.js', 'package.json'])
    cpSync(file, join(root, file));
  for (const folder of FOLDERS) {
    mkdirSync(join(root, folder), { recursive: true });
    for (const [text] of CASES) writeFileSync(join(root, fileOf(folder, text)), text);
  }
  writeFileSync(join(root, UNAWAITED.file), UNAWAITED.text);
  const { stdout } = spawnSync(resolve('node_modules/.bin/oxlint'), ['--format=json', ...FOLDERS], {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: 64_000_000,
  });
  ({ diagnostics } = JSON.parse(stdout) as { diagnostics: typeof diagnostics });
});
afterAll(() => rmSync(root, { recursive: true }));

it('the folders exist', () => {
  expect(FOLDERS.filter((folder) => !existsSync(folder))).toEqual([]);
});

it('every text parses', () => {
  expect(diagnostics.filter((each) => !('code' in each))).toEqual([]);
});

it.each(CASES)('%s is banned only where it should be', (text, folders) => {
  const isBanned = (folder: string): boolean =>
    rulesBrokenBy(fileOf(folder, text)).some((code) => /^lockstep|no-restricted-/.test(code));
  expect(FOLDERS.filter(isBanned)).toEqual(folders);
});

it('the rules that need types run', () => {
  expect(rulesBrokenBy(UNAWAITED.file)).toContain('typescript(no-floating-promises)');
});
