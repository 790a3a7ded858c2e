/** A process of ours that could outlive us. */
import type { spawn } from 'node:child_process';
import type { SpawnOptions } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { OwnedProcess as Owned } from '../../../../src/nats/servers/owned-process.js';

/** lockstep's class on a machine without a shell. The mock ends before a later file loads a module. */
async function withoutShell(): Promise<typeof Owned> {
  // The module may be loaded already, with the real one.
  vi.resetModules();
  vi.doMock('node:child_process', async (actual) => {
    const real = await actual<{ readonly spawn: typeof spawn }>();
    const mocked = (file: string, args: string[], options: SpawnOptions): unknown =>
      real.spawn(file === '/bin/sh' ? '/nowhere/sh' : file, args, options);
    return { ...real, spawn: mocked };
  });
  try {
    return (await import('../../../../src/nats/servers/owned-process.js')).OwnedProcess;
  } finally {
    vi.doUnmock('node:child_process');
    vi.resetModules();
  }
}

it('owned process: a process that cannot be watched is ended, with the reason', async () => {
  const OwnedProcess = await withoutShell();
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  const owned = new OwnedProcess('sleep', ['60'], join(dir, 'log'));
  await owned.gone;
  expect(owned.ended).toBe('was ended, since it cannot be watched: spawn /nowhere/sh ENOENT');
  rmSync(dir, { recursive: true });
});

it.each([
  ['no-such-program', /^did not start: the program "no-such-program" .* not exist$/],
  ['node worker.js', /write each word of the command as an item of its own$/],
])('owned process: %s does not start, with the reason', async (program, reason) => {
  const { OwnedProcess } = await import('../../../../src/nats/servers/owned-process.js');
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  const owned = new OwnedProcess(program, [], join(dir, 'log'));
  await owned.gone;
  expect(owned.ended).toMatch(reason);
  rmSync(dir, { recursive: true });
});
