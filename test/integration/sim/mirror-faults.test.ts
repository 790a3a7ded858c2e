/** `storeAhead` and `removeMirror` among other faults: nothing is lost, and no invariant breaks. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { planOf } from '../../support/scenario/plans.js';
import { playOnSim } from '../../support/sim/runs.js';

const FAULTS = [
  { storeAhead: 'leader' },
  { storeAhead: 'leader', onMismatch: 'wait' },
  { removeMirror: 'leader', for: '60ms' },
  { failPropose: 'leader' },
  { slowDisk: 'leader', by: '30ms', for: '200ms' },
  { loseDeliveries: 'origin' },
  { repeatDeliveries: 'origin', times: 20 },
  { spoilDelivery: 'cut' },
  { dropConsumer: 'origin' },
];

const faults = fc.array(
  fc
    .tuple(fc.constantFrom(...FAULTS), fc.nat(400))
    .map(([fault, ms]) => ({ ...fault, at: `${ms}ms` })),
  { minLength: 2, maxLength: 6 },
);

it.each([
  [1, ['storeAhead', 'removeMirror']],
  [3, ['removeMirror']],
])('%i replicas: %j', async (replicas, kinds) => {
  const injected = new Set<string>();
  const gaps = [{ after: 200, count: 40 }];
  const origin = { synthetic: { messages: 500, size: 32, rate: 1_000, gaps } };
  await fc.assert(
    fc.asyncProperty(faults, fc.nat(), async (drawn, seed) => {
      const plan = planOf({
        replicas,
        seed,
        origin,
        faults: drawn,
        expect: { stallAtMost: '20s' },
      });
      const { summary, reasons } = await playOnSim(plan);
      expect(reasons.filter(({ verdict }) => verdict !== 'uncovered')).toEqual([]);
      expect(summary.messages.ok).toBe(501);
      for (const { kind, status } of summary.faults) if (status === 'installed') injected.add(kind);
    }),
    { numRuns: 30, seed: 1 },
  );
  expect([...injected]).toEqual(expect.arrayContaining(kinds));
});
