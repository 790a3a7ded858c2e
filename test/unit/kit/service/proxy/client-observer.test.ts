import { expect, it } from 'vitest';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';

function connect(traffic: Traffic, service: string): Connection {
  return new Connection(new ClientObserver(traffic, service), null, () => 0);
}

it('requests with one reply subject differ, and each is the same for all who get it', () => {
  const traffic = new Traffic();
  for (const service of ['shop', 'shop-2'])
    connect(traffic, service).back.write('MSG do 1 _INBOX.me 0\r\n\r\n'.repeat(2));
  const [first, second, ...others] = traffic.steps.map(({ requestId }) => requestId);
  expect(first).not.toBe(second);
  expect(others).toEqual([first, second]);
});

it('the ack of a message that another service has received has its subject', () => {
  const traffic = new Traffic();
  const ack = '$JS.ACK.S.c.1.1.1.0.0';
  connect(traffic, 'dispatcher').back.write(`MSG jobs 1 ${ack} 0\r\n\r\n`);
  connect(traffic, 'worker').there.write(`PUB ${ack} 0\r\n\r\n`);
  expect(traffic.steps.at(-1)).toMatchObject({ kind: 'ack', subject: 'jobs' });
});

it.each(['409', 'payment:declined', 'errors/sold out'])(
  'a reply has the whole code %s',
  (status) => {
    const traffic = new Traffic();
    const { there, back } = connect(traffic, 'shop');
    const headers = `NATS/1.0\r\nNats-Service-Error-Code: ${status}\r\nOther: 1\r\n\r\n`;
    back.write('MSG do 1 _INBOX.me 0\r\n\r\n');
    there.write(`HPUB _INBOX.me ${headers.length} ${headers.length}\r\n${headers}\r\n`);
    expect(traffic.steps.at(-1)).toMatchObject({ kind: 'reply', status });
  },
);

it.each([
  ['orders.paid', false],
  ['status.shop', true],
  ['tick', true],
  ['$KV.leases.shop', true],
])('after a reconnect and a publish on %s, it may still retry: %s', (subject, mayRetry) => {
  const traffic = new Traffic();
  traffic.heartbeats.add('tick');
  const observer = new ClientObserver(traffic, 'shop');
  observer.process.onConnected(false);
  observer.process.onConnected(false);
  new Connection(observer, null, () => 0).there.write(`PUB ${subject} 0\r\n\r\n`);
  expect(observer.process.mayRetryUnseen).toBe(mayRetry);
});

it.each([
  ['', 100, 6, false],
  ['MSG events 1 0\r\n\r\n', 100, 100, false],
  ['MSG events 1 0\r\n\r\n', 100, 6, true],
  ['MSG events 1 0\r\n\r\n', null, 6, true],
])(
  'after %j, a failure of %s bytes and a success of %s, it may retry: %s',
  (frames, failed, answered, mayRetry) => {
    const observer = new ClientObserver(new Traffic(), 'shop');
    new Connection(observer, null, () => 0).back.write(frames);
    observer.process.onDependencyFailure(failed);
    observer.process.onDependencyResponse(answered);
    expect(observer.process.mayRetryDependency).toBe(mayRetry);
  },
);

it.each([
  ['KV-Operation: DEL', true],
  ['KV-Operation: PURGE', true],
  ['Other: DEL', undefined],
])('a publish with %s removes a key: %s', (header, removesKey) => {
  const traffic = new Traffic();
  const headers = `NATS/1.0\r\n${header}\r\n\r\n`;
  connect(traffic, 'shop').there.write(
    `HPUB $KV.S.k ${headers.length} ${headers.length}\r\n${headers}\r\n`,
  );
  expect(traffic.steps[0]!.removesKey).toBe(removesKey);
});
