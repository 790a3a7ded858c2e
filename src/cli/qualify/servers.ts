/** The flags that choose the binaries and the configuration of the servers that a command starts. */
import { join, resolve } from 'node:path';
import { LockstepError, ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { lacksServer } from '../../drivers/nats/driver.js';
import type { ServerSetup } from '../../drivers/nats/own-servers.js';
import { listing } from '../../io/input-file.js';
import { isSameFile } from '../../io/output-file.js';
import { requirePosix } from '../../io/platform.js';
import { commandLine } from '../../io/program.js';
import { sealFile } from '../../nats/config/seal.js';
import { BINARY, cacheFolder } from '../../nats/servers/cache.js';
import { findServer, isExecutable } from '../../nats/servers/server.js';
import type { GivenFlags } from '../flag-rules.js';

export interface ServerFlags {
  readonly natsServer?: string;
  readonly upgradeTo?: string;
  readonly config?: string;
}

export function givenServerFlags({ natsServer, upgradeTo, config }: ServerFlags): GivenFlags {
  return { '--nats-server': natsServer, '--upgrade-to': upgradeTo, '--config': config };
}

/**
 * @param reads  gets the files of the configuration, so that no output replaces one
 * Errors: usage.
 */
export function serverSetupOf(flags: ServerFlags, reads: string[]): ServerSetup {
  const { natsServer, upgradeTo, config } = flags;
  const lack = natsServer === undefined ? lacksServer(process.env) : null;
  if (lack !== null) throw new LockstepError('usage', lack);
  const binaries = {
    binary:
      natsServer === undefined ? findServer(process.env)! : binaryOf('--nats-server', natsServer),
    upgradeTo: upgradeTo === undefined ? undefined : binaryOf('--upgrade-to', upgradeTo),
  };
  if (binaries.upgradeTo !== undefined && isSameFile(binaries.binary, binaries.upgradeTo))
    throw ruleError(plain(upgradeTo!), 'both versions are this program; name two different ones');
  if (config === undefined) return binaries;
  const options = { option: '--config', accounts: 'own', readFile: listing(reads) } as const;
  return { ...binaries, sealed: sealFile(config, options) };
}

/** A word is a version in the cache of `lockstep nats install`, or else a path. Errors: usage. */
export function binaryOf(where: string, word: string): string {
  requirePosix('starting a nats-server');
  const version = /^v?(\d+\.\d+\.\d+[\w.-]*)$/.exec(word)?.[1];
  const cache = cacheFolder(process.env);
  const cached = version === undefined || cache === null ? [] : [join(cache, version, BINARY)];
  const found = [...cached, resolve(word, BINARY), resolve(word)].find(isExecutable);
  if (found !== undefined) return found;
  const advice =
    version === undefined
      ? 'is not a program; give the path of a nats-server, or a version such as 2.15.2'
      : `is not installed; run \`${commandLine(['nats', 'install', version])}\``;
  throw ruleError(where, `${plain(word)} ${advice}`);
}
