/** A failed search as vitest prints it. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { ANYTHING_ELSE } from '../../../src/kit/service/search/blind-spots.js';
import { onServers } from '../../support/nats/runs.js';
import { UserFolder } from '../../support/user-folder.js';

const TESTS = `import { expect, test } from 'lockstep/vitest';
test.override('natsOptions', { servers: 1 });
test.faults('crashes', async ({ nats }) => {
  await nats.service(['node', '-p', 'console.log(6 * 7); null.shelf']);
});
test.faults('differs', () => {
  expect(['booked']).toEqual(['paid']);
});`;

const WITHOUT_A_SERVICE = `import { test } from 'lockstep/vitest';
test.override('natsOptions', { servers: 1 });
test.faults('does nothing', () => undefined);`;

onServers('examples: a failed search', () => {
  it("shows the test's line, a crash once and as lines, and the diff of a comparison", () => {
    using folder = new UserFolder();
    writeFileSync(join(folder.path, 'failing.test.ts'), TESTS);
    const { VITEST: _, VITEST_MODE: __, ...env } = process.env;
    const words = [
      resolve('node_modules/vitest/vitest.mjs'),
      'run',
      'failing',
      '--reporter=default',
    ];
    const options = { cwd: folder.path, env, encoding: 'utf8', timeout: 300_000 } as const;
    const printed = stripVTControlCharacters(spawnSync(process.execPath, words, options).stderr);
    expect(printed.match(/\| 42$/gm), printed).toHaveLength(1);
    expect(printed.match(/\| TypeError: Cannot read/g)).toHaveLength(1);
    expect(printed).toMatch(/4\| +await nats\.service.*\n +\| +\^/);
    expect(printed).toMatch(/7\| +expect\(\['booked'.*\n +\| +\^/);
    expect(printed).toMatch(/^\+ +"booked",$/m);
  });

  it("gives vitest's JSON reporter what it did not test", async () => {
    using folder = new UserFolder();
    writeFileSync(join(folder.path, 'idle.test.ts'), WITHOUT_A_SERVICE);
    const { testResults } = await folder.play({}, ['idle']);
    expect(testResults[0]!.assertionResults[0]).toMatchObject({
      meta: { notTested: expect.arrayContaining([ANYTHING_ELSE]) as unknown },
    });
  });
});
