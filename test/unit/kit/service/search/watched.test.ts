import { expect, it } from 'vitest';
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
