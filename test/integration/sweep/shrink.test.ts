import { describe, expect, it } from 'vitest';
import { parseDuration } from '../../../src/base/units.js';
import type { ClusterEvent } from '../../../src/run/driver.js';
import type { Scenario } from '../../../src/scenario/schema.js';
import { explicitRun, failsAlike } from '../../../src/sweep/shrink/explicit.js';
import { drawnPlan, noFile } from '../../../src/sweep/seeds.js';
import {
  eventsOf,
  messageFaultsIn,
  faultsIn,
  withMessageFaults,
} from '../../../src/sweep/shrink/events.js';
import { shrink, shrinkScenario, endingAt } from '../../../src/sweep/shrink/scenario.js';
import type { WorldObservers } from '../../../src/drivers/sim/observers.js';
import { withoutReplica } from '../../../src/sweep/shrink/without-replica.js';
import { bodyOf, encodeEvent } from '../../../src/run/events.js';
import { idsOf, LARGE, ROUGH_LINK, WITH_FATES } from '../../support/sim/large-plan.js';
import { hasher, HEALED, playOf } from '../../support/sim/runs.js';
import type { SeedFailure } from '../../../src/run/seed-report.js';

describe('sim: shrink: synthetic', () => {
  it('nothing matters -> the least scenario that there is, after a few candidates', async () => {
    const { plan, candidates, end } = await shrink(WITH_FATES, {
      fails: () => true,
      candidatesMax: 1_000,
    });
    expect(end).toBe('minimal');
    expect(candidates).toBeLessThan(40);
    expect(plan).toEqual({
      ...({ version: 1, name: 'large', seed: 11, replicas: 1, election: 'timers' } as const),
      origin: { synthetic: { messages: 1, size: 0, rate: 600 } },
      expect: { covered: [] },
      sim: { healAfter: '1ms' },
    });
  });

  it('two faults and two fates far apart matter -> these four, weakened to within an eighth', async () => {
    const matter = (of: Scenario): boolean => {
      const faults = faultsIn(of);
      const isLong = (text = '0ms'): boolean => parseDuration('for', text) >= 120;
      const freeze = faults.some((fault) => fault.freeze !== undefined && isLong(fault.for));
      const killed = faults.some(({ kill, killAll }) => (kill ?? killAll) !== undefined);
      const late = messageFaultsIn(of).filter(({ byUs }) => byUs === 17 || byUs >= 202);
      return freeze && killed && late.length >= 2;
    };
    const { plan, end } = await shrink(WITH_FATES, { fails: matter, candidatesMax: 5_000 });
    expect(end).toBe('minimal');
    expect(plan.faults).toEqual([
      { id: 'a', kill: 'leader', restartAfter: '1ms', at: '0ms' },
      { id: 'b', freeze: 'leader', for: '131ms', at: '0ms' },
    ]);
    expect(messageFaultsIn(plan).map(({ byUs }) => byUs)).toHaveLength(2);
    for (const { byUs } of messageFaultsIn(plan)) expect(byUs === 17 || byUs >= 202).toBe(true);
  });

  it('the end is a local minimum: without any one event it no longer fails', async () => {
    // Not monotone: a superset of what fails may hold.
    const fails = (of: Scenario): boolean => {
      const ids = idsOf(of);
      return /b.*e/.test(ids) ? faultsIn(of).length % 2 === 0 : /d.*f.*g/.test(ids);
    };
    const { plan, end } = await shrink(LARGE, { fails, candidatesMax: 5_000 });
    expect(end).toBe('minimal');
    expect(fails(plan)).toBe(true);
    for (const gone of faultsIn(plan)) {
      const without = { ...plan, faults: faultsIn(plan).filter((fault) => fault !== gone) };
      expect(fails(without), `without ${gone.id}`).toBe(false);
    }
  });

  it('the same answers give the same candidates in the same order', async () => {
    const asked = async (): Promise<string[]> => {
      const seen: string[] = [];
      const fails = (of: Scenario): boolean => {
        seen.push(JSON.stringify(of));
        return /c.*h/.test(idsOf(of)) && Number(of.origin.synthetic!.messages) > 77;
      };
      await shrink(WITH_FATES, { fails, candidatesMax: 400 });
      return seen;
    };
    const one = await asked();
    expect(new Set(one).size).toBe(one.length);
    expect(await asked()).toEqual(one);
  });

  it('a limit ends it with the best so far, and says which limit', async () => {
    const fails = (of: Scenario): boolean => idsOf(of).includes('e');
    const bounded = await shrink(LARGE, { fails, candidatesMax: 50 });
    expect(bounded).toMatchObject({ candidates: 50, end: 'candidates' });
    expect(eventsOf(bounded.plan)).toBeLessThan(8);
    expect(fails(bounded.plan)).toBe(true);
    let asked = 0;
    const isOver = (): boolean => ++asked > 2;
    expect(await shrink(LARGE, { fails, candidatesMax: 100, isOver })).toMatchObject({
      candidates: 2,
      end: 'time',
    });
    const none = await shrink(LARGE, { fails, candidatesMax: 0 });
    expect(none).toEqual({ plan: LARGE, candidates: 0, end: 'candidates' });
  });

  it('a replica less: targets, heirs, sides and links follow, and the core stays a majority', () => {
    const core = ['r1', 'r4', 'r5'];
    const of = withMessageFaults({ ...LARGE, sim: { ...LARGE.sim, core } }, [
      { link: 'r1 to r2', nth: 1, fate: 'lost', byUs: 0 },
      { link: 'r3 to r5', nth: 2, fate: 'lost', byUs: 0 },
      { link: 'origin to r4', nth: 3, fate: 'lost', byUs: 0 },
    ]);
    const [first, second] = [withoutReplica(of, 2)!, withoutReplica(of, 1)!];
    expect(faultsIn(first)).toEqual([
      { ...LARGE.faults[0], kill: 'r3' },
      LARGE.faults[1],
      LARGE.faults[2],
      { id: 'd', stepDown: 'leader', to: 'r4', at: '500ms' },
      ...LARGE.faults.slice(4, 6),
      { ...LARGE.faults[6], partition: 'r2+r4/r1+r3' },
      LARGE.faults[7],
    ]);
    expect(first).toMatchObject({ replicas: 4, sim: { core: ['r1', 'r3', 'r4'] } });
    expect(messageFaultsIn(first)).toEqual([
      { link: 'r1 to r2', nth: 1, fate: 'lost', byUs: 0 },
      { link: 'origin to r3', nth: 3, fate: 'lost', byUs: 0 },
    ]);
    expect(faultsIn(second)[6]).toMatchObject({ partition: 'r4/r1+r2+r3' });
    expect(messageFaultsIn(second).map(({ link }) => link)).toEqual(['r2 to r4', 'origin to r3']);
    expect(withoutReplica(of, 0)).toBeNull();
  });
});

