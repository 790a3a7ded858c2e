/** members.json, beside the journals of a run whose members changed: whom `--resume` starts. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { LockstepError } from '../../base/errors.js';
import { REPLICAS_MAX } from '../../base/limits.js';
import { everyoneIn } from '../../base/membership.js';
import type { RosterState } from '../../run/faults/roster.js';
import { syncNames } from './folder-disk.js';

const FILE = 'members.json';

const ADVICE = 'restore it, or begin again in an empty folder';
const MEMBER = new RegExp(`^r[1-${REPLICAS_MAX}]\\.\\d+$`);

const members = z.array(z.string().regex(MEMBER));
const schema = z.object({
  format: z.literal(1),
  membership: z.object({ version: z.int().min(0), voters: members.min(1), learners: members }),
  named: members,
  seated: members.min(1),
  leaving: members,
});

/** Null: the members never changed. Errors: usage. */
export function readRoster(folder: string): RosterState | null {
  const file = join(folder, FILE);
  if (!existsSync(file)) return null;
  try {
    return schema.parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch {
    const what = 'is damaged, or a later lockstep wrote it';
    throw new LockstepError('usage', `${file}: ${what}; ${ADVICE}`);
  }
}

/**
 * Leaves a journal's folder for each seated member, and for no other. A member that lost its
 * journal must not start empty under its name: it could vote twice. Errors: usage.
 */
export function prepareFolder(folder: string, { membership, named, seated }: RosterState): void {
  const found = readdirSync(folder).filter((name) => MEMBER.test(name));
  const isBegun = found.some((member) => readdirSync(join(folder, member)).length > 0);
  const lost = found.some((member) => !named.includes(member))
    ? FILE
    : everyoneIn(membership).find((member) => seated.includes(member) && !found.includes(member));
  if (lost !== undefined && (isBegun || membership.version > 0)) {
    throw new LockstepError('usage', `${join(folder, lost)}: is missing; ${ADVICE}`);
  }
  for (const member of named) {
    if (seated.includes(member)) mkdirSync(join(folder, member), { recursive: true });
    else rmSync(join(folder, member), { recursive: true, force: true });
  }
  syncNames(folder);
}

/** The file is durable when this returns: a name that a power loss forgot could be used twice. */
export function writeRoster(folder: string, state: RosterState): void {
  const file = join(folder, FILE);
  const text = `${JSON.stringify({ format: 1, ...state }, null, 2)}\n`;
  writeFileSync(`${file}.part`, text, { flush: true });
  renameSync(`${file}.part`, file);
  syncNames(folder);
}
