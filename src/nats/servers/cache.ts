/**
 * The layout of the user's cache of nats-servers: `VERSION/nats-server` for each version, and a link
 * `current` to the folder of the version in use.
 */
import { isAbsolute, join } from 'node:path';
import type { Environment } from '../../io/environment.js';

/** The version that lockstep's own tests run on. */
export const DEFAULT_VERSION = '2.15.2';
export const BINARY = 'nats-server';
export const CURRENT = 'current';

/** Follows the XDG specification, which ignores relative paths. Null: the user has no home. */
export function cacheFolder(env: Environment): string | null {
  const base = [env['XDG_CACHE_HOME'] ?? '', join(env['HOME'] ?? '', '.cache')].find(isAbsolute);
  return base === undefined ? null : join(base, 'lockstep', 'nats-server');
}
