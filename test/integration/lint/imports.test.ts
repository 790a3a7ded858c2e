/** The rules of dependency-cruiser name real folders, and each refuses an import that breaks it. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import type { ICruiseResult } from 'dependency-cruiser';
import { afterAll, beforeAll, expect, it } from 'vitest';

const STATEMENTS = {
  value: (from: string) => `import { a } from '${from}';`,
  type: (from: string) => `import type { A } from '${from}';`,
  export: (from: string) => `export { a } from '${from}';`,
  dynamic: (from: string) => `await import('${from}');`,
  typeQuery: (from: string) => `type A = import('${from}').A;`,
};

/** A target that ends with a slash is a folder; any other is a package. */
type Import = readonly [folder: string, how: keyof typeof STATEMENTS, target: string];

const REFUSED: readonly (readonly [...Import, rule: string])[] = [
  ['src/base', 'value', 'src/core/raft/', 'lower-layers-only'],
  ['src/scenario', 'type', 'src/run/', 'lower-layers-only'],
  ['src/run', 'dynamic', 'src/drivers/threads/', 'lower-layers-only'],
  ['src/run', 'typeQuery', 'src/drivers/threads/', 'lower-layers-only'],
  ['src/cli', 'value', 'src/', 'lower-layers-only'],
  ['src/core/raft', 'value', 'src/core/stream/', 'restricted-folder'],
  ['src/core/stream', 'value', 'src/io/', 'restricted-folder'],
  ['src/core/mirror', 'type', 'src/core/raft/', 'restricted-folder'],
  ['src/drivers/threads', 'value', 'src/drivers/sim/', 'restricted-folder'],
  ['src/drivers/sim', 'type', 'src/nats/', 'restricted-folder'],
  ['src/verify', 'value', 'src/core/raft/', 'restricted-folder'],
  ['src/core/election', 'value', 'src/core/raft/', 'types-only'],
  ['src/core/election', 'export', 'src/core/raft/', 'types-only'],
  ['src/run/check', 'value', 'src/core/mirror/', 'types-only'],
  ['src/new', 'value', 'src/base/', 'folder-without-rules'],
  ['src/core/new', 'value', 'src/base/', 'folder-without-rules'],
  ['src/cli', 'value', 'nats', 'owned-package'],
  ['src/kit/service', 'value', 'vitest', 'owned-package'],
  ['src/cli', 'value', 'src/kit/vitest/', 'optional-peer'],
  ['workers', 'value', 'src/cli/', 'library-without-commands'],
  ['src/cli', 'value', 'oxfmt', 'not-installed-for-users'],
  ['src/cli', 'value', 'unknown-package', 'not-installed-for-users'],
  ['src/cli', 'value', 'test/', 'not-installed-for-users'],
  ['test', 'value', 'workers/', 'workers-by-url-only'],
];

const ALLOWED: readonly Import[] = [
  ['src/core/raft', 'value', 'src/base/'],
  ['src/core/election', 'type', 'src/core/raft/'],
  ['src/nats', 'value', 'nats'],
  ['src/io', 'value', 'node:fs'],
  ['workers', 'value', 'src/drivers/threads/'],
];

const root = mkdtempSync(join(tmpdir(), 'lockstep-imports-'));
let summary: ICruiseResult['summary'];

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function fileOf(...[folder, how, target]: Import): string {
  return `${folder}/${how}-${target.replaceAll(/\W/g, '-')}.ts`;
}

function rulesBrokenBy(...imported: Import): string[] {
  const file = fileOf(...imported);
  return summary.violations.filter(({ from }) => from === file).map(({ rule }) => rule.name);
}

beforeAll(() => {
  symlinkSync(resolve('node_modules'), join(root, 'node_modules'));
  for (const [folder, how, target] of [...REFUSED, ...ALLOWED]) {
    const isFolder = target.endsWith('/');
    if (isFolder) write(`${target}index.ts`, '');
    const from = isFolder ? relative(folder, `${target}index.js`) : target;
    write(fileOf(folder, how, target), STATEMENTS[how](from));
  }
  const { stdout } = spawnSync(
    resolve('node_modules/.bin/depcruise'),
    ['--config', resolve('.dependency-cruiser.js'), '--output-type=json', 'src', 'workers', 'test'],
    { cwd: root, encoding: 'utf8' },
  );
  ({ summary } = JSON.parse(stdout) as ICruiseResult);
});
afterAll(() => rmSync(root, { recursive: true }));

it('every folder that a rule names exists', () => {
  const folders = JSON.stringify(summary.ruleSetUsed).match(/src\/[\w/-]+\//g)!;
  expect(folders).toContain('src/core/raft/');
  expect(folders.filter((folder) => !existsSync(folder))).toEqual([]);
});

it('every rule has a case', () => {
  const rules = summary.ruleSetUsed!.forbidden!.map(({ name }) => name);
  expect(new Set(REFUSED.map(([, , , rule]) => rule))).toEqual(new Set(rules));
});

it.each(REFUSED)('%s: a %s import of %s breaks %s', (folder, how, target, rule) => {
  expect(rulesBrokenBy(folder, how, target)).toContain(rule);
});

it.each(ALLOWED)('%s: a %s import of %s is allowed', (folder, how, target) => {
  expect(rulesBrokenBy(folder, how, target)).toEqual([]);
});
