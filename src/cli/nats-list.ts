/** `lockstep nats list`: the installed servers, and the one that commands and tests use. */
import { join } from 'node:path';
import { jsonLine, printed, table } from '../base/text.js';
import { isSameFile } from '../io/output-file.js';
import { findServer, versionOf, lacksServer } from '../nats/servers/binary.js';
import { BINARY, cachedVersions, cacheFolder, currentVersion } from '../nats/servers/cache.js';

export interface ListFlags {
  readonly json?: boolean;
}

interface Listed {
  readonly version: string;
  readonly path: string;
  readonly source: 'cache' | 'PATH' | 'LOCKSTEP_NATS_SERVER';
  /** Whether it is the default of the cache. */
  readonly default: boolean;
  /** Whether commands and tests use it if they name no server. */
  readonly inUse: boolean;
}

/** Errors: usage, if the server in use prints no version. */
export async function natsList({ json }: ListFlags): Promise<string> {
  const servers = await listServers();
  if (json === true) return jsonLine({ schema: 1, servers });
  const rows = servers.map((server) => [server.version, server.path, remarksOn(server)]);
  const lack = lacksServer(process.env);
  return printed([...table(rows), ...(lack === null ? [] : [lack])]);
}

async function listServers(): Promise<Listed[]> {
  const used = findServer(process.env);
  const cache = cacheFolder(process.env);
  const cached = cache === null ? [] : listCache(cache, used);
  if (used === null || cached.some(({ inUse }) => inUse)) return cached;
  const source = used === process.env['LOCKSTEP_NATS_SERVER'] ? 'LOCKSTEP_NATS_SERVER' : 'PATH';
  const version = await versionOf(used);
  return [...cached, { version, path: used, source, default: false, inUse: true }];
}

function listCache(cache: string, used: string | null): Listed[] {
  const current = currentVersion(cache);
  return cachedVersions(cache).map((version) => {
    const path = join(cache, version, BINARY);
    const inUse = used !== null && isSameFile(used, path);
    return { version, path, source: 'cache', default: version === current, inUse };
  });
}

function remarksOn(server: Listed): string {
  return [
    ...(server.default ? ['default'] : []),
    ...(server.inUse ? ['in use'] : []),
    ...(server.source === 'cache' ? [] : [`from ${server.source}`]),
  ].join(', ');
}
