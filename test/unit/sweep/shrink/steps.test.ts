import { describe, expect, it } from 'vitest';
import type { Scenario } from '../../../../src/scenario/schema.js';
import { CALM } from '../../../../src/drivers/sim/conditions.js';
import {
  eventsOf,
  messageFaultsIn,
  faultsIn,
  withMessageFaults,
} from '../../../../src/sweep/shrink/events.js';
import { shrink } from '../../../../src/sweep/shrink/scenario.js';
import {
  FATES,
  idsOf,
  LARGE,
  ROUGH,
  ROUGH_LINK,
  WITH_FATES,
} from '../../../support/sim/large-plan.js';

/** What is asked of each candidate, in the order in which they come. */
async function candidatesOf(
  plan: Scenario,
  fails: (candidate: Scenario) => boolean,
): Promise<{ readonly all: readonly Scenario[]; readonly plan: Scenario }> {
  const all: Scenario[] = [];
  const ask = (candidate: Scenario): boolean => {
    all.push(candidate);
    return fails(candidate);
  };
  const shrunk = await shrink(plan, { fails: ask, candidatesMax: 5_000 });
  expect(shrunk.end).toBe('minimal');
  return { all, plan: shrunk.plan };
}

describe('sim: shrink: other seeds', () => {
  it('half of the events fail under another seed alone -> that seed, and no other again', async () => {
    const fails = (plan: Scenario): boolean =>
      plan.seed === LARGE.seed + 3 ? /e.*h/.test(idsOf(plan)) : idsOf(plan) === idsOf(LARGE);
    const { plan } = await candidatesOf(LARGE, fails);
    expect({ seed: plan.seed, ids: idsOf(plan) }).toEqual({ seed: LARGE.seed + 3, ids: 'e h' });
  });

  it('chunks are left out under 24 seeds together, single ones at least once', async () => {
    const fates = FATES.slice(0, 40);
    const { all } = await candidatesOf(withMessageFaults(LARGE, fates), () => false);
    const seedsOf = (events: number): number[] => {
      const left = all.filter((each) => eventsOf(each) === events && faultsIn(each)[0]?.id === 'a');
      return left.slice(0, 24).map(({ seed }) => Number(seed) - LARGE.seed);
    };
    const upTo = (count: number): number[] => Array.from({ length: count }, (_, nth) => nth);
    // Of 48: halves under 12 seeds each, quarters under 6, single ones under one.
    expect(seedsOf(24)).toEqual(upTo(12));
    expect(seedsOf(36)).toEqual([...upTo(6), ...upTo(6), ...upTo(6)]);
    expect(seedsOf(47)).toEqual(Array.from({ length: 24 }, () => 0));
  });

  it('gaps, load and members go before events do, each under another seed if need be', async () => {
    const fails = ({ seed, origin, replicas }: Scenario): boolean => {
      const { gaps, messages } = origin.synthetic!;
      const lighter = [gaps === undefined, Number(messages) < 600, Number(replicas) < 5];
      return Number(seed) >= LARGE.seed + 2 * lighter.filter(Boolean).length;
    };
    const { all } = await candidatesOf(LARGE, (of) => faultsIn(of).length === 8 && fails(of));
    const light = all.find(({ replicas }) => replicas === 3)!;
    expect(light).toEqual({
      ...LARGE,
      seed: LARGE.seed + 6,
      replicas: 3,
      origin: { synthetic: { messages: 100, size: 40, rate: 600 } },
      faults: light.faults,
      sim: { ...LARGE.sim, core: ['r1', 'r3'] },
    });
    expect(light.faults).toHaveLength(8);
  });

  it('rough links matter under this seed alone -> calm ones, under the next', async () => {
    const fails = ({ seed, sim }: Scenario): boolean =>
      Number(seed) > LARGE.seed === (sim?.conditions === undefined);
    const steady = { ...LARGE, origin: { synthetic: { messages: 1 } }, faults: [], replicas: 1 };
    const sim = { healAfter: '1ms', conditions: ROUGH };
    const { plan } = await candidatesOf({ ...steady, sim }, fails);
    expect([plan.seed, plan.sim]).toEqual([LARGE.seed + 1, { healAfter: '1ms' }]);
  });

  it('nothing to take away -> no other seed either', async () => {
    const { plan: least } = await candidatesOf(LARGE, () => true);
    const { all } = await candidatesOf(least, () => true);
    expect(all).toEqual([]);
  });

  it('no candidate has links whose least delay is above their most', async () => {
    const slow = { ...ROUGH_LINK, delayMinUs: 1_000, delayMaxUs: 1_000 };
    const sim = { ...LARGE.sim, conditions: { ...ROUGH, peers: slow } };
    const peersOf = ({ sim }: Scenario): typeof slow => {
      const { conditions } = sim ?? {};
      const peers = typeof conditions === 'object' ? conditions.peers : undefined;
      return peers ?? CALM.peers;
    };
    const fails = (of: Scenario): boolean => peersOf(of).delayMinUs > 500;
    const { all } = await candidatesOf({ ...LARGE, sim }, fails);
    const links = all.map(peersOf);
    expect(links.filter(({ delayMinUs, delayMaxUs }) => delayMinUs > delayMaxUs)).toEqual([]);
  });
});

describe('sim: shrink: plain stories', () => {
  it('all events, or a leader cut off and the next one killed -> these two', async () => {
    const tells = (of: Scenario): boolean => {
      const [first, second, ...more] = faultsIn(of);
      if (more.length > 0 || first?.partition === undefined) return false;
      return second?.kill !== undefined && second.when?.moment === 'elected';
    };
    const { plan } = await candidatesOf(
      WITH_FATES,
      (candidate) => eventsOf(candidate) === 308 || tells(candidate),
    );
    expect(messageFaultsIn(plan)).toEqual([]);
    const elected = { moment: 'elected' };
    expect(plan.faults).toEqual([
      { id: 's1', partition: 'to:leader', for: '1ms', at: '0ms' },
      { id: 's2', kill: 'leader', restartAfter: '1ms', at: '0ms', when: elected },
    ]);
  });

  it.each([
    ['one event', 'e', 0],
    ['two events', 'b e', 1],
    ['three events', 'b e h', 2],
  ])('%s left -> only shorter stories are tried', async (_, left, most) => {
    const { all, plan } = await candidatesOf(LARGE, (candidate) => {
      return left.split(' ').every((id) => idsOf(candidate).includes(id));
    });
    expect(idsOf(plan)).toBe(left);
    const told = all.filter((of) => faultsIn(of)[0]?.id === 's1');
    expect(Math.max(0, ...told.map(eventsOf))).toBe(most);
  });
});
