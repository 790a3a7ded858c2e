import { describe, expect, it } from 'vitest';
import { healedPlan, playOf } from '../../../support/sim/runs.js';

const FROM_MS = 300;
const FOR_MS = 200;

describe('sim: faults: reported strikes', () => {
  it.each([
    ['isolate:leader', 'peers'],
    ['to:leader', 'peers'],
    ['from:leader', 'peers'],
    ['r1/r2+r3', 'peers'],
    ['from:r1+r2', 'peers'],
    ['isolate:leader', 'origin'],
  ] as const)(
    '%s, %s -> is seen in the world: messages meet the cut, then no more',
    async (partition, between) => {
      const cutAt: number[] = [];
      const fault = { partition, between, at: `${FROM_MS}ms`, for: `${FOR_MS}ms` };
      const { failure, installed } = await playOf(healedPlan({ faults: [fault] }), {
        observers: {
          onCrossing: ({ atMs, became }) => {
            if (became === 'cut') cutAt.push(atMs);
          },
        },
      });
      expect(failure).toBeNull();
      expect(installed).toEqual({ partition: 1 });
      expect(cutAt.length).toBeGreaterThan(2);
      expect(cutAt[0]).toBeGreaterThanOrEqual(FROM_MS);
      expect(cutAt.at(-1)).toBeLessThanOrEqual(FROM_MS + FOR_MS);
    },
  );
});
