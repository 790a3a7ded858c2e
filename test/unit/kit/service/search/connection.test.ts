import { expect, it, onTestFinished, vi } from 'vitest';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import {
  refusedWithFallback,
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
  const step = { subject: 'out.1' };
  await refusePublishes({ service, services: [], step, point, parts } as never);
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
  void refusePublishes({ ...on, services: [], point: { response: 'error' } } as never);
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
  const point = { response: 'noLeader' };
  const on = { service, services: [], step: { subject: 'out' }, point, parts } as never;
  const refusal = refusePublishes(on);
  there.write('SUB _INBOX.* 1\r\nPUB out _INBOX.1 1\r\na\r\n');
  expect(traffic.steps).toMatchObject([{ kind: 'publish', isLost: true }]);
  expect(refusedWithFallback(await refusal, on)).toMatchObject({
    text: '1 attempt unanswered and 0 refused in 10 s, with the connection open',
  });
  vi.setSystemTime(9_000);
  there.write('PUB out _INBOX.2 1\r\na\r\n');
  expect(traffic.steps.map(({ kind }) => kind)).toEqual(['publish', 'publish', 'refusal']);
  vi.setSystemTime(30_000);
  expect(observer.process.awaited).toBe(traffic.steps[0]!.label);
});

it('an error also refuses a retry with the same id and another body, from any instance', () => {
  const traffic = new Traffic();
  const services = ['worker', 'worker-2'].map((name) => {
    const observer = new ClientObserver(traffic, name);
    const { there } = new Connection(observer, null, () => 0);
    there.write('SUB jobs workers 1\r\n');
    return { proxies: { observer }, there };
  });
  const publish = (instance: number, id: string, body: string): void => {
    const headers = `NATS/1.0\r\nNats-Msg-Id: ${id}\r\n\r\n`;
    const sizes = `${headers.length} ${headers.length + body.length}`;
    services[instance]!.there.write(`HPUB out ${sizes}\r\n${headers}${body}\r\n`);
  };
  const parts = { traffic, faults: { add: () => undefined }, signal: AbortSignal.abort() };
  publish(0, 'one', 'a');
  const on = { service: services[0], services, step: traffic.steps[0], parts };
  void refusePublishes({ ...on, point: { response: 'error' } } as never);
  publish(0, 'one', 'a');
  publish(0, 'one', 'b');
  publish(1, 'one', 'c');
  publish(1, 'two', 'd');
  expect(traffic.steps.map(({ isLost }) => isLost)).toEqual([false, true, true, true, false]);
});
