import { expect, it } from 'vitest';
import { proved, type Injection } from '../../../../../src/kit/service/search/injection.js';
import { Recovery } from '../../../../../src/kit/service/search/recovery.js';
import { withoutIds } from '../../../../../src/kit/service/search/sites.js';
import { withTeam } from '../../../../../src/kit/service/search/together.js';
import { stepsOf } from '../../../../support/nats/steps.js';

const SITUATION = 'work of all instances of shop together after a reconnect';

it.each([
  ['shop', { tested: [SITUATION], notTested: [] }],
  ['shop-2', { notTested: [SITUATION] }],
])('after a fault of shop, the work of %s alone leaves %j', (worker, situations) => {
  const recovery = new Recovery({
    teamOf: () => 'shop',
    mayTake: () => true,
    counts: () => true,
    isBeside: () => false,
    consumerOf: ({ consumer = '' }) => consumer,
    isSubscribed: () => true,
    isUsedUp: () => false,
    isHeartbeat: () => false,
    isGreeting: () => false,
    kindOf: withoutIds,
  });
  recovery.begin();
  recovery.end(0);
  for (const step of stepsOf([{ subject: 'in.a', receivedMs: 1, ackedMs: 2 }], worker))
    recovery.add(step);
  const point = { fault: 'loseAck', together: true };
  const on = { point, service: { name: 'shop', group: 'shop' }, recovery } as unknown as Injection;
  expect(withTeam(proved('lost'), on)).toEqual({ miss: null, text: 'lost', ...situations });
});
