import { expect, it } from 'vitest';
import { Traffic, type TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import { watchedIn } from '../../../../../src/kit/service/search/watched.js';

it.each([
  [true, ['relay', 'relay', 'api']],
  [false, ['relay', 'relay-2', 'api']],
])('with together %s, instances that share no work have the teams %j', (together, teams) => {
  const names = ['relay', 'relay-2', 'api'];
  const proxies = { observer: { sharesWorkWith: () => false } };
  const services = names.map((name) => ({ name, group: name.replace('-2', ''), proxies }));
  const point = { fault: 'partition', together } as const;
  const { teamOf } = watchedIn(
    { services } as never,
    point,
    () => true,
    () => null,
  );
  expect(names.map(teamOf)).toEqual(teams);
});

it.each([
  ['was read before ready', 'job', 5, false, 1, true],
  ['was deleted', 'job', 20, true, 1, true],
  ['may still be polled', 'job', 20, false, 1, false],
  ['had another message without a fault', 'job', 5, true, 2, false],
  ['is durable', 'books', 5, true, 1, false],
])('whether a consumer that %s is used up', (_, consumer, atMs, isDeleted, count, expected) => {
  const delivery = (seq: number): TimedStep =>
    ({ service: 'api', kind: 'delivery', stream: 'IN', consumer, seq, atMs }) as TimedStep;
  const traffic = new Traffic();
  traffic.steps.push(delivery(1));
  traffic.readyMs.set('api', 10);
  traffic.earlierDurables.add('books');
  traffic.stream('IN').consumer(consumer).isDeleted = isDeleted;
  const { isUsedUp } = watchedIn(
    { parts: { traffic } } as never,
    { fault: 'serverRestart' },
    () => true,
    () => null,
    [1, 2].slice(0, count).map(delivery),
  );
  expect(isUsedUp(delivery(1))).toBe(expected);
});
