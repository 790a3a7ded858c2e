import { expect, it, onTestFinished, vi } from 'vitest';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import {
  refusedOnOpenConnection,
  refusePublishes,
} from '../../../../../src/kit/service/search/effects/connection.js';

it.each([
  [{}, ['out.1', 'out.2']],
  [{ subject: 'out.>' }, ['out.1', 'out.2', 'out.eu.3']],
])('refusePublish at %j refuses the whole kind of subject', async (point, refused) => {
  const traffic = new Traffic();
  const observer = new ClientObserver(traffic, 'worker');
  const { there } = new Connection(observer, null, () => 0);
  const parts = { traffic, faults: { add: () => undefined }, signal: AbortSignal.abort() };
  const service = { proxies: { observer } };
  await refusePublishes({ service, step: { subject: 'out.1' }, point, parts } as never);
  for (const subject of ['out.1', 'out.2', 'out.eu.3', 'audit.1'])
    there.write(`PUB ${subject} 0\r\n\r\n`);
  expect(traffic.steps.flatMap(({ subject, isLost }) => (isLost ? subject : []))).toEqual(refused);
});

it('an error refuses one message and its repeats, and not the next publish of its handler', () => {
  const traffic = new Traffic();
  const observer = new ClientObserver(traffic, 'worker');
  const { there } = new Connection(observer, null, () => 0);
  const parts = { traffic, faults: { add: () => undefined }, signal: AbortSignal.abort() };
  there.write('PUB out 1\r\na\r\n');
  const on = { service: { proxies: { observer } }, step: traffic.steps[0], parts };
  void refusePublishes({ ...on, point: { response: 'error' } } as never);
  for (const body of ['a', 'b', 'a']) there.write(`PUB out 1\r\n${body}\r\n`);
  expect(traffic.steps.map(({ isLost }) => isLost)).toEqual([false, true, false, true]);
});

it('without a leader, the first publish gets no response, and its retry is awaited for long', async () => {
  vi.useFakeTimers({ now: 0, toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const traffic = new Traffic();
  const observer = new ClientObserver(traffic, 'worker');
  const { there } = new Connection(observer, null, () => 0);
  const parts = { traffic, faults: { add: () => undefined }, signal: AbortSignal.abort() };
  const service = { group: 'worker', proxies: { observer } };
  const on = { service, step: { subject: 'out' }, point: { response: 'noLeader' }, parts } as never;
  const refusal = refusePublishes(on);
  there.write('SUB _INBOX.* 1\r\nPUB out _INBOX.1 1\r\na\r\n');
  expect(traffic.steps).toMatchObject([{ kind: 'publish', isLost: true }]);
  expect(refusedOnOpenConnection(await refusal, on)).toMatchObject({
    text: '1 attempt unanswered and 0 refused in 10 s, with the connection open',
    notTested: ['retries of worker that are refused for more than 1 s'],
  });
  vi.setSystemTime(9_000);
  there.write('PUB out _INBOX.2 1\r\na\r\n');
  expect(traffic.steps.map(({ kind }) => kind)).toEqual(['publish', 'publish', 'refusal']);
  vi.setSystemTime(30_000);
  expect(observer.process.awaited).toBe(traffic.steps[0]!.label);
});
