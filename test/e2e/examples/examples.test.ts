import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { blockOf } from '../../support/docs/blocks.js';
import { failuresOf, UserFolder } from '../../support/user-folder.js';

const EXAMPLE = 'mid-skip.test.ts';
let folder: UserFolder;
beforeEach(() => {
  folder = new UserFolder();
});
afterEach(() => {
  folder[Symbol.dispose]();
});

describe('examples', () => {
  it.each(['sim', 'threads'])('runs and passes on %s', async (on) => {
    const { testResults } = await folder.play({ LOCKSTEP_ON: on, LOCKSTEP_SEED: '7' }, [EXAMPLE]);
    const [{ assertionResults } = { assertionResults: [] }] = testResults;
    expect(assertionResults.map(({ title, status }) => [title, status])).toEqual([
      ['a step-down in the middle of a skip loses nothing', 'passed'],
    ]);
  });

  it('a test that fails: how to run it again, and where its events are', async () => {
    const lines = [
      "import { expect, test } from 'lockstep/vitest';",
      "test('ends', async ({ cluster }) => {",
      '  await cluster.caughtUp();',
      '  expect(1).toBe(2);',
      '});',
    ];
    writeFileSync(join(folder.path, 'fails.test.ts'), lines.join('\n'));
    writeFileSync(join(folder.path, 'history.test.ts'), blockOf('docs/history.md', 'import '));
    const files = ['fails.test.ts', 'history.test.ts'];
    const report = await folder.play({ LOCKSTEP_ON: 'sim' }, files);
    const [message, ...others] = failuresOf(report);
    expect([report.testResults.length, others]).toEqual([2, []]);
    expect(message).toContain('replay: LOCKSTEP_SEED=1 LOCKSTEP_ON=sim npx vitest run');
    expect(message).toMatch(/^events: \.lockstep\/ends-[0-9a-f]{8}\/events\.ndjson$/m);
  });

  it('reports a wrong environment in one line', async () => {
    const { success, testResults } = await folder.play({ LOCKSTEP_ON: 'sims' }, [EXAMPLE]);
    expect(success).toBe(false);
    expect(testResults.map(({ message }) => message)).toEqual([
      'LOCKSTEP_ON: "sims" is not one of threads, sim, nats; did you mean sim?',
    ]);
  });
});
