import { expect, it } from 'vitest';
import { unpacked } from '../../../../src/base/packed-gaps.js';
import { sizeAmong } from '../../../../src/scenario/origins/gaps-limit.js';
import type { RebuiltOriginPlan } from '../../../../src/scenario/types.js';
import { simDriver } from '../../../../src/drivers/sim/driver.js';
import { threadsDriver } from '../../../../src/drivers/threads/driver.js';
import { planOf } from '../../../support/scenario/plans.js';

const MOST = 1_000_000;

/** A stream with a gap of one sequence after each message. */
function originOf(gaps: number): RebuiltOriginPlan {
  const bounds = Float64Array.from({ length: 2 * gaps }, (_, at) => 2 * Math.floor(at / 2) + 2);
  const shape = { name: 'ORDERS', first: 1, last: 2 * gaps + 1, messages: gaps + 1 };
  return unpacked({ rest: { kind: 'nats-gaps', ...shape, size: 128, rate: null }, bounds });
}

it('gaps: more than sim takes are refused before it starts; threads take them', () => {
  const plan = planOf({});
  const [fitting, beyond] = [MOST, MOST + 1].map((gaps) => ({ ...plan, origin: originOf(gaps) }));
  simDriver.check?.(fitting!);
  threadsDriver.check?.(beyond!);
  expect(() => simDriver.check?.(beyond!)).toThrow(
    'ORDERS has 1000001 gaps, sim takes at most 1000000: run it on threads',
  );
});

it('gaps: messages among very many are small where no size is given', () => {
  expect([0, 100_000, 100_001].map(sizeAmong)).toEqual([128, 128, 8]);
});
