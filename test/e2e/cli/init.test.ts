/** What `lockstep init` writes, used as it is told to be. */
import { execFile, execFileSync } from 'node:child_process';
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
import { onServers } from '../../support/nats/runs.js';
import { shortenSearch } from '../../tools/package/user-project.js';

const WORKFLOW = '.github/workflows/lockstep.yml';
const run = promisify(execFile);

interface Workflow {
  readonly jobs: Readonly<Record<string, { readonly steps: readonly { readonly run?: string }[] }>>;
}

/** A folder of a user, with lockstep and vitest among its packages. */
let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join('dist', 'init-'));
  execFileSync('git', ['init', '--quiet'], { cwd: dir });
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
  // Vitest would transform each file of a package that is a link.
  const config = 'export default { test: { server: { deps: { external: [/dist.src/] } } } };';
  writeFileSync(join(dir, 'vitest.config.js'), config);
});
afterEach(() => {
  rmSync(dir, { recursive: true });
});

/** Returns the output, and then the warnings. */
async function init(folder = '.', variables = {}): Promise<string> {
  const { stdout, stderr } = await run(
    process.execPath,
    [resolve('dist/src/cli/main.js'), 'init'],
    {
      cwd: join(dir, folder),
      env: { ...process.env, ...variables },
    },
  );
  return stdout + stderr;
}

function dependOn(lockstep: string, folder = '.'): void {
  mkdirSync(join(dir, folder), { recursive: true });
  writeFileSync(
    join(dir, folder, 'package.json'),
    JSON.stringify({ devDependencies: { lockstep } }),
  );
}

function workflowCommands(): string[] {
  const { jobs } = parse(readFileSync(join(dir, WORKFLOW), 'utf8')) as Workflow;
  return Object.values(jobs).flatMap(({ steps }) => steps.flatMap((step) => step.run ?? []));
}

async function shell(command: string, variables = {}): Promise<{ stdout: string; stderr: string }> {
  const { VITEST: _, VITEST_MODE: __, ...env } = process.env;
  return run('/bin/sh', ['-c', command], { cwd: dir, env: { ...env, ...variables } });
}

onServers('cli: init', () => {
  it('writes a service that passes its test when an ack is lost', async () => {
    await init();
    shortenSearch(join(dir, 'lockstep-service.test.ts'));
    expect((await shell(workflowCommands().at(-1)!)).stdout).toContain('1 passed');
  });
});

