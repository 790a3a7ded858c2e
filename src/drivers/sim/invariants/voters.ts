/** Questions of several invariants about the voters of a member. */
import type { Member } from '../../../base/member.js';
import type { Life } from './invariant.js';

/** Whether the watched member and this one are both voters. Otherwise neither owes the other. */
export function votesWith({ run, node }: Life, other: Member): boolean {
  const voters = run.votersOf(node);
  return voters.includes(node) && voters.some(({ member }) => member === other);
}

export function isMajority({ run, node }: Life, counts: (member: Member) => boolean): boolean {
  const voters = run.votersOf(node);
  let counted = 0;
  for (const { member } of voters) if (counts(member)) counted++;
  return counted * 2 > voters.length;
}
