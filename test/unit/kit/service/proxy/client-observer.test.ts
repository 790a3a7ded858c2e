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

/** Publishes with these headers, and lets a stream confirm it. */
function store({ there, back }: Connection, subject: string, header = 'Other: 1'): void {
  const headers = `NATS/1.0\r\n${header}\r\n\r\n`;
  const ack = '{"stream":"S","seq":1}';
  there.write(`HPUB ${subject} _INBOX.me ${headers.length} ${headers.length}\r\n${headers}\r\n`);
  back.write(`MSG _INBOX.me 1 ${ack.length}\r\n${ack}\r\n`);
}

it.each([
  ['orders.status', false],
  ['tick', true],
  ['$KV.leases.shop', true],
])(
  'after a reconnect, a core message and one that is stored on %s, it may retry: %s',
  (subject, mayRetry) => {
    const traffic = new Traffic();
    traffic.heartbeats.add('tick');
    const observer = new ClientObserver(traffic, 'shop');
    const connection = new Connection(observer, null, () => 0);
    observer.process.onConnected(false);
    observer.process.onConnected(false);
    connection.there.write('PUB announce 0\r\n\r\n');
    expect(observer.process.mayRetryUnseen).toBe(true);
    store(connection, subject);
    expect(observer.process.mayRetryUnseen).toBe(mayRetry);
  },
);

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
  ['0', true],
  ['07', undefined],
])('a publish that expects the revision %s creates a key: %s', (revision, createsKey) => {
  const traffic = new Traffic();
  store(connect(traffic, 'shop'), '$KV.S.k', `Nats-Expected-Last-Subject-Sequence: ${revision}`);
  expect(traffic.steps.map((step) => step.createsKey)).toEqual([createsKey, createsKey]);
});

it.each([
  ['KV-Operation: DEL', 'DEL'],
  ['KV-Operation: PURGE', 'PURGE'],
  ['Other: DEL', undefined],
])('each step of a message with %s has the removal %s', (header, removal) => {
  const traffic = new Traffic();
  const connection = connect(traffic, 'shop');
  const headers = `NATS/1.0\r\n${header}\r\n\r\n`;
  const ack = '$JS.ACK.S.c.1.1.1.0.0';
  store(connection, '$KV.S.k', header);
  connection.back.write(
    `HMSG $KV.S.k 2 ${ack} ${headers.length} ${headers.length}\r\n${headers}\r\n`,
  );
  connection.there.write(`PUB ${ack} 0\r\n\r\n`);
  expect(traffic.steps.map(({ kind, removesKey }) => [kind, removesKey])).toEqual(
    ['publish', 'publishAck', 'delivery', 'ack'].map((kind) => [kind, removal]),
  );
});
