/** `lockstep nats install`: puts a nats-server into the cache that commands and tests use. */
import { attempt, ruleError, usageError } from '../base/errors.js';
import { printable, quoted } from '../base/text.js';
import { isSameFile } from '../io/output-file.js';
import { requirePosix } from '../io/platform.js';
import { cacheFolder, DEFAULT_VERSION } from '../nats/servers/cache.js';
import { installServer } from '../nats/servers/install.js';
import { OFFICIAL_RELEASES } from '../nats/servers/release.js';
import { findServer } from '../nats/servers/server.js';
import { Signals } from './signals.js';
import { warn } from './warn.js';

export interface InstallFlags {
  readonly downloadUrl?: string;
  readonly go?: boolean;
}

const VERSION = /^v?(2\.\d{1,4}\.\d{1,4}(?:-[a-z\d.-]{1,40})?)$/i;

/** Returns the exit code. */
export async function natsInstall(word: string, flags: InstallFlags): Promise<number> {
  requirePosix('installing a nats-server');
  const version = VERSION.exec(word)?.[1];
  if (version === undefined) {
    throw usageError('nats install', word, `a version such as ${DEFAULT_VERSION}`);
  }
  const source = flags.go === true ? 'go' : parseUrl(flags.downloadUrl ?? OFFICIAL_RELEASES);
  const cache = cacheFolder(process.env);
  if (cache === null) throw ruleError('XDG_CACHE_HOME', 'set it, or HOME, to an absolute path');
  const onCacheMiss = (): void => {
    warn(source === 'go' ? 'building with Go' : `downloading from ${source.host}`);
  };
  using signals = new Signals();
  const signal = signals.asked;
  try {
    const binary = await installServer({ cache, version, source, signal, onCacheMiss });
    process.stdout.write(`nats-server ${version} is installed: ${printable(binary)}\n`);
    noteIfShadowed(binary);
    return 0;
  } catch (error) {
    if (signal.aborted) return signals.exitCode;
    throw error;
  }
}

/** Errors: usage, without the text, which may hold a password. */
function parseUrl(text: string): URL {
  const url = attempt(() => new URL(text));
  if (url !== null && ['https:', 'http:'].includes(url.protocol)) return url;
  throw ruleError('--download-url', 'write a URL that starts with https:// or http://');
}

function noteIfShadowed(binary: string): void {
  const used = findServer(process.env);
  if (used !== null && isSameFile(used, binary)) return;
  const remedy = `export LOCKSTEP_NATS_SERVER=${quoted(binary)}`;
  warn(`${used ?? 'LOCKSTEP_NATS_SERVER'} takes precedence; to use the cached server, ${remedy}`);
}
