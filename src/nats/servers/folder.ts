/**
 * Folders of servers, among the system's temporary files. Each folder names its owner, so that the
 * next start can remove the folders of owners that were killed. A folder that is kept names no
 * owner and stays, because its path was printed for a user who wants to read the log.
 */
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { attempt, LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { namesIn } from '../../io/directory.js';
import { isRunning, spaceOf, thisProcess, type Owner } from '../../io/owner.js';

const PREFIX = 'lockstep-nats-';
const OWNER = 'owner.json';
/** File that a server writes into its folder once it accepts connections. */
const PORTS = /_(\d+)\.ports$/;

/** Where this process has already removed abandoned folders. */
const swept = new Set<string>();

/**
 * Creates a folder that belongs to this process. The first call also removes the folders of owners
 * that died.
 *
 * Errors: usage, if no folder can be created.
 */
export function makeFolder(): string {
  const root = tmpdir();
  if (!swept.has(root)) sweep(root);
  swept.add(root);
  try {
    const dir = mkdtempSync(join(root, PREFIX));
    writeFileSync(join(dir, OWNER), JSON.stringify(thisProcess()));
    return dir;
  } catch (error) {
    const why = error instanceof Error ? error.message : '';
    throw new LockstepError('usage', `TMPDIR: no folder can be made in ${plain(root)}: ${why}`);
  }
}

/** Removes the owner's name, so that no later start deletes the folder. */
export function keepFolder(dir: string): void {
  rmSync(join(dir, OWNER), { force: true });
}

/** Removes the folders in `root` whose owners were processes of this machine and have ended. */
export function sweep(root: string): void {
  for (const name of namesIn(root).filter((each) => each.startsWith(PREFIX))) {
    const dir = join(root, name);
    // The folder may belong to another user, or another process may be removing it.
    attempt(() => {
      if (isAbandoned(dir)) rmSync(dir, { recursive: true, force: true });
    });
  }
}

/** True only if the owner has certainly ended, and the folder belongs to this user. */
function isAbandoned(dir: string): boolean {
  const stats = lstatSync(dir);
  if (!stats.isDirectory() || stats.uid !== process.getuid?.()) return false;
  const owner = JSON.parse(readFileSync(join(dir, OWNER), 'utf8')) as Partial<Owner>;
  const { pid, started, space } = owner;
  if (typeof pid !== 'number' || started === undefined || space !== spaceOf()) return false;
  if (isRunning({ pid, started })) return false;
  return !readdirSync(dir).some((name) => {
    const server = PORTS.exec(name)?.[1];
    return server !== undefined && isRunning({ pid: Number(server), started: null });
  });
}
