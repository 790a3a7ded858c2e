import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import {
  pinnedScenarios,
  scenarioArbitrary,
  type DrawnKind,
} from '../../../src/kit/fast-check/index.js';
import { planScenario } from '../../../src/scenario/parse.js';
import type { Scenario } from '../../../src/scenario/schema.js';
import { simDriver } from '../../../src/drivers/sim/driver.js';
import { natsDriver } from '../../../src/drivers/nats/driver.js';
import { restartMsOf } from '../../../src/scenario/faults/catalog.js';
import { play } from '../../../src/run/play.js';
import { hasher } from '../../support/sim/runs.js';

const noFile = (): never => {
  throw new Error('no file is needed');
};
const RUNS = { numRuns: 300, seed: 1 };

/** What a failing property comes to once it is shrunk. */
function least(
  arbitrary: fc.Arbitrary<Scenario>,
  fails: (drawn: Scenario) => boolean,
): Scenario | undefined {
  const run = fc.check(
    fc.property(arbitrary, (drawn) => !fails(drawn)),
    RUNS,
  );
  return run.counterexample?.[0];
}

describe('fast-check: scenarios', () => {
  it('every one is valid, and all that is asked for is drawn', () => {
    const seen = new Set<string>();
    fc.assert(
      fc.property(scenarioArbitrary(), (drawn) => {
        planScenario(drawn, 'drawn', noFile);
        seen.add(`${String(drawn.replicas)} replicas`).add(String(drawn.mirror?.skip));
        for (const fault of drawn.faults ?? []) seen.add(Object.keys(fault)[0]!);
        if (drawn.origin.synthetic?.gaps !== undefined) seen.add('gaps');
      }),
      { ...RUNS, numRuns: 1_000 },
    );
    expect([...seen].sort()).toEqual(
      [
        ...['1 replicas', '3 replicas', '5 replicas', 'entries', 'range', 'gaps'],
        ...['stepDown', 'flap', 'kill', 'failWrites', 'freeze', 'slow', 'failPropose'],
        ...['partition', 'link', 'dropConsumer', 'refuseOpening', 'loseDeliveries'],
        ...['repeatDeliveries', 'stallOrigin', 'originDelete', 'originPurge', 'originExpire'],
        ...['overrun', 'outOfMemory', 'failWriteOnce', 'failSync', 'tornTail', 'wipe', 'slowDisk'],
        ...['diskFull', 'clockRate', 'addReplica', 'removeReplica', 'replace'],
      ].sort(),
    );
  });

  it('for servers: only faults that they support, with restarts that outlast an election', () => {
    const plans = fc
      .sample(scenarioArbitrary({ on: 'nats', replicas: [3] }), RUNS)
      .map((drawn) => planScenario(drawn, 'drawn', noFile));
    const actions = plans.flatMap(({ faults }) => faults.map(({ action }) => action));
    expect(actions.filter((action) => natsDriver.cannot(action, plans[0]!) !== null)).toEqual([]);
    expect(actions.some((action) => (restartMsOf(action) ?? 0) > 9_000)).toBe(true);
  });

  it('stays within its options', () => {
    const kinds: DrawnKind[] = ['stepDown', 'kill'];
    const options = { replicas: [5] as const, kinds, faultsMax: 2, messagesMax: 30, gapMax: 7 };
    const fields = { name: 'mine', expect: { covered: ['kill' as const] } };
    fc.assert(
      fc.property(scenarioArbitrary({ ...options, fields }), (drawn) => {
        const { synthetic } = drawn.origin;
        expect(drawn).toMatchObject({ replicas: 5, ...fields });
        expect(synthetic?.messages).toBeLessThanOrEqual(30);
        for (const { count } of synthetic?.gaps ?? []) expect(count).toBeLessThanOrEqual(7);
        expect(drawn.faults?.length ?? 0).toBeLessThanOrEqual(2);
        for (const fault of drawn.faults ?? []) expect(kinds).toContain(Object.keys(fault)[0]);
      }),
      RUNS,
    );
    expect(fc.sample(scenarioArbitrary({ kinds: [] }), RUNS).every(({ faults }) => !faults)).toBe(
      true,
    );
  });

  it('a short load has as many faults by time as a long one', () => {
    const timed = (messagesMax: number): number =>
      fc
        .sample(scenarioArbitrary({ kinds: ['stepDown'], messagesMax }), RUNS)
        .filter(({ faults = [] }) => faults.some(({ at }) => at !== undefined)).length;
    expect(timed(1)).toBeGreaterThan(timed(1_000) / 2);
  });

  it('shrunk: no fault, gap or replica and no message that it does not take', () => {
    expect(least(scenarioArbitrary(), () => true)).toEqual({
      version: 1,
      name: 'drawn',
      seed: 0,
      replicas: 1,
      mirror: { skip: 'entries' },
      origin: { synthetic: { messages: 1, size: 0, rate: 1_000 } },
      expect: { covered: [], stallAtMost: { threads: '10s', sim: '10s', nats: '60s' } },
    });
    const freezes = ({ replicas, faults = [] }: Scenario): boolean =>
      replicas === 3 && faults.some(({ freeze }) => freeze !== undefined);
    expect(least(scenarioArbitrary(), freezes)).toMatchObject({
      replicas: 3,
      origin: { synthetic: { messages: 1, size: 0 } },
      faults: [{ freeze: 'leader', for: '1ms', at: '0ms' }],
    });
  });

  it.each<[what: string, fails: (drawn: Scenario) => boolean, expected: object]>([
    ['three replicas or more', ({ replicas }) => Number(replicas) >= 3, { replicas: 3 }],
    ['five replicas or more', ({ replicas }) => Number(replicas) >= 5, { replicas: 5 }],
    ['three or seven', ({ replicas }) => replicas === 3 || replicas === 7, { replicas: 3 }],
    ['ranges', ({ mirror }) => mirror?.skip === 'range', { mirror: { skip: 'range' } }],
    ['any fault', ({ faults = [] }) => faults.length > 0, { faults: [{ stepDown: 'leader' }] }],
    [
      'loss on a link',
      ({ faults = [] }) => faults.some(({ loss = 0 }) => Number(loss) > 0),
      { faults: [{ link: 'isolate:leader', latency: '1ms', loss: 0.02, at: '0ms' }] },
    ],
    [
      'a kill or a freeze of a follower',
      ({ faults = [] }) =>
        faults.some((fault) => `${fault.kill ?? fault.freeze}`.startsWith('follower')),
      { replicas: 3, faults: [{ kill: 'follower', at: '0ms' }] },
    ],
  ])('shrunk to the least of each set, whatever the seed: %s', (_, fails, expected) => {
    const drawn = scenarioArbitrary({ replicas: [1, 3, 5, 7] });
    for (let seed = 1; seed <= 40; seed++) {
      const holds = fc.property(drawn, (each) => !fails(each));
      const { counterexample } = fc.check(holds, { seed, numRuns: 200 });
      expect(counterexample?.[0], `seed ${seed}`).toMatchObject(expected);
    }
  });

  it('drawn scenarios hold', async () => {
    await fc.assert(
      fc.asyncProperty(scenarioArbitrary({ on: 'sim', gapMax: 600 }), async (drawn) => {
        const plan = planScenario(drawn, 'drawn', noFile);
        const { summary } = await play(plan, { driver: simDriver, hasher, replay: '' });
        expect(summary.verdict).toBe('held');
      }),
      { numRuns: 30, seed: 1 },
    );
  });

  it.each([
    [{ kinds: ['kil'] }, 'kinds: "kil" is not a kind of fault; did you mean kill?'],
    [
      { kinds: ['originRecreate'] },
      '"originRecreate" is not a kind of fault that can be generated',
    ],
    [{ on: 'docker' }, 'is not one of'],
    [
      { faultMax: 3 },
      'scenarioArbitrary: "faultMax" is not a known option; did you mean faultsMax?',
    ],
    [{ replicas: [3, 2] }, 'scenarioArbitrary: replicas: 2 is not one of 1, 3, 5, 7'],
    [{ replicas: [] }, 'replicas: an empty list is not a list of sizes of a cluster'],
    [{ fields: { name: '' } }, 'scenarioArbitrary: name: "" is not text of at least one letter'],
    [{ messagesMax: 0 }, 'messagesMax: 0 is not a whole number from 1'],
    [{ gapMax: 0 }, 'gapMax: 0 is not a whole number from 1'],
    [{ faultsMax: -1 }, 'faultsMax: -1 is not a whole number from 0 to 100'],
  ])('refused: %j', (options, text) => {
    expect(() => scenarioArbitrary(options as object)).toThrow(text);
  });
});

