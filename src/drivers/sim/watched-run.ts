/** The settings and members of a world, as its invariants see them. */
import type { Hasher } from '../../base/hasher.js';
import { ELECTION_TICKS_MAX, ELECTION_TICKS_MIN } from '../../base/limits.js';
import { foundersOf, type Member } from '../../base/member.js';
import type { Run, Watched } from './invariants/invariant.js';
import { DEFAULT_LIMITS } from './invariants/limits.js';
import type { WorldPlan } from './node.js';

export function watchedRun(
  plan: WorldPlan,
  hasher: Hasher,
  { nodeOf, linkFaults }: Pick<Run, 'nodeOf' | 'linkFaults'>,
): Run {
  const founders = foundersOf(plan.replicas);
  const first = founders.map(nodeOf);
  const voters = new Map<readonly Member[], Watched[]>();
  return {
    hasher,
    founders,
    nodeOf,
    linkFaults,
    votersOf: (node) => {
      const membership = node.replica?.log.membership;
      if (membership === undefined || membership.version === 0) return first;
      let nodes = voters.get(membership.voters);
      if (nodes === undefined)
        voters.set(membership.voters, (nodes = membership.voters.map(nodeOf)));
      return nodes;
    },
    timeScale: plan.timeScale,
    gateOf: plan.gateOf ?? 'member',
    timeoutTicks: longestTimeout(plan),
    leaseTicks: plan.tuning?.limits.electionTicksMin ?? ELECTION_TICKS_MIN,
    checkQuorum: plan.tuning?.checkQuorum ?? true,
    transferTicks: plan.tuning?.limits.electionTicksMax ?? ELECTION_TICKS_MAX,
    preVote: plan.tuning?.preVote ?? true,
    skip: plan.skip,
    limits: { ...DEFAULT_LIMITS, ...plan.tuning?.limits, ...plan.log },
    hasRaft: (plan.slots ?? plan.replicas) > 1,
  };
}

/** In ticks. Infinite if only the conductor starts elections, or if there is a single member. */
function longestTimeout({ replicas, slots = replicas, election, tuning }: WorldPlan): number {
  if (election === 'conductor' || slots === 1) return Number.POSITIVE_INFINITY;
  return tuning?.limits.electionTicksMax ?? ELECTION_TICKS_MAX;
}
