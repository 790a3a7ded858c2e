import { expect, it } from 'vitest';
import { createPrng } from '../../../../../src/base/prng.js';
import {
  FAULTS,
  isOutage,
  isSlowToHeal,
  SERVICE_FAULTS,
} from '../../../../../src/kit/service/search/faults.js';
import type { Goal } from '../../../../../src/kit/service/search/goal.js';
import { stepsOf } from '../../../../support/nats/steps.js';

it('a broken connection gets the time of an outage, because it loses a pull request too', () => {
  const others = SERVICE_FAULTS.filter((fault) => isSlowToHeal(fault) !== isOutage(fault));
  expect(others).toEqual(['loseAck', 'loseTerm', 'losePublish', 'losePublishAck', 'disconnect']);
});

it.each([
  [{}, [1, 8]],
  [{ recoverWithin: '5s' }, [1]],
])('with %j, a kill comes before the acks %j at the ends', (options, ends) => {
  const messages = Array.from({ length: 8 }, (_, at) => {
    return { subject: 'in.a', receivedMs: 200 * at, beganMs: 200 * at, ackedMs: 200 * at + 90 };
  });
  const services = [{ name: 'shop', steps: stepsOf(messages) }];
  const baseline = { services, streams: [], sends: [] } as never;
  const goals = FAULTS.killBeforeAck.points({ baseline, options, prng: createPrng(1) }) as Goal[];
  const places = goals.flatMap(({ points }) => points.map(({ nth }) => nth));
  expect([1, 8].filter((nth) => places.includes(nth))).toEqual(ends);
});