describe('sim: shrink: the same failure', () => {
  const stall = { verdict: 'stalled', property: 'catch-up', text: 'not at 5' } as const;

  it.each([
    ['another text', { ...stall, text: 'not at 6' }, true],
    ['another verdict', { ...stall, verdict: 'violated' as const }, false],
    ['another property', { ...stall, property: 'Log Matching' }, false],
    ['held', null, false],
  ])('%s', (_, failure, alike) => {
    expect(failsAlike(failure, stall)).toBe(alike);
  });

  it('a fault of lockstep: another text is another fault', () => {
    const fault = { verdict: 'harness', property: 'harness', text: 'a' } as const;
    expect(failsAlike({ ...fault, text: 'a' }, fault)).toBe(true);
    expect(failsAlike({ ...fault, text: 'b' }, fault)).toBe(false);
  });
});

/** Every event of a run as a line. */
async function linesOf(of: Scenario): Promise<string[]> {
  const lines: string[] = [];
  const onEvent = (event: ClusterEvent): void => {
    const body = bodyOf(event, new Map());
    if (body !== null) lines.push(encodeEvent(event.atMs, body));
  };
  await playOf(drawnPlan(of), { onEvent });
  return lines;
}

/**
 * Whether a message is refused as `overrun` after a change of leader, before the healing. The code
 * matters: a leader that steps down refuses messages too, without any `failPropose`.
 */
async function refusedLater(of: Scenario): Promise<boolean> {
  const terms = new Set<number>();
  let found = false;
  const onEvent = (told: ClusterEvent): void => {
    if (told.kind !== 'replica') return;
    const { event } = told;
    if (event.kind === 'role' && event.role === 'leader') terms.add(event.term);
    if (event.kind !== 'propose' || event.what !== 'messages') return;
    found ||= event.refused?.code === 'overrun' && terms.size > 1;
  };
  const plan = drawnPlan(of);
  await playOf(endingAt(plan.heal.afterMs, plan), { onEvent });
  return found;
}

