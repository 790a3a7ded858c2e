/** The simulator with the constants of nats-server 2.15, which are repeated here on purpose. */
import { describe, expect, it } from 'vitest';
import { median } from '../../../src/bench/statistics.js';
import type { FaultSummary } from '../../../src/run/types.js';
import { planOf, playOnSim } from '../../support/sim/runs.js';

const SERVER = { sim: { timing: 'nats-2.15' } };
/** Ten seconds. */
const LOAD = { origin: { synthetic: { messages: 200, size: 32, rate: 20 } } };

async function struckBy(fault: object): Promise<FaultSummary[]> {
  const seeds = Array.from({ length: 8 }, (_, at) => at + 1);
  return Promise.all(
    seeds.map(async (seed) => {
      const faults = [{ ...fault, at: '1s' }];
      const { reasons, summary } = await playOnSim(planOf({ ...SERVER, ...LOAD, seed, faults }));
      expect(reasons).toEqual([]);
      return summary.faults[0]!;
    }),
  );
}

describe('sim: the constants of a server', () => {
  // Seed 2 draws equal time-outs: both followers vote for themselves, and stand again.
  it('a kill: a follower campaigns after 4 to 9 s, the first of two after about 5.5 s', async () => {
    const leaderMs = (await struckBy({ kill: 'leader' })).map(({ newLeaderMs }) => newLeaderMs!);
    expect(Math.min(...leaderMs)).toBeGreaterThanOrEqual(3_950);
    expect(median(leaderMs)).toBeGreaterThan(4_500);
    expect(median(leaderMs)).toBeLessThan(6_800);
  });

  it('a step-down: the successor campaigns after 10 ms, its mirror asks 100 ms later', async () => {
    for (const { newLeaderMs, firstMessageMs } of await struckBy({ stepDown: 'leader' })) {
      expect(newLeaderMs).toBeGreaterThan(10);
      expect(newLeaderMs).toBeLessThan(60);
      expect(firstMessageMs! - newLeaderMs!).toBeGreaterThan(90);
      expect(firstMessageMs! - newLeaderMs!).toBeLessThan(300);
    }
  });

  it('a follower that was cut off catches up with the next message', async () => {
    const cut = await struckBy({ partition: 'r1+r2/r3', for: '3s' });
    const caughtUpMs = cut.map((fault) => fault.caughtUpMs!);
    expect(Math.min(...caughtUpMs)).toBeGreaterThan(3_000);
    expect(Math.max(...caughtUpMs)).toBeLessThan(3_200);
  });

  it('a follower that was held up longer than its time-out may depose the leader', async () => {
    const faults = [{ freeze: 'follower', for: '9500ms', at: '1s' }];
    const elections = new Set<number>();
    for (let seed = 1; seed <= 6; seed++) {
      const { reasons, summary } = await playOnSim(
        planOf({ ...SERVER, origin: { synthetic: { messages: 60, rate: 5 } }, seed, faults }),
      );
      expect(reasons).toEqual([]);
      elections.add(Math.min(2, summary.leadership.elections));
    }
    expect(elections).toEqual(new Set([1, 2]));
  });

  it('they replace election and timeScale, and the limit of servers counts', () => {
    const expected = { expect: { stallAtMost: { sim: '2s', nats: '30s' } } };
    const plan = planOf({ ...SERVER, ...LOAD, ...expected });
    expect(plan).toMatchObject({ timing: 'nats-2.15', expect: { stallAtMostMs: { sim: 30_000 } } });
    expect(planOf({ ...LOAD, ...expected }).expect.stallAtMostMs.sim).toBe(2_000);
    expect(planOf(LOAD)).not.toHaveProperty('timing');
  });
});
