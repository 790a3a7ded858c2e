/**
 * Chooses a leader's next step towards the wanted voters. A step adds or removes at most one voter,
 * so every majority before it overlaps every majority after it (dissertation, section 4.1).
 */
import type { Member } from '../../base/member.js';
import { isMajority, type Membership } from '../../base/membership.js';

/** A leader's view of the other members. */
export interface Followers {
  readonly leader: Member;
  readonly isHeard: (member: Member) => boolean;
  readonly isCaughtUp: (member: Member) => boolean;
}

export type Step = Omit<Membership, 'version'> | { readonly handOverTo: Member };

/** Null: nothing is left to do, or nothing can be done yet. */
export function nextStep(
  { voters, learners }: Membership,
  wanted: readonly Member[],
  { leader, isHeard, isCaughtUp }: Followers,
): Step | null {
  // A new member learns first: as an empty voter it would hold up commits (section 4.2.1).
  const joining = wanted.filter((member) => !voters.includes(member));
  const areLearning = joining.every((member) => learners.includes(member));
  if (!areLearning || joining.length < learners.length) return { voters, learners: joining };

  // Removal comes before promotion: beside a dead voter, a new one only enlarges the majority.
  for (const leaving of voters) {
    if (leaving === leader || wanted.includes(leaving)) continue;
    const rest = voters.filter((voter) => voter !== leaving);
    if (isMajority(rest, (voter) => voter === leader || isHeard(voter))) {
      return { voters: rest, learners };
    }
  }

  const ready = learners.find(isCaughtUp);
  if (ready !== undefined) {
    return { voters: [...voters, ready], learners: learners.filter((other) => other !== ready) };
  }

  // A leader never removes itself: its successor does (section 4.2.2).
  if (wanted.includes(leader)) return null;
  const successor = voters.find((voter) => wanted.includes(voter) && isCaughtUp(voter));
  return successor === undefined ? null : { handOverTo: successor };
}
