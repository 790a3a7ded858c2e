import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { binaryOf, binaryWord, defaultBinary } from '../../../../src/nats/servers/binary.js';

describe('the word for a nats-server', () => {
  let dir: string;
  let installed: string;
  let own: string;

  function server(path: string, version: string): string {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `#!/bin/sh\necho 'nats-server: v${version}'\n`, { mode: 0o755 });
    return path;
  }

  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
    installed = server(join(dir, 'lockstep/nats-server/2.14.1/nats-server'), '2.14.1');
    symlinkSync('2.14.1', join(dir, 'lockstep/nats-server/current'));
    own = server(join(dir, 'a=b/nats-server'), '2.15.2');
    for (const name of ['PATH', 'LOCKSTEP_NATS_SERVER']) vi.stubEnv(name, '');
    vi.stubEnv('XDG_CACHE_HOME', dir);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(dir, { recursive: true });
  });

  it('a replay names the version, and finds the same program', async () => {
    expect(binaryWord(await defaultBinary(), '2.14.1')).toBe('2.14.1');
    expect(binaryWord(own, '2.15.2')).toBe(`2.15.2=${own}`);
    for (const word of [own, dirname(own), `2.15.2=${own}`])
      expect(await binaryOf('--nats-server', word)).toBe(own);
    for (const word of ['2.14.1', 'v2.14.1', '2.14.1=/nowhere']) {
      vi.stubEnv('LOCKSTEP_NATS_SERVER', word);
      expect(await defaultBinary()).toBe(installed);
    }
  });

  it('a path that holds another version by now is refused', async () => {
    await expect(binaryOf('--nats-server', `2.14.0=${own}`)).rejects.toThrow(
      /is 2\.15\.2, not 2\.14\.0; run `.*nats install 2\.14\.0`$/,
    );
  });
});
