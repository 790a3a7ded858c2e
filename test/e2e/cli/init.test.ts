/** What `lockstep init` writes, used as it is told to be. */
import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';

const WORKFLOW = '.github/workflows/lockstep.yml';
const run = promisify(execFile);

interface Workflow {
  readonly jobs: Readonly<Record<string, { readonly steps: readonly { readonly run?: string }[] }>>;
}

/** A folder of a user, with lockstep and vitest among its packages. */
let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join('dist', 'init-'));
  mkdirSync(join(dir, 'node_modules', '.bin'), { recursive: true });
  symlinkSync(resolve('.'), join(dir, 'node_modules', 'lockstep'));
  symlinkSync(resolve('node_modules/vitest'), join(dir, 'node_modules', 'vitest'));
  for (const [name, file] of [
    ['lockstep', 'dist/src/cli/main.js'],
    ['vitest', 'node_modules/vitest/vitest.mjs'],
  ] as const) {
    const script = `#!/bin/sh\nexec "${process.execPath}" "${resolve(file)}" "$@"\n`;
    writeFileSync(join(dir, 'node_modules', '.bin', name), script, { mode: 0o755 });
  }
  writeFileSync(join(dir, 'package.json'), '{ "private": true }');
  writeFileSync(join(dir, 'vitest.config.js'), 'export default {};');
});
afterEach(() => {
  rmSync(dir, { recursive: true });
});

async function init(): Promise<string> {
  const { stdout } = await run(process.execPath, [resolve('dist/src/cli/main.js'), 'init'], {
    cwd: dir,
  });
  return stdout;
}

describe('cli: init', () => {
  it('writes three files; each command of the workflow passes', async () => {
    expect(await init()).toMatch(/^wrote .*\nwrote .*\nwrote .*\n\nplay it: +npx lockstep run /);
    const { jobs } = parse(readFileSync(join(dir, WORKFLOW), 'utf8')) as Workflow;
    const commands = Object.values(jobs).flatMap(({ steps }) =>
      steps.flatMap((step) => step.run ?? []),
    );
    expect(commands).toEqual([
      'npm ci',
      expect.stringMatching(/^npx lockstep run lockstep\.yaml /),
      expect.stringMatching(/^npx lockstep sweep lockstep\.yaml /),
      'npx vitest run lockstep.test.ts',
    ]);
    const { VITEST: _, VITEST_MODE: __, ...env } = process.env;
    // The packages are there already.
    for (const command of commands.slice(1)) await run('sh', ['-c', command], { cwd: dir, env });
    expect(existsSync(join(dir, 'lockstep-out/run/events.ndjson'))).toBe(true);
  });

  it('overwrites nothing', async () => {
    writeFileSync(join(dir, 'lockstep.yaml'), 'mine');
    symlinkSync('nowhere', join(dir, 'lockstep.test.ts'));
    expect(await init()).toMatch(/^kept .*\nkept .*\nwrote /);
    expect(readFileSync(join(dir, 'lockstep.yaml'), 'utf8')).toBe('mine');
    expect(existsSync(join(dir, 'nowhere'))).toBe(false);
    expect(await init()).toMatch(/^kept .*\nkept .*\nkept /);
  });

  it('a file where a folder has to be: one line, exit 64', async () => {
    writeFileSync(join(dir, '.github'), '');
    await expect(init()).rejects.toMatchObject({
      code: 64,
      stderr: expect.stringMatching(/^lockstep: init: \.github.*: cannot be written to .+\n$/),
    });
  });
});
