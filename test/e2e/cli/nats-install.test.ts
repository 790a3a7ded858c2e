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
import { latestRelease, releaseName } from '../../../src/nats/servers/release.js';
import { findServer, versionOf } from '../../../src/nats/servers/binary.js';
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

interface Ended {
  readonly code: unknown;
  readonly stdout: string;
  readonly stderr: string;
}

const install = (words: string[] = [], variables = {}): Promise<Ended> =>
  nats(['install', ...words], variables);

async function nats(words: string[], variables = {}): Promise<Ended> {
  const { port } = mirror.address() as AddressInfo;
  const env = {
    PATH: process.env['PATH'],
    XDG_CACHE_HOME: dir,
    LOCKSTEP_DOWNLOAD_URL: `http://me:secret%40@127.0.0.1:${port}/nats/`,
    ...variables,
  };
  const command = ['dist/src/cli/main.js', 'nats', ...words];
  return new Promise((resolve) => {
    child = execFile(process.execPath, command, { env }, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : error.code, stdout, stderr });
    });
  });
}

const cached = (): string[] => readdirSync(join(dir, 'lockstep/nats-server')).sort();
const found = (): string => findServer({ XDG_CACHE_HOME: dir })!;

describe('cli: nats install', () => {
  it('changes the default only on request, and downloads each version once', async () => {
    publish('2.15.2');
    expect(await install()).toMatchObject({ code: 0 });
    publish('2.14.0');
    expect((await install(['v2.14.0'])).stdout).toMatch(/stays 2.15.2.* 2.14.0 --default\n$/);
    expect(await versionOf(found())).toBe('2.15.2');
    routes.clear();
    expect((await install(['2.14.0', '--default'])).stdout).toContain('in place of 2.15.2');
    expect((await install()).stdout).toContain('stays 2.14.0');
    expect(await versionOf(found())).toBe('2.14.0');
  });

  it('uses the first version only until the tested one is installed', async () => {
    publish('2.14.0');
    expect((await install(['2.14.0'])).stdout).toContain('It is now the default');
    expect(await versionOf(found())).toBe('2.14.0');
    publish('2.15.2');
    await install(['2.15.2']);
    expect(await versionOf(found())).toBe('2.15.2');
  });

  it('replaces a default whose folder was deleted', async () => {
    publish('2.14.0');
    await install(['2.14.0', '--default']);
    rmSync(join(dir, 'lockstep/nats-server/2.14.0'), { recursive: true });
    publish('2.14.1');
    await install(['2.14.1']);
    expect(await versionOf(found())).toBe('2.14.1');
  });

  it('finds the latest release, also where GitHub keeps it', async () => {
    publish('2.16.0-RC.1');
    const sums: Route = (to) => to.end('0  nats-server-v2.16.0-RC.1-linux-amd64.tar.gz\n');
    routes.set('/nats/latest/SHA256SUMS', sums);
    await install(['latest']);
    expect(await versionOf(found())).toBe('2.16.0-RC.1');

    routes.set('/releases/latest/download/SHA256SUMS', sums);
    const { port } = mirror.address() as AddressInfo;
    const site = new URL(`http://me:secret%40@127.0.0.1:${port}/releases/download`);
    expect(await latestRelease(site, new AbortController().signal)).toBe('2.16.0-RC.1');
  });

  it('lists the versions in order, and the server that takes precedence', async () => {
    const list = async (variables = {}): Promise<string> =>
      (await nats(['list'], { PATH: '', ...variables })).stdout.replace(/ +\/\S+ */g, ' ');
    expect(await list()).toContain('nats install');
    for (const version of ['2.15.2', '2.9.10', '2.15.2-RC.1']) {
      publish(version);
      await install([version]);
    }
    expect(await list()).toBe('2.9.10 \n2.15.2-RC.1 \n2.15.2 default, in use\n');

    publish('2.14.0');
    const PATH = join(dir, releaseName('2.14.0', process.platform, process.arch));
    expect(await list({ PATH })).toMatch(/2.15.2 default\n2.14.0 in use, from PATH\n$/);
    const { servers } = JSON.parse((await nats(['list', '--json'], { PATH })).stdout) as {
      servers: unknown[];
    };
    const path = join(PATH, 'nats-server');
    expect(servers[3]).toEqual({
      version: '2.14.0',
      path,
      source: 'PATH',
      default: false,
      inUse: true,
    });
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
    expect(result).toEqual({ code, stdout: '', stderr: expect.stringContaining(named) });
    expect(result.stderr).not.toContain('secret');
    expect(cached()).toEqual([]);
  });

  it.each([
    [['../2.15.2'], {}, '../2.15.2'],
    [['--download-url', 'a folder'], {}, '--download-url'],
    [['--version', '2.14.0'], {}, 'nats install 2.14.0'],
    [['latest'], {}, '/nats/latest/SHA256SUMS does not exist'],
    [['--go'], { PATH: '/nowhere' }, 'PATH'],
    [[], { XDG_CACHE_HOME: '' }, 'XDG_CACHE_HOME'],
  ])('refuses %j with %j', async (words, variables, named) => {
    expect(await install(words, variables)).toEqual({
      code: 64,
      stdout: '',
      stderr: expect.stringContaining(named),
    });
  });

  it('names archives as upstream does', () => {
    expect(releaseName('2.15.2', 'linux', 'x64')).toBe('nats-server-v2.15.2-linux-amd64');
    expect(releaseName('2.15.2', 'darwin', 'arm64')).toBe('nats-server-v2.15.2-darwin-arm64');
  });
});
