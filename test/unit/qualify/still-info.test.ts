/** The info of drawn streams whose messages expire between any two requests. */
import { expect, it } from 'vitest';
import { createPrng } from '../../../src/base/prng.js';
import { stillInfoFlaws, type Counts } from '../../../src/qualify/still-info.js';

async function flawsOf(expires: () => boolean, field: keyof Counts, offset: () => number) {
  let first = 1;
  const own = (): Promise<Counts> => {
    first += Number(expires());
    return Promise.resolve({ first, last: 100, messages: 101 - first, bytes: 50 * (101 - first) });
  };
  const info = () => own().then((state) => ({ ...state, [field]: state[field] + offset() }));
  return stillInfoFlaws(
    'n1',
    { info, own },
    { own: await own(), infos: [await info(), await info()] },
  );
}

it.each([
  ['first', 0, []],
  ['first', 1, ['first sequence']],
  ['messages', 1, ['counts']],
  ['messages', -1, ['counts']],
  ['bytes', -1, ['bytes']],
] as const)('%s is off by %i: %j', async (field, offset, parts) => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = createPrng(seed);
    const flaws = await flawsOf(
      () => prng.chance('expiry', 1, 5),
      field,
      () => offset,
    );
    expect(flaws, `seed ${seed}`).toMatchObject(
      parts.map((part) => ({ amount: 1, parts: [part] })),
    );
  }
});

it('a stream that never stands still proves nothing', async () => {
  expect(
    await flawsOf(
      () => true,
      'first',
      () => 0,
    ),
  ).toBeNull();
});

it.each([0, 1])('a stream that stands still refutes the single wrong info %i', async (wrong) => {
  let nth = 0;
  const flaws = await flawsOf(
    () => false,
    'messages',
    () => (nth++ === wrong ? -50 : 0),
  );
  expect(flaws).toMatchObject([{ amount: 50, parts: ['counts'] }]);
});
