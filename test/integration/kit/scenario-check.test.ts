import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { it } from 'vitest';

it('with LOCKSTEP_SEEDS, test.scenario calls its check for every seed', async () => {
  const { VITEST: _, ...env } = process.env;
  const config = '--config=test/support/vitest/seeds/vitest.config.ts';
  await promisify(execFile)(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', config], {
    env,
  });
});
