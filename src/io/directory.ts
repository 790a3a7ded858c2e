/** Works on directories and files that other processes may create and remove at any time. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { pushAll } from '../base/collections.js';
import { attempt } from '../base/errors.js';

const TRIES = 5;

/**
 * Creates level by level. Node's own recursive mkdir never returns on file systems that refuse a
 * directory with ENOENT, as /proc does.
 *
 * @returns  the directories that were created, outermost first
 */
export function makeDirectory(dir: string): string[] {
  const made: string[] = [];
  if (existsSync(dir)) return made;
  for (let tries = 1; ; tries++) {
    try {
      mkdirSync(dir);
      return [...made, dir];
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EEXIST') return made;
      if (code !== 'ENOENT' || tries === TRIES || dirname(dir) === dir) throw error;
      pushAll(made, makeDirectory(dirname(dir)));
    }
  }
}

/** Removes a directory, unless it has files or another process removed it. */
export function removeIfEmpty(dir: string): void {
  attempt(() => rmdirSync(dir));
}

/** Removes a file if that is possible. A file that stays changes no result. */
export function removeQuietly(path: string): void {
  attempt(() => rmSync(path, { force: true }));
}

/** The names in a directory; empty if it cannot be read. */
export function namesIn(dir: string): string[] {
  return attempt(() => readdirSync(dir)) ?? [];
}

/** The text of a file; empty if it cannot be read. */
export function textIn(file: string): string {
  return attempt(() => readFileSync(file, 'utf8')) ?? '';
}
