/** What the command line loads before it knows which command is called: every start pays for it. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { lockstep } from '../../support/cli.js';

const LIGHT_FOLDERS = /^(base|io|scenario|verify\/report|cli)\//;
/** These list exit codes, variables, or the values and defaults of flags. */
const NAME_LISTS = [
  'nats/servers/cache.js',
  'run/types.js',
  'kit/environment.js',
  'drivers/driver-names.js',
  'drivers/sim/swarm/focus.js',
];

/** V8's coverage report names every script that a process loaded. */
async function scriptsLoadedBy(args: readonly string[]): Promise<string[]> {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-start-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  await lockstep(args, undefined, { NODE_V8_COVERAGE: dir });
  const report = readFileSync(join(dir, readdirSync(dir)[0]!), 'utf8');
  return (JSON.parse(report) as { result: { url: string }[] }).result.map(({ url }) => url);
}

it('the command line loads the parts of a command when that command runs', async () => {
  const scripts = await scriptsLoadedBy(['--help']);

  const packages = scripts.flatMap((url) => /.*node_modules\/([^/]+)/.exec(url)?.[1] ?? []);
  expect(new Set(packages)).toEqual(new Set(['commander', 'fastest-levenshtein']));
  const own = scripts.flatMap((url) => url.split('/dist/src/')[1] ?? []);
  expect(own).toContain('cli/main.js');
  expect(own.filter((path) => !LIGHT_FOLDERS.test(path) && !NAME_LISTS.includes(path))).toEqual([]);
});
