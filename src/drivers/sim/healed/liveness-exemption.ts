/**
 * Decides whether a core that made no progress had to make any. It had to if all of these are true:
 *
 * - The core has a majority of voters that remember their votes and are linked with each other.
 * - One of them can still hold every committed entry.
 * - Pre-vote and check-quorum keep outsiders, if there are any, from deposing its leaders.
 *
 * A stall that none of this explains is a finding.
 */
import type { JournalView } from '../storage/log-model.js';

/** One member as it stood when the run was given up. */
export interface MemberAtStall {
  /** The member runs and belongs to the healed core. */
  readonly reachable: boolean;
  /** The member lost its disk, so that it must not vote as the member that it was. */
  readonly wiped: boolean;
  /** Positions of members that it exchanges messages with, both ways. */
  readonly linked: readonly number[];
  /** The log on its disk. */
  readonly log: JournalView;
}

export interface ClusterAtStall {
  readonly members: readonly MemberAtStall[];
  /** The highest entry that any member ever knew as committed, or null if there is none. */
  readonly committed: { readonly index: number; readonly term: number } | null;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
}

export type Exemption =
  | 'no quorum reachable'
  | 'message too large'
  | 'votes forgotten'
  | 'log held by nobody alive'
  | 'un-synced tail lost everywhere'
  | 'pre-vote or check-quorum off';

/** Returns null if the stall is a finding. */
export function exemptionOf({
  members,
  committed,
  preVote,
  checkQuorum,
}: ClusterAtStall): Exemption | null {
  if (!hasQuorum(members, ({ reachable, wiped }) => reachable && !wiped)) {
    const wouldBe = hasQuorum(members, ({ reachable, wiped }) => reachable || wiped);
    return wouldBe ? 'votes forgotten' : 'no quorum reachable';
  }
  if (committed !== null) {
    const holders = members.filter(({ log }) => log.termAt(committed.index) === committed.term);
    if (holders.length === 0) return 'un-synced tail lost everywhere';
    const alive = holders.some(({ reachable, wiped }) => reachable && !wiped);
    if (!alive) return 'log held by nobody alive';
  }
  // Without outsiders nobody can depose a leader, or be taken for one.
  const isWhole = members.every(({ reachable }) => reachable);
  return isWhole || (preVote && checkQuorum) ? null : 'pre-vote or check-quorum off';
}

/** Whether a member that counts is linked with enough others that count to form a majority. */
function hasQuorum(
  members: readonly MemberAtStall[],
  counts: (member: MemberAtStall) => boolean,
): boolean {
  return members.some((member) => {
    if (!counts(member)) return false;
    const others = member.linked.filter((at) => members[at] !== member && counts(members[at]!));
    return (others.length + 1) * 2 > members.length;
  });
}
