/** Writes and journals for tests of what keeps a replica's log. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Prng } from '../../../src/base/prng.js';
import { SEGMENT_HEAD_BYTES } from '../../../src/core/journal/format.js';
import type { Entry, Persist } from '../../../src/core/raft/types.js';

/** A folder that goes with the test. */
export function folder(): string {
  const made = mkdtempSync(join(tmpdir(), 'lockstep-journal-'));
  onTestFinished(() => {
    rmSync(made, { recursive: true, force: true });
  });
  return made;
}

export function entry(index: number, term = 1, size = 24): Entry {
  const bytes = new Uint8Array(size).fill(index + term);
  return { term, index, kind: size === 0 ? 'noop' : 'batch', count: size === 0 ? 0 : 1, bytes };
}

export function write(ticket: number, entries: readonly Entry[], term = 1): Persist {
  return { ticket, term, vote: 'r1.1', entries };
}

/** A power loss: after byte `synced` a file keeps nothing, a part, or a part with a hole. */
export function loseUnsynced(file: string, synced: number, prng: Prng): void {
  const bytes = readFileSync(file);
  const written = Math.max(synced, bytes.findLastIndex((byte) => byte !== 0) + 1);
  // A disk writes a sector whole or not at all, so the head of a segment is never torn.
  const draw = (what: string): number => {
    const at = prng.between(what, synced, written);
    return at < SEGMENT_HEAD_BYTES ? 0 : at;
  };
  bytes.fill(0, prng.chance('nothing', 1, 2) ? synced : draw('kept'));
  if (prng.chance('hole', 1, 3)) bytes.fill(0, synced, draw('to'));
  writeFileSync(file, bytes);
}

/** Makes the folder of a run look as if the machine had been started again since. */
export function pretendReboot(dir: string): void {
  changeAcknowledged(dir, { boot: 'an earlier boot' });
}

export function changeAcknowledged(dir: string, change: object): void {
  const file = join(dir, 'acknowledged.json');
  const before = JSON.parse(readFileSync(file, 'utf8')) as object;
  writeFileSync(file, JSON.stringify({ ...before, ...change }));
}
