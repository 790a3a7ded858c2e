import { expect, it } from 'vitest';
import type { MessageFrame } from '../../../../../src/kit/service/proxy/protocol.js';
import {
  endsBatch,
  isPoll,
  pulledConsumer,
  storedSubject,
} from '../../../../../src/kit/service/proxy/subjects.js';

const PREFIXES = ['$JS.API', '$JS.hub.API', 'JS.shop.API', 'imported'];

it.each(PREFIXES)(
  'the API under %s is no publish, but a write to a bucket through it is',
  (prefix) => {
    const requests = [
      'CONSUMER.MSG.NEXT.IN.books',
      'CONSUMER.CREATE.KV_b.watch.$KV.b.>',
      'CONSUMER.INFO.IN.books',
      'DIRECT.GET.KV_b.$KV.b.key',
      'STREAM.NAMES',
      'STREAM.PURGE.OUT',
    ].map((request) => `${prefix}.${request}`);
    expect(requests.map(storedSubject)).toEqual(requests.map(() => null));
    expect(requests.map(isPoll)).toEqual([true, false, true, false, false, false]);
    expect(pulledConsumer(requests[0]!)).toBe('IN.books');
    expect(storedSubject(`${prefix}.$KV.b.key`)).toBe('$KV.b.key');
  },
);

it.each(['orders.INFO.17', 'tv.STREAM.LISTED', '$KV.b.key', 'shop.CONSUMER.7'])(
  '%s is a message of the client',
  (subject) => expect([storedSubject(subject), isPoll(subject)]).toEqual([subject, false]),
);

it.each([
  ['NATS/1.0\r\nNats-Batch-Commit: eob\r\n\r\n', '_INBOX.1', true],
  ['NATS/1.0\r\nNats-Batch-Commit: 1\r\n\r\n', '_INBOX.1', false],
  ['', '_INBOX.x.10.fail.4.3.$FI', true],
  ['', '_INBOX.x.10.fail.3.2.$FI', false],
])('%j with the reply %s only ends a batch: %s', (headers, reply, ends) => {
  expect(endsBatch({ headers, reply } as MessageFrame)).toBe(ends);
});
