import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { OriginFaults } from '../../../../src/drivers/origin/faults.js';

it('two faults that refuse openings add up', () => {
  const faults = new OriginFaults(createPrng(1));
  faults.refuse({ times: 2 }, { code: 'overrun', message: 'no room' }, 0);
  faults.refuse({ times: 1 }, { code: 'overrun', message: 'no room' }, 0);
  const taken = [1, 2, 3, 4].map(() => faults.takeRefusal(0) !== null);
  expect(taken).toEqual([true, true, true, false]);
});

it('armed refusals can be withdrawn', () => {
  const faults = new OriginFaults(createPrng(1));
  faults.refuse({ times: 8 }, { code: 'overrun', message: 'no room' }, 0);
  expect(faults.takeRefusal(0)).not.toBeNull();
  faults.refuseNoMore();
  expect(faults.takeRefusal(0)).toBeNull();
  expect(faults.struck).toEqual({ refused: 1, lost: 0, repeated: 0 });
});
