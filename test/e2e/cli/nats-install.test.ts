/** `lockstep nats install` against a mirror on loopback, into a temporary cache. */
import { execFile, execFileSync, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { releaseName } from '../../../src/nats/servers/release.js';
import { findServer, versionOf } from '../../../src/nats/servers/server.js';
import { EXIT } from '../../../src/run/types.js';

type Route = (response: ServerResponse) => unknown;

const routes = new Map<string, Route>();
let dir: string;
let mirror: Server;
let child: ChildProcess;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'install-'));
  routes.clear();
  mirror = createServer(({ url = '', headers }, response) => {
    const route = routes.get(url);
    if (headers.authorization !== `Basic ${btoa('me:secret@')}`) response.writeHead(401).end();
    else if (route === undefined) response.writeHead(404).end();
    else route(response);
  });
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
});
afterEach(() => {
  mirror.close().closeAllConnections();
  rmSync(dir, { recursive: true });
});

/** Publishes a release. As on GitHub, its archive is behind a redirect. */
function publish(version: string, reported = version): void {
  const name = releaseName(version, process.platform, process.arch);
  mkdirSync(join(dir, name), { recursive: true });
  const script = `#!/bin/sh\necho nats-server: v${reported}\n`;
  writeFileSync(join(dir, name, 'nats-server'), script, { mode: 0o755 });
  const archive = execFileSync('tar', ['-czf', '-', name], { cwd: dir });
  const sum = createHash('sha256').update(archive).digest('hex');
  const sums = `${'0'.repeat(64)}  ${name}.sbom.spdx.json\n${sum}  ${name}.tar.gz\n`;
  routes.set(`/nats/v${version}/SHA256SUMS`, (to) => to.end(sums));
  routes.set(`/nats/v${version}/${name}.tar.gz`, (to) =>
    to.writeHead(302, { location: '/archive' }).end(),
  );
  routes.set('/archive', (to) => to.end(archive));
}

async function install(
  words: string[] = [],
  variables = {},
): Promise<{ code: unknown; stderr: string }> {
  const { port } = mirror.address() as AddressInfo;
  const env = {
    PATH: process.env['PATH'],
    XDG_CACHE_HOME: dir,
    LOCKSTEP_DOWNLOAD_URL: `http://me:secret%40@127.0.0.1:${port}/nats/`,
    ...variables,
  };
  const command = ['dist/src/cli/main.js', 'nats', 'install', ...words];
  return new Promise((resolve) => {
    child = execFile(process.execPath, command, { env }, (error, _, stderr) => {
      resolve({ code: error === null ? 0 : error.code, stderr });
    });
  });
}

const cached = (): string[] => readdirSync(join(dir, 'lockstep/nats-server')).sort();
const found = (): string => findServer({ XDG_CACHE_HOME: dir })!;

describe('cli: nats install', () => {
  it('selects the version installed last, and downloads each once', async () => {
    publish('2.15.2');
    expect(await install()).toMatchObject({ code: 0 });
    publish('2.14.0');
    await install(['v2.14.0']);
    expect(await versionOf(found())).toBe('2.14.0');
    routes.clear();
    await install();
    expect(await versionOf(found())).toBe('2.15.2');
  });

  it('can run twice at once, and replaces a damaged server', async () => {
    publish('2.15.2');
    expect(await Promise.all([install(), install()])).toMatchObject([{ code: 0 }, { code: 0 }]);
    writeFileSync(found(), '');
    await install();
    expect(await versionOf(found())).toBe('2.15.2');
    expect(cached()).toEqual(['2.15.2', 'current']);
  });

  it('comes after the variable and the PATH, and says so', async () => {
    publish('2.15.2');
    const other = join(dir, 'nats-server');
    writeFileSync(other, '', { mode: 0o755 });
    expect((await install([], { LOCKSTEP_NATS_SERVER: other })).stderr).toContain(other);
    expect(findServer({ XDG_CACHE_HOME: dir, PATH: dir })).toBe(other);
  });

  const serve =
    (route: Route, path = '/archive') =>
    (): unknown =>
      routes.set(path, route);
  it.each<[string, () => unknown, number, string]>([
    ['a wrong checksum', serve((to) => to.end('other')), EXIT.harness, 'SHA-256'],
    ['a cut download', serve((to) => to.write('x', () => to.destroy())), EXIT.harness, 'tar.gz'],
    ['a failing mirror', serve((to) => to.writeHead(503).end()), EXIT.harness, '503'],
    ['another version', () => publish('2.15.2', '2.1.0'), EXIT.harness, '2.1.0'],
    ['no checksum', serve((to) => to.end(), '/nats/v2.15.2/SHA256SUMS'), 64, '--go'],
    ['no such release', () => routes.clear(), 64, 'v2.15.2'],
    ['Ctrl-C', serve(() => child.kill('SIGINT')), 130, '127.0.0.1'],
  ])('installs nothing after %s', async (_, damage, code, named) => {
    publish('2.15.2');
    damage();
    const result = await install();
    expect(result).toEqual({ code, stderr: expect.stringContaining(named) });
    expect(result.stderr).not.toContain('secret');
    expect(cached()).toEqual([]);
  });

  it.each([
    [['../2.15.2'], {}, '../2.15.2'],
    [['--download-url', 'a folder'], {}, '--download-url'],
    [['--go'], { PATH: '/nowhere' }, 'PATH'],
    [[], { XDG_CACHE_HOME: '' }, 'XDG_CACHE_HOME'],
  ])('refuses %j with %j', async (words, variables, named) => {
    expect(await install(words, variables)).toEqual({
      code: 64,
      stderr: expect.stringContaining(named),
    });
  });

  it('names archives as upstream does', () => {
    expect(releaseName('2.15.2', 'linux', 'x64')).toBe('nats-server-v2.15.2-linux-amd64');
    expect(releaseName('2.15.2', 'darwin', 'arm64')).toBe('nats-server-v2.15.2-darwin-arm64');
  });
});
