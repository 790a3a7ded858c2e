import { expect, it } from 'vitest';
import { ConsumerRecord, StreamRecord } from '../../../../src/kit/service/records.js';

it.each([
  ['term ack', false],
  ['nak ack', true],
  ['ack term', true],
  ['term delivery ack', true],
])('after "%s" a message is acknowledged: %s', (frames, expected) => {
  const record = new ConsumerRecord();
  for (const frame of ['delivery', ...frames.split(' ')]) {
    if (frame === 'delivery') record.addDelivery({ seq: 1, attempt: 1 }, {} as never);
    else record.addAck(1, frame as 'ack' | 'nak' | 'term', 0);
  }
  expect(record.acked.has(1)).toBe(expected);
});

it.each([
  [{ deliver_policy: 'new' }, 8],
  [{ deliver_policy: 'by_start_time', opt_start_time: '2026-01-01T00:00:00.999Z' }, 8],
  [{ deliver_policy: 'by_start_time', opt_start_time: '2026-01-01T00:01:00Z' }, Infinity],
  [{ deliver_policy: 'last_per_subject' }, Infinity],
])('a consumer with %j that is created again still owes all from %d', (config, start) => {
  const record = new StreamRecord();
  const created = '2026-01-01T00:00:01.000123456Z';
  for (const seq of [7, 20])
    record.addConsumer('w', { config, created, delivered: { stream_seq: seq } }, true);
  expect(record.consumer('w').creation?.start).toBe(start);
});
