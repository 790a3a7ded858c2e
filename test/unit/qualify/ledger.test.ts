import { expect, it } from 'vitest';
import { foundInStore } from '../../../src/qualify/ledger.js';

it.each([
  ['', 0],
  ['NATS/1.0\r\nA: b\r\n\r\n', 1],
  ['OATS/1.0\r\nA: b\r\n\r\n', 2],
  ['NATS/1.0 503\r\nA: b\r\n\r\n', 2],
  ['NATS/1.0\r\nA: b\r\nc\r\n\r\n', 2],
  ['NATS/1.0\r\nA: b\r\n\r\r', 2],
])('a broken block of headers reads as a further header: %j', (text, count) => {
  const [subject, headers, payload] = [Buffer.from('a'), Buffer.from(text), Buffer.alloc(0)];
  const found = foundInStore({ seq: 1, timestamp: 0n, subject, headers, payload });
  expect(found.headers).toHaveLength(count);
});
