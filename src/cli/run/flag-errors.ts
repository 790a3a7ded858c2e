/** Names the flag in an error about a part of a scenario that a flag gave. */
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';

/** The place of everything that no file gave. */
export const FLAGS = 'flags';

/** The first part of a path in a scenario, and the flag that gives it. */
const OF_FIELD: Readonly<Record<string, string>> = {
  seed: '--seed',
  replicas: '--replicas',
  election: '--election',
  timeScale: '--time-scale',
  timeLimit: '--time-limit',
  beyondQuorum: '--beyond-quorum',
  mirror: '--skip',
  sim: '--timing',
};

/**
 * Replaces a path such as `faults[1].kill` by the flag as it was typed: `--fault kill=r9: kill`.
 * Returns other errors unchanged.
 *
 * @param lines  the --fault flags
 * @param ownCount  the faults of the file, which come before them
 */
export function atFlag(error: unknown, lines: readonly string[], ownCount: number): unknown {
  if (!(error instanceof LockstepError) || error.code !== 'usage') return error;
  const path = error.detail?.['where'];
  if (typeof path !== 'string') return error;
  const before = `${FLAGS}: ${path}`;
  const place = flagOf(path, lines, ownCount);
  if (place === null || !error.message.startsWith(before)) return error;
  return new LockstepError('usage', place + error.message.slice(before.length), error.detail);
}

/** Null: no flag gives this part. */
function flagOf(path: string, lines: readonly string[], ownCount: number): string | null {
  const [, key = '', index, rest = ''] = /^([^.[]*)(?:\[(\d+)\])?\.?(.*)$/s.exec(path) ?? [];
  if (key === 'faults') {
    const line = lines[Number(index) - ownCount];
    return line === undefined ? '--fault' : `--fault ${plain(line)}${rest && `: ${rest}`}`;
  }
  // The kind of an origin is not part of its flag.
  if (key === 'origin') return `--origin ${rest.replace(/^\w+\./, '')}`.trimEnd();
  return Object.hasOwn(OF_FIELD, key) ? OF_FIELD[key]! : null;
}
