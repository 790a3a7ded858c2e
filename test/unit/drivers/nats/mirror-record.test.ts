import { expect, it } from 'vitest';
import { IntervalSet } from '../../../../src/core/stream/intervals.js';
import { MirrorRecord } from '../../../../src/drivers/nats/mirror-record.js';
import { MissingStreams } from '../../../../src/drivers/nats/missing-streams.js';

it('requires what was mirrored before its removal, also after a replica starts from nothing', () => {
  const record = new MirrorRecord();
  record.saw({ last: 10, messages: 10 });
  record.saw({ last: 2, messages: 2 });
  record.removing(IntervalSet.span(1, 20));
  record.saw({ last: 40, messages: 30 });
  record.removing(IntervalSet.span(1, 25));
  expect(record.required.ranges()).toEqual([
    { first: 1, last: 10 },
    { first: 21, last: 25 },
  ]);
});

it('counts the messages that reached the mirror while the origin removed them', () => {
  const record = new MirrorRecord();
  record.removing(IntervalSet.span(1, 20));
  record.saw({ last: 30, messages: 15 });
  expect(record.shortfall(IntervalSet.span(16, 50), 50)).toBeNull();
  expect(record.shortfall(IntervalSet.span(17, 50), 50)).toEqual({ last: 30, messages: 15 });
  expect(record.shortfall(IntervalSet.span(16, 18), 18)).toBeNull();
});

it('a stream is lost only after it was missing without a break', () => {
  const missing = new MissingStreams();
  missing.saw('r1', true, 0);
  missing.saw('r1', false, 1_000);
  missing.saw('r1', true, 6_000);
  expect(missing.isLost('r1')).toBe(false);
  missing.saw('r1', true, 11_000);
  expect(missing.isLost('r1')).toBe(true);
});