describe('cli: init', () => {
  it('writes a workflow whose commands for the scenario pass', async () => {
    expect(await init()).toMatch(/^(wrote .*\n){6}\nrun it: +npx lockstep run /);
    const commands = workflowCommands();
    expect(commands).toEqual([
      'npm ci',
      expect.stringMatching(/^npx lockstep run lockstep\.yaml /),
      expect.stringMatching(/^npx lockstep sweep lockstep\.yaml /),
      'npx vitest run lockstep.test.ts',
      'npx lockstep nats install',
      'npx vitest run lockstep-service.test.ts',
    ]);
    for (const command of commands.slice(1, 4)) await shell(command);
    expect(existsSync(join(dir, 'lockstep-out/run/events.ndjson'))).toBe(true);
  });

  it.each([
    ['pnpm-lock.yaml', '', 'pnpm install --frozen-lockfile'],
    ['yarn.lock', '', 'yarn install --frozen-lockfile'],
    ['bun.lock', '', 'bun install --frozen-lockfile'],
    ['package.json', '{ "packageManager": "yarn@4.5.0" }', 'yarn install --immutable'],
  ])('takes the package manager from %s', async (file, text, install) => {
    writeFileSync(join(dir, file), text);
    await init();
    expect(workflowCommands()).toContain(install);
    expect(readFileSync(join(dir, WORKFLOW), 'utf8')).not.toMatch(/\bnpx\b|\bnpm ci/);
  });

  it('without a server its test fails, and plain tests say once why they are skipped', async () => {
    await init();
    const plain =
      "import { test } from 'lockstep/vitest'; for (const name of 'ab') test(name, ({ nats }) => {});";
    writeFileSync(join(dir, 'plain.test.ts'), plain);
    const bare = {
      PATH: 'node_modules/.bin',
      XDG_CACHE_HOME: resolve(dir),
      LOCKSTEP_NATS_SERVER: '',
      LOCKSTEP_REQUIRE_NATS: '',
    };
    const { stderr } = await shell('vitest run plain.test.ts', bare);
    expect(stderr.match(/npx lockstep nats install/g)).toHaveLength(1);
    await expect(shell('vitest run lockstep-service.test.ts', bare)).rejects.toMatchObject({
      stderr: expect.stringContaining('npx lockstep nats install'),
    });
  });

  it('asks only for the packages that package.json lacks', async () => {
    expect(await init()).toMatch(/ vitest@4 @nats-io\/transport-node@.*also need lockstep/s);
    const dependencies = { '@nats-io/transport-node': '3.3' };
    const devDependencies = { lockstep: '*', vitest: '4' };
    writeFileSync(join(dir, 'package.json'), JSON.stringify({ dependencies, devDependencies }));
    const printed = await init();
    expect(printed).toMatch(/^add packages: +npm i -D @nats-io\/jetstream@3\.3$/m);
    expect(printed).not.toContain('also need lockstep');
  });

  it('asks for a server only if there is none', async () => {
    const none = { PATH: '', XDG_CACHE_HOME: resolve(dir), LOCKSTEP_NATS_SERVER: '' };
    expect(await init('.', none)).toContain('get a server');
    const some = { LOCKSTEP_NATS_SERVER: process.execPath };
    expect(await init('.', some)).not.toContain('get a server');
  });

  it('in a package of a workspace, writes the workflow at the top of the repository', async () => {
    dependOn('file:lockstep.tgz', 'js/apps/shop');
    writeFileSync(join(dir, 'js/pnpm-workspace.yaml'), 'packages: [apps/*]');
    writeFileSync(join(dir, 'js/package.json'), '{ "packageManager": "pnpm@10.4.1+sha512.0" }');
    const printed = await init('js/apps/shop');
    expect(printed).toContain('pnpm exec lockstep run lockstep.yaml');
    expect(printed).not.toMatch(/\bnp[mx]\b|lockstep: /);

    const text = readFileSync(join(dir, '.github/workflows/lockstep-js-apps-shop.yml'), 'utf8');
    const job = (parse(text) as Workflow).jobs['faults']!;
    expect(job).toMatchObject({ defaults: { run: { 'working-directory': 'js/apps/shop' } } });
    expect(job.steps.slice(2, 4)).toEqual([
      { run: 'npm install --global pnpm@10.4.1' },
      { run: 'pnpm install --frozen-lockfile', 'working-directory': 'js' },
    ]);
    expect(job.steps.at(-1)).toMatchObject({
      with: { path: 'js/apps/shop/lockstep-out\njs/apps/shop/.lockstep\n' },
    });
  });

  it.each([
    ['file:../lockstep/lockstep.tgz', /cannot install file:\.\.\/lockstep.* into the repository/],
    ['link:../lockstep', /cannot install link:/],
    ['file:lockstep.tgz', /needs lockstep\.tgz, which git ignores/],
  ])('warns that a checkout lacks %s', async (spec, warning) => {
    writeFileSync(join(dir, '.gitignore'), '*.tgz');
    dependOn(spec);
    expect(await init()).toMatch(warning);
  });

  it.each(['vitest.config.js', 'vite.config.ts'])(
    'hides no %s above the package, and prints the line for watch mode',
    async (config) => {
      rmSync(join(dir, 'vitest.config.js'));
      writeFileSync(join(dir, config), 'export default {};');
      dependOn('*', 'shop');
      const printed = await init('shop');
      expect(printed).toContain(`add this to \`test\` in ../${config}\n`);
      expect(printed).toMatch(/^ +watchTriggerPatterns: \[\{ pattern: .*\.test\.ts' \}\]$/m);
      expect(existsSync(join(dir, 'shop/vitest.config.mjs'))).toBe(false);
    },
  );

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
