/** The flags that choose the binaries and the configuration of the servers that a command starts. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LockstepError, ruleError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { lacksServer } from '../../drivers/nats/driver.js';
import type { ServerSetup } from '../../drivers/nats/own-servers.js';
import { isSameFile } from '../../io/output-file.js';
import { requirePosix } from '../../io/platform.js';
import { commandLine } from '../../io/program.js';
import { BINARY, cacheFolder } from '../../nats/servers/cache.js';
import { findServer, isExecutable } from '../../nats/servers/server.js';
import type { GivenFlags } from '../flag-rules.js';
import { ServerConfigFile } from '../server-config.js';

export interface ServerFlags {
  readonly natsServer?: string;
  readonly upgradeTo?: string;
  readonly config?: string;
}

/** lockstep's own lines replace these settings only if they are spelled in the same way. */
const OUTWARD = /^\s*"?(cluster|gateway|leaf|leafnodes)\b/gim;

export function givenServerFlags({ natsServer, upgradeTo, config }: ServerFlags): GivenFlags {
  return { '--nats-server': natsServer, '--upgrade-to': upgradeTo, '--config': config };
}

/** Dispose of it after the servers have ended. Errors: usage. */
export function openSetup({
  natsServer,
  upgradeTo,
  config,
}: ServerFlags): ServerSetup & Disposable {
  const lack = natsServer === undefined ? lacksServer(process.env) : null;
  if (lack !== null) throw new LockstepError('usage', lack);
  const binaries = {
    binary:
      natsServer === undefined ? findServer(process.env)! : binaryOf('--nats-server', natsServer),
    upgradeTo: upgradeTo === undefined ? undefined : binaryOf('--upgrade-to', upgradeTo),
  };
  if (binaries.upgradeTo !== undefined && isSameFile(binaries.binary, binaries.upgradeTo))
    throw ruleError(plain(upgradeTo!), 'both versions are this program; name two different ones');
  const file = config === undefined ? null : new ServerConfigFile(config);
  const keys = file === null ? [] : [...readFileSync(file.path, 'utf8').matchAll(OUTWARD)];
  const odd = keys.map(([, key]) => key!).find((key) => key !== key.toLowerCase());
  const dispose = (): void => file?.[Symbol.dispose]();
  if (odd === undefined) return { ...binaries, configFile: file?.path, [Symbol.dispose]: dispose };
  dispose();
  const rule = `write ${odd} in lower case, so that lockstep can keep the servers on this machine`;
  throw ruleError(`--config: ${plain(config!)}`, rule);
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
