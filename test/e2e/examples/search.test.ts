/** The search as users run it. The project `examples` runs it on the correct checkout service. */
import { execFile } from 'node:child_process';
import { cpSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { onServers } from '../../support/nats/runs.js';
import { failuresOf, UserFolder } from '../../support/user-folder.js';
import { MISTAKES, searchCheckout } from '../../tools/planted-bugs/search.js';

/** A search that passes takes five times as long beside five busy processes, and CI has more. */
const WHOLE_SEARCH = { timeout: 1_800_000 };

onServers('examples: the search', () => {
  it.concurrent.each(MISTAKES)('finds the planted bug "%s"', async (mistake) => {
    const { foundBy, error } = await searchCheckout(mistake);
    expect(foundBy, error).not.toBeNull();
    expect(error).toContain(`nats.arm({ fault: '${foundBy!}'`);
    expect(error).toMatch(/^report: \.lockstep\/\S+\/report\.html$/m);
  });

  it.concurrent('passes a Go service under node:test', WHOLE_SEARCH, async () => {
    using folder = new UserFolder();
    cpSync('examples/go-worker', folder.path, { recursive: true });
    const words = ['--test', 'worker.test.mjs'];
    const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: folder.path });
    expect(stdout).toContain('killBeforeAck (worker, JOBS');
  });
});

it('examples: without a server the search fails, and names the command that installs one', async () => {
  using folder = new UserFolder();
  const bare = { PATH: '', LOCKSTEP_NATS_SERVER: '', LOCKSTEP_REQUIRE_NATS: '' };
  const home = { HOME: folder.path, XDG_CACHE_HOME: folder.path };
  const report = await folder.play({ ...bare, ...home }, ['checkout.test.ts']);
  expect(failuresOf(report)).toEqual([expect.stringContaining(' nats install')]);
});
