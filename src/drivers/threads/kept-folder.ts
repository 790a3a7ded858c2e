/**
 * Prepares the folder of `--dir` for a start. A member that lost its journal must not start empty
 * under its name, because it could vote twice. It is refused, or a new member replaces it.
 */
import { closeSync, mkdirSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { attempt, LockstepError, ruleError, usageError } from '../../base/errors.js';
import { memberOf, slotOf, type Member } from '../../base/member.js';
import { SEGMENT_HEAD_BYTES } from '../../core/journal/format.js';
import { segmentName } from '../../core/journal/segment.js';
import type { KeptJournals } from '../../run/driver.js';
import type { RosterState } from '../../run/faults/roster.js';
import type { AcknowledgedFile } from './acknowledged-file.js';
import { syncNames } from './folder-disk.js';
import { ADVICE, MEMBER_NAME, ROSTER_FILE, writeRoster } from './roster-file.js';

/** Why the journal of a member cannot be used. */
export interface Damage {
  readonly member: Member;
  readonly text: string;
}

/** Returns the members to start, each with a folder. Nothing is deleted. Errors: usage. */
export function prepareFolder(
  { dir, replace = [] }: KeptJournals,
  saved: RosterState,
  acknowledged: AcknowledgedFile,
): RosterState {
  const found = readdirSync(dir).filter((name) => MEMBER_NAME.test(name));
  if (found.some((member) => !saved.named.includes(member))) {
    throw new LockstepError('usage', `${join(dir, ROSTER_FILE)}: is missing; ${ADVICE}`);
  }
  const state = replace.reduce(replaceMember, saved);
  const damages = state.seated.flatMap((member): Damage[] => {
    const folder = join(dir, member);
    const isVoter = state.membership.voters.includes(member);
    const isKnown = acknowledged.expectedOf(member) !== undefined;
    const isBegun =
      isKnown || (isVoter && (!acknowledged.hasBounds || state.membership.version > 0));
    if (isBegun && !found.includes(member)) return [{ member, text: `${folder}: is missing` }];
    if (acknowledged.hasBounds || !isVoter || hasFirstHead(folder)) return [];
    return [{ member, text: `${folder}: the beginning of this journal is missing` }];
  });
  if (damages.length > 0) throw damageError(damages, state);
  // Only the new names are saved here. Old members are given up once the others proved whole.
  if (state !== saved) writeRoster(dir, { ...saved, named: state.named });
  for (const member of state.seated) mkdirSync(join(dir, member), { recursive: true });
  syncNames(dir);
  return state;
}

/** Names the first damage, and offers a replacement if the other journals are a majority. */
export function damageError(damages: readonly Damage[], state: RosterState): LockstepError {
  const members = damages.map(({ member }) => member);
  const advice = hasMajorityWithout(members, state)
    ? `restore it, or add --replace ${members.map(slotOf).join(',')} to fill a new journal from the others`
    : `too few whole journals are left to replace it; ${ADVICE}`;
  return new LockstepError('usage', `${damages[0]!.text}; ${advice}`);
}

/** Seats a new member in a slot. The leader removes the old one, as it does after a wipe. */
function replaceMember(state: RosterState, slot: string): RosterState {
  const { membership, named, seated, leaving } = state;
  const old = seated.find((member) => slotOf(member) === slot.toLowerCase());
  if (old === undefined)
    throw usageError('--replace', slot, `one of ${seated.map(slotOf).join(', ')}`);
  if (!hasMajorityWithout([old], state)) {
    throw ruleError('--replace', `no majority is left without the journal of ${slot}; ${ADVICE}`);
  }
  const next = memberOf(
    slotOf(old),
    named.filter((name) => slotOf(name) === slotOf(old)).length + 1,
  );
  const swap = (member: Member): Member => (member === old ? next : member);
  return {
    membership,
    named: [...named, next],
    seated: seated.map(swap),
    leaving: leaving.map(swap),
  };
}

function hasMajorityWithout(lost: readonly Member[], { membership, seated }: RosterState): boolean {
  const { voters } = membership;
  const left = voters.filter((voter) => seated.includes(voter) && !lost.includes(voter));
  return left.length > voters.length / 2;
}

/** A member syncs the head of its first segment before it starts, so no crash can take that. */
function hasFirstHead(folder: string): boolean {
  const head = new Uint8Array(SEGMENT_HEAD_BYTES);
  const fd = attempt(() => openSync(join(folder, segmentName(1)), 'r'));
  if (fd === null) return false;
  attempt(() => readSync(fd, head));
  closeSync(fd);
  return head.some((byte) => byte !== 0);
}
