/** The same drawn mixtures as on threads, in virtual time: held, and the same twice. */
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { planScenario } from '../../../src/scenario/parse.js';
import type { Plan } from '../../../src/scenario/types.js';
import { play, type PlayResult } from '../../../src/run/play.js';
import { simDriver } from '../../../src/drivers/sim/driver.js';
import { DRAWN_KINDS, mixedScenario } from '../../support/scenario/mixed.js';

const hasher = await loadHasher();
const SEEDS = 24;
/** What `npm run mixed` plays, with the runs before it. */
const SEEDS_ON_THREADS = 202;

function planSeed(seed: number): Plan {
  return planScenario(mixedScenario(seed), 'mixed', () => '');
}

function playSeed(seed: number): Promise<PlayResult> {
  return play(planSeed(seed), { driver: simDriver, hasher, replay: 'lockstep run' });
}

describe('sim: mixed faults', () => {
  it('draws no scenario that breaks more members than the cluster tolerates', () => {
    for (let seed = 1; seed <= SEEDS_ON_THREADS; seed++) planSeed(seed);
  });

  it('held, seed after seed; every kind strikes', async () => {
    const struck = new Set<string>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { summary, reasons } = await playSeed(seed);
      expect({ seed, reasons }).toEqual({ seed, reasons: [] });
      for (const { kind, status } of summary.faults) if (status === 'installed') struck.add(kind);
    }
    expect([...struck].sort()).toEqual([...DRAWN_KINDS].sort());
  });

  it('the same seed gives the same summary', async () => {
    const [one, other] = [await playSeed(12), await playSeed(12)];
    expect(one.summary).toEqual(other.summary);
  });
});
