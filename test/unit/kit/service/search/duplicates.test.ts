import { expect, it } from 'vitest';
import { createPrng } from '../../../../../src/base/prng.js';
import { inputsIn, type TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import { repairedKinds, withDuplicates } from '../../../../../src/kit/service/search/duplicates.js';
import { pathsOf } from '../../../../../src/kit/service/search/paths.js';
import { sitesIn } from '../../../../../src/kit/service/search/sites.js';
import { stepsOf } from '../../../../support/nats/steps.js';

/** One delivery for each letter, which is its body. */
function handle(bodies: string): TimedStep[] {
  const messages = Array.from(bodies, (_, at) => ({
    subject: 'in.a',
    receivedMs: 2 * at,
    ackedMs: 2 * at + 1,
  }));
  return stepsOf(messages).map((step) => ({ ...step, fingerprint: bodies[step.seq! - 1]! }));
}

function placesByPath(given: readonly TimedStep[]): (readonly number[])[] {
  const steps = withDuplicates(given, []);
  return pathsOf(sitesIn(inputsIn(steps), [])[0]!, steps).map(({ places }) => places);
}

it.each([
  ['abcd', [[1, 2, 3, 4]]],
  ['aaaa', [[1, 2, 3, 4]]],
  ['aabc', [[3, 4], [1], [2]]],
  [
    'abab',
    [
      [1, 2],
      [3, 4],
    ],
  ],
])('the bodies %s take the paths %j', (bodies, places) => {
  expect(placesByPath(handle(bodies))).toEqual(places);
});

it.each([1, 2])('two equal messages have their own paths if number %i is rejected', (seq) => {
  const steps = handle('aabc').map((step) =>
    step.seq === seq ? { ...step, rejection: 'invalid' as const } : step,
  );
  expect(placesByPath(steps)).toEqual([[3, 4], [3 - seq], [seq]]);
});

it('so they have in a redelivery', () => {
  expect(placesByPath(handle('aabc').map((step) => ({ ...step, attempt: 2 })))).toEqual([
    [3, 4],
    [1],
    [2],
  ]);
});

it('a redelivery is no duplicate', () => {
  const steps = handle('abc');
  const again = { ...steps[0]!, attempt: 2, atMs: 9 };
  expect(withDuplicates([...steps, again], []).filter(({ among }) => among)).toEqual([]);
});

it('no drawn message of the usual path has a duplicate, unless a pass says so', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const drawn = Array.from({ length: prng.between('count', 1, 12) }, () =>
      prng.between('body', 0, 7),
    );
    const bodies = `01${drawn.join('')}`;
    const [usual] = placesByPath(handle(bodies));
    const isRepaired = usual!.some((place) => bodies.includes(bodies[place - 1]!, place));
    expect(repairedKinds(handle(bodies), []), bodies).toEqual(
      isRepaired ? ['a message of IN that no duplicate follows'] : [],
    );
  }
});

it('rejected messages do not stand for those without a duplicate', () => {
  const steps = handle('aabc').map((step) =>
    step.seq! > 2 && step.kind === 'ack' ? { ...step, rejection: 'invalid' as const } : step,
  );
  expect(repairedKinds(steps, [])).toHaveLength(1);
});

it('a kind that is one message and its duplicate is named', () => {
  expect(repairedKinds(handle('aa'), [])).toHaveLength(1);
});