describe('fast-check: pinned scenarios', () => {
  const dir = mkdtempSync(join(tmpdir(), 'lockstep-pinned-'));
  afterAll(() => rmSync(dir, { recursive: true }));
  const file = (name: string, text: string): void => writeFileSync(join(dir, name), text);
  const text = (name: string): string =>
    `{ version: 1, name: ${name}, origin: { synthetic: { messages: 5 } } }`;

  it('the files of a folder run first, in order of name', () => {
    file('b.yaml', text('two'));
    file('a.yml', text('one'));
    file('notes.txt', 'not a scenario');
    const pinned = pinnedScenarios(dir);
    expect(pinned.map(([{ name }]) => name)).toEqual(['one', 'two']);
    const seen: string[] = [];
    fc.assert(
      fc.property(scenarioArbitrary(), ({ name }) => void seen.push(name)),
      { numRuns: 3, seed: 1, examples: pinned },
    );
    expect(seen).toEqual(['one', 'two', 'drawn']);
  });

  it('refused: no folder, a file that is not a scenario', () => {
    expect(() => pinnedScenarios(join(dir, 'none'))).toThrow(/is not a folder of scenarios/);
    file('c.yaml', 'version: 2');
    expect(() => pinnedScenarios(dir)).toThrow(/c\.yaml:1: version/);
  });
});
