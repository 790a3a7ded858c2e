/**
 * The layout of the user's cache of nats-servers: `VERSION/nats-server` for each version, and a link
 * `current` to the folder of the default server.
 */
import { existsSync, readlinkSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { attempt } from '../../base/errors.js';
import { namesIn } from '../../io/directory.js';
import type { Environment } from '../../io/environment.js';

/** The version that lockstep's own tests run on. */
export const DEFAULT_VERSION = '2.15.2';
export const BINARY = 'nats-server';
export const CURRENT = 'current';
/** An empty file in a version's folder: the user asked for this version as the default. */
export const CHOSEN = 'chosen';

/** Follows the XDG specification, which ignores relative paths. Null: the user has no home. */
export function cacheFolder(env: Environment): string | null {
  const base = [env['XDG_CACHE_HOME'] ?? '', join(env['HOME'] ?? '', '.cache')].find(isAbsolute);
  return base === undefined ? null : join(base, 'lockstep', 'nats-server');
}

/** The version in a word such as `v2.15.2`; undefined: the word is not a version. */
export function versionIn(word: string): string | undefined {
  return /^v?(2\.\d{1,4}\.\d{1,4}(?:-[a-z\d.-]{1,40})?)$/i.exec(word)?.[1];
}

/** Oldest first. */
export function cachedVersions(cache: string): string[] {
  // A pre-release such as 2.15.0-RC.1 comes before 2.15.0.
  const key = (version: string): string => (version.includes('-') ? version : `${version}-zz`);
  return namesIn(cache)
    .filter((name) => versionIn(name) === name && existsSync(join(cache, name, BINARY)))
    .sort((one, other) => key(one).localeCompare(key(other), 'en', { numeric: true }));
}

/** The version of the default server. Null: there is none, or its folder was removed. */
export function currentVersion(cache: string): string | null {
  const link = join(cache, CURRENT);
  return existsSync(join(link, BINARY)) ? attempt(() => readlinkSync(link)) : null;
}
