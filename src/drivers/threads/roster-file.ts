/** members.json, beside the journals of a run whose members changed: whom `--resume` starts. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { LockstepError } from '../../base/errors.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import type { RosterState } from '../../run/faults/roster.js';
import { syncNames } from './folder-disk.js';

export const ROSTER_FILE = 'members.json';

export const ADVICE = 'restore it, or begin again in an empty folder';
export const MEMBER_NAME = new RegExp(`^r[1-${REPLICAS_MAX}]\\.\\d+$`);

const members = z.array(z.string().regex(MEMBER_NAME));
const schema = z.object({
  format: z.literal(1),
  membership: z.object({ version: z.int().min(0), voters: members.min(1), learners: members }),
  named: members,
  seated: members.min(1),
  leaving: members,
});

/** Null: the members never changed. Errors: usage. */
export function readRoster(folder: string): RosterState | null {
  return readKeptFile(join(folder, ROSTER_FILE), schema);
}

/** Reads a JSON file beside the journals. Null: there is none. Errors: usage. */
export function readKeptFile<T>(file: string, shape: z.ZodType<T>): T | null {
  if (!existsSync(file)) return null;
  try {
    return shape.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    const what = 'is damaged, or a later lockstep wrote it';
    throw new LockstepError('usage', `${file}: ${what}; ${ADVICE}`);
  }
}

/** The file is durable when this returns: a name that a power loss forgot could be used twice. */
export function writeRoster(folder: string, state: RosterState): void {
  const file = join(folder, ROSTER_FILE);
  const text = `${JSON.stringify({ format: 1, ...state }, null, 2)}\n`;
  writeFileSync(`${file}.part`, text, { flush: true });
  renameSync(`${file}.part`, file);
  syncNames(folder);
}
