/** Gives a simulated world the constants of a nats-server: they replace those of the plan. */
import { TICK_MS } from '../../base/limits.js';
import { TIMINGS } from '../../scenario/timings.js';
import type { Plan } from '../../scenario/types.js';
import type { WorldPlan } from './node.js';

type Timed = Pick<WorldPlan, 'election' | 'timeScale' | 'tuning' | 'campaigns' | 'gateOf'>;

/** Servers have neither a conductor nor pre-votes. */
export function timedWorld({ timing, election, timeScale }: Plan): Timed {
  if (timing === undefined) return { election, timeScale };
  const { heartbeat, ...campaigns } = TIMINGS[timing];
  const [electionTicksMin, electionTicksMax] = campaigns.election.map(ticksOf) as [number, number];
  const limits = { heartbeatTicks: ticksOf(heartbeat), electionTicksMin, electionTicksMax };
  return {
    election: 'timers',
    timeScale: 1,
    tuning: { preVote: false, checkQuorum: true, beatsCommits: true, limits },
    campaigns,
    gateOf: 'leadership',
  };
}

/** The longest time until a member leads again: an election may fail several times. */
export function leaderWithinMs(timing: NonNullable<Plan['timing']>): number {
  return 5 * TIMINGS[timing].election[1];
}

function ticksOf(ms: number): number {
  return ms / TICK_MS;
}
