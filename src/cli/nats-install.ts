/** `lockstep nats install`: puts a nats-server into the cache that commands and tests use. */
import { attempt, ruleError, usageError } from '../base/errors.js';
import { printed, quoted } from '../base/text.js';
import { isSameFile } from '../io/output-file.js';
import { requirePosix } from '../io/platform.js';
import { commandLine } from '../io/program.js';
import { findServer } from '../nats/servers/binary.js';
import { cacheFolder, currentVersion, DEFAULT_VERSION, versionIn } from '../nats/servers/cache.js';
import { installServer, latestVersion } from '../nats/servers/install.js';
import { OFFICIAL_RELEASES } from '../nats/servers/release.js';
import { Signals } from './signals.js';
import { warn } from './warn.js';

export interface InstallFlags {
  readonly downloadUrl?: string;
  readonly go?: boolean;
  readonly default?: boolean;
  /** Not a flag of this command, but a likely mistake. */
  readonly version?: string | true;
}

/** Returns the exit code. */
export async function natsInstall(word: string, flags: InstallFlags): Promise<number> {
  requirePosix('installing a nats-server');
  if (flags.version !== undefined) {
    const command = installCommand(versionIn(String(flags.version)) ?? DEFAULT_VERSION);
    throw ruleError('--version', `write the version without a flag: ${command}`);
  }
  const named = versionIn(word);
  if (named === undefined && word !== 'latest') {
    throw usageError('nats install', word, `latest or a version such as ${DEFAULT_VERSION}`);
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
    const version = named ?? (await latestVersion(source, signal));
    const asDefault = flags.default === true;
    const before = currentVersion(cache);
    const binary = await installServer({ cache, version, source, asDefault, signal, onCacheMiss });
    const after = currentVersion(cache);
    const installed = `nats-server ${version} is installed: ${binary}`;
    process.stdout.write(printed([installed, defaultText(version, before, after)]));
    if (after === version) noteIfShadowed(binary);
    return 0;
  } catch (error) {
    if (signal.aborted) return signals.exitCode;
    throw error;
  }
}

function installCommand(...words: readonly string[]): string {
  return commandLine(['nats', 'install', ...words]);
}

/** Reports the default server before and after the installation of a version. */
function defaultText(version: string, before: string | null, after: string | null): string {
  if (after !== null && after !== version)
    return `The default stays ${after}. To change it: ${installCommand(version, '--default')}`;
  if (before === version) return 'It is the default for all your projects.';
  const former = before === null ? 'which had none' : `in place of ${before}`;
  return `It is now the default for all your projects, ${former}.`;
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
