/** vitest's watch mode in a project that `lockstep init` has set up. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

/** Like the sample, it does not import the service. It needs no server. */
const TEST = `
  import { execFileSync } from 'node:child_process';
  it('runs', () => console.log(String(execFileSync(process.execPath, ['lockstep-service.mjs']))));`;

it('cli: init: watch mode runs the test again when the service changes', async () => {
  // Inside this tree, its configuration of vitest would be found.
  const cwd = mkdtempSync(join(tmpdir(), 'lockstep-watch-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync(process.execPath, [resolve('dist/src/cli/main.js'), 'init'], { cwd, stdio: 'pipe' });
  const serviceSays = (text: string): void =>
    writeFileSync(join(cwd, 'lockstep-service.mjs'), `console.log('${text}');`);
  serviceSays('first version');
  writeFileSync(join(cwd, 'lockstep-service.test.ts'), TEST);

  const { VITEST: _, VITEST_MODE: __, ...env } = process.env;
  const vitest = resolve('node_modules/vitest/vitest.mjs');
  const words = [vitest, '--watch', '--globals', '--reporter=default', 'lockstep-service'];
  const watcher = spawn(process.execPath, words, { cwd, env });
  const closed = once(watcher, 'close');
  let output = '';
  for (const stream of [watcher.stdout, watcher.stderr])
    stream.on('data', (part: Buffer) => (output += part.toString()));
  try {
    await expect.poll(() => output).toMatch(/first version.*Waiting for file changes/s);
    serviceSays('second version');
    await expect.poll(() => output).toMatch(/second version.*Waiting for file changes/s);
  } finally {
    watcher.kill();
    await closed;
  }
});
