import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { describe, expect, it } from 'vitest';

const run = promisify(execFile);
/** Commands of npm itself. */
const NPM = ['ci', 'i', 'init', 'pack', 'pkg'];
const PAGE = 'docs/library.md';
const EXAMPLE = /## Run a whole scenario\n.*?```ts\n(.*?)```/s;

describe('readme', () => {
  it('the library example runs as it stands and holds', async () => {
    const example = EXAMPLE.exec(readFileSync(PAGE, 'utf8'))?.[1];
    expect(example).toBeDefined();
    // Threads must not inherit this flag.
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', example!]);
    expect(stdout).toMatch(/^held \d+(\.\d+)?\n$/);
  });

  it('the library example compiles without our compiler settings', () => {
    const example = EXAMPLE.exec(readFileSync(PAGE, 'utf8'))![1]!;
    const dir = mkdtempSync(join('dist', 'readme-'));
    try {
      const file = join(dir, 'example.mts');
      writeFileSync(file, example);
      const program = ts.createProgram([file], {
        strict: true,
        noEmit: true,
        skipDefaultLibCheck: true,
        types: [],
        target: ts.ScriptTarget.ES2022,
        module: ts.ModuleKind.NodeNext,
      });
      const said = ts.getPreEmitDiagnostics(program).map(({ messageText }) => messageText);
      expect(said).toEqual([]);
    } finally {
      rmSync(dir, { recursive: true });
    }
  });

  it('the first commands that it names are those of the package file', () => {
    const { scripts } = JSON.parse(readFileSync('package.json', 'utf8')) as {
      scripts: Record<string, string>;
    };
    const readme = readFileSync('README.md', 'utf8');
    const named = [...readme.matchAll(/npm (?:run )?([a-z-]+)/g)].map(([, name]) => name!);
    expect(named.filter((name) => !NPM.includes(name) && scripts[name] === undefined)).toEqual([]);
  });
});