/** The first message is one that no mirror can store: it stops there. */
const BLOCKED: Scenario = {
  ...LARGE,
  origin: { synthetic: { messages: 600, size: 800, rate: 600 } },
  sim: {
    ...LARGE.sim,
    tuning: { preVote: true, checkQuorum: true, limits: { recordBytesMax: 100 } },
  },
};

const OPTIONS = { hasher, readFile: noFile };

describe('sim: shrink: runs', () => {
  it('a drawn run with its fates stated gives the same events, byte for byte', async () => {
    const failureOf = async (
      of: Scenario,
      observers?: WorldObservers,
    ): Promise<SeedFailure | null> => (await playOf(drawnPlan(of), { observers })).failure;
    const failure = await failureOf(BLOCKED);
    expect(failure).toMatchObject({ verdict: 'stalled' });
    const stated = await explicitRun(BLOCKED, failure!, failureOf);
    expect(stated.sim!.conditions).toMatchObject({
      peers: {
        ...ROUGH_LINK,
        lossPerMille: 0,
        duplicatePerMille: 0,
        reorderPerMille: 0,
        reorderMaxUs: 0,
      },
    });
    expect(new Set(messageFaultsIn(stated).map(({ fate }) => fate)).size).toBe(3);
    expect(await linesOf(stated)).toEqual(await linesOf(BLOCKED));
  });

  it('a message that no mirror can store -> no event at all is needed', async () => {
    const shrunk = await shrinkScenario(BLOCKED, OPTIONS);
    expect(shrunk).toMatchObject({
      failure: { verdict: 'stalled', property: 'catch-up' },
      events: { to: 0 },
      end: 'minimal',
      scenario: { replicas: 1, sim: { tuning: BLOCKED.sim!.tuning } },
    });
    expect(shrunk!.scenario.sim).not.toHaveProperty('conditions');
    expect(shrunk!.events.from).toBeGreaterThan(8);
  });

  it('a refusal after a change of leader -> one fault for each, nothing else', async () => {
    const refusals = Array.from({ length: 8 }, (_, at) => {
      const id = `refuse ${at}`;
      return { id, failPropose: 'leader', times: 9, at: `${310 + at * 70}ms` };
    });
    const gaps = LARGE.origin.synthetic.gaps.slice(0, 1);
    const origin = { synthetic: { ...LARGE.origin.synthetic, gaps } };
    const of = { ...LARGE, origin, faults: [...LARGE.faults, ...refusals] };
    expect(await refusedLater(of)).toBe(true);
    const shrunk = await shrink(of, { fails: refusedLater, candidatesMax: 1_000 });
    expect(shrunk.end).toBe('minimal');
    const left = faultsIn(shrunk.plan);
    expect(left).toHaveLength(2);
    expect(left.some(({ failPropose }) => failPropose !== undefined)).toBe(true);
    expect(shrunk.plan.origin.synthetic).not.toHaveProperty('gaps');
    const { conditions, ...calm } = shrunk.plan.sim!;
    expect(Object.keys(calm)).toEqual(['healAfter']);
    // With six messages the failure may depend on the timing of a link. Only then does it stay.
    expect(await refusedLater({ ...shrunk.plan, sim: calm })).toBe(conditions === undefined);
  });

  it('a run that ends early does not fail for later events', async () => {
    const plan = drawnPlan(BLOCKED);
    const whole = await playOf(plan);
    expect(whole.failure).toMatchObject({ verdict: 'stalled' });
    for (const endMs of [700, 3_000]) {
      const { failure, simulatedMs } = await playOf(endingAt(endMs, plan));
      expect(failure?.verdict).toBe('inconclusive');
      expect(simulatedMs).toBeGreaterThanOrEqual(endMs);
      expect(simulatedMs).toBeLessThan(endMs + 20);
    }
    expect(await playOf(endingAt(whole.simulatedMs + 1, plan))).toEqual(whole);
  });

  it('a run that holds is not shrunk', async () => {
    expect(await shrinkScenario(HEALED, OPTIONS)).toBeNull();
  });
});
