/** Identifies the code that runs seeds. A version cannot, because it stays when the code changes. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packagePath } from '../../io/package.js';

const DIGEST_LENGTH = 16;
const SEPARATOR = '-build-';

/** Short enough for a subject. */
export function digestOf(bytes: string | Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex').slice(0, DIGEST_LENGTH);
}

/** A digest of the compiled files as they are on disk, wherever they are installed. */
export function readBuild(dist = packagePath('dist')): string {
  const lines = ['src', 'workers'].flatMap((folder) =>
    readdirSync(join(dist, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.js'))
      .map((name) => `${folder}/${name.replaceAll('\\', '/')}`)
      .map((path) => `${path} ${digestOf(readFileSync(join(dist, path)))}`),
  );
  return digestOf(lines.sort().join('\n'));
}

/** Names the workers of one build, as a token of a subject. */
export function groupOf(version: string, build: string): string {
  return `${version.replaceAll(/[^\w-]/g, '_')}${SEPARATOR}${build}`;
}

/** Earlier releases name a group by its version alone. */
export function parseGroup(group: string): { readonly version: string; readonly build: string } {
  const [version = '', build = 'unknown'] = group.split(SEPARATOR);
  return { version: version.replaceAll('_', '.'), build };
}
