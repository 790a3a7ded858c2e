/** The service is ready at 10 ms, and has had one message of its consumer in this trial. */
import { expect, it } from 'vitest';
import { Traffic, type TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import { isUsedUp } from '../../../../../src/kit/service/search/used-up.js';

it.each<[string, consumer: string, timesMs: number[], signs: string, boolean]>([
  ['is read only before ready', 'books', [5, 6], '', true],
  ['was deleted', 'job', [20], 'deleted', true],
  ['has the name of a durable of another stream', 'mail', [20], 'deleted', true],
  ['is a durable that was deleted', 'books', [20], 'deleted', false],
  ['an earlier point could leave a message', 'job', [20], '', false],
  ['met the earliest point', 'job', [20], 'earliest', true],
  ['has another message without a fault', 'job', [5, 20], 'earliest deleted', false],
  ['has none without a fault', 'job', [], '', true],
  ['has a filter that later messages miss', 'job', [20], 'filtered', true],
])('whether a consumer that %s is used up', (_, consumer, timesMs, signs, expected) => {
  const delivery = (atMs: number, at = 0): TimedStep =>
    ({
      service: 'api',
      kind: 'delivery',
      stream: 'IN',
      consumer,
      seq: at + 1,
      subject: 'in.a',
      isOfStart: atMs < 10,
    }) as TimedStep;
  const traffic = new Traffic();
  traffic.steps.push(delivery(20));
  traffic.earlierDurables.add('IN.books').add('OUT.mail');
  if (signs === 'filtered')
    traffic.stream('IN').addConsumer(consumer, { config: { filter_subject: 'in.b' } }, true);
  traffic.stream('IN').consumer(consumer).isDeleted = signs.includes('deleted');
  const earlier = timesMs.map(delivery);
  const point = {
    fault: 'serverRestart',
    at: signs.includes('earliest') ? 'ready' : 'idle',
  } as const;
  expect(isUsedUp(delivery(20), traffic, earlier, point)).toBe(expected);
});

it.each([
  ['health do do', 'serverRestart', true],
  ['health do do', 'partition', false],
  ['do health do', 'serverRestart', false],
  ['health do health', 'serverRestart', false],
] as const)(
  'with the requests "%s", a %s needs no later one on health: %s',
  (subjects, fault, expected) => {
    const earlier = subjects
      .split(' ')
      .map((subject) => ({ service: 'api', kind: 'request', subject }) as TimedStep);
    const traffic = new Traffic();
    traffic.steps.push(...earlier);
    const health = earlier.find(({ subject }) => subject === 'health')!;
    expect(isUsedUp(health, traffic, earlier, { fault })).toBe(expected);
  },
);
