import { expect, it } from 'vitest';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { Traffic, type Step } from '../../../../../src/kit/service/proxy/traffic.js';
import { watchedIn } from '../../../../../src/kit/service/search/watched.js';

it.each([
  [{ fault: 'partition', together: true }, 0, ['relay', 'relay', 'api']],
  [{ fault: 'partition' }, 2, ['relay', 'relay-2', 'api']],
  [{ fault: 'serverRestart' }, 2, ['relay', 'relay', 'api']],
  [{ fault: 'serverRestart' }, 0, ['relay', 'relay-2', 'api']],
] as const)(
  'at %j with the standby %i, instances that share no work have the teams %j',
  (point, standby, teams) => {
    const names = ['relay', 'relay-2', 'api'];
    const proxies = { observer: { sharesWorkWith: () => false } };
    const services = names.map((name) => ({ name, group: name.replace('-2', ''), proxies }));
    const { teamOf } = watchedIn(
      { services, parts: {} } as never,
      point,
      () => true,
      () => null,
      [{ name: 'relay', standby }] as never,
    );
    expect(names.map(teamOf)).toEqual(teams);
  },
);

it.each([
  ['do workers', 'do workers', true],
  ['do workers', 'do auditors', false],
  ['do', 'do', false],
])('whether a subscriber of "%s" may take a request for one of "%s"', (one, other, expected) => {
  const traffic = new Traffic();
  const services = [one, other].map((subscription, at) => {
    const observer = new ClientObserver(traffic, `api-${at}`);
    new Connection(observer, null, () => 0).there.write(`SUB ${subscription} 1\r\n`);
    return { name: `api-${at}`, proxies: { observer } };
  });
  const { mayTake } = watchedIn(
    { services, parts: { traffic } } as never,
    { fault: 'partition' },
    () => true,
    () => null,
  );
  expect(mayTake('api-0', { service: 'api-1', subscription: 'do' } as Step)).toBe(expected);
});
