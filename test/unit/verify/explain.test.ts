/** A result stands even if it cannot be put into words. */
import { expect, it } from 'vitest';
import { UNKNOWN_BACKLOG } from '../../../src/verify/backlog.js';
import { reportOf } from '../../../src/verify/conclude.js';
import { formatVerify, VERIFY_FORMATS } from '../../../src/verify/report/formats.js';
import { compare, facts, messages } from '../../support/verify/streams.js';

function fail(): never {
  throw new RangeError('too long');
}

it.each(VERIFY_FORMATS)('keeps the result if the claim and the %s format throw', async (format) => {
  const [origin, mirror] = [messages(1, 2, 3), messages(1, 3)];
  const sides = { origin: facts(origin), mirror: facts(mirror) };
  const report = reportOf({
    start: sides,
    end: sides,
    comparison: await compare(origin, mirror),
    reading: {
      depth: 'full',
      from: 1,
      to: 3,
      reached: 3,
      sample: null,
      resumedAt: null,
      get servers() {
        return fail();
      },
    },
    backlog: UNKNOWN_BACKLOG,
    objects: [],
    ended: null,
    notes: [],
    load: { msgs: 0, bytes: 0, api_calls: 0 },
  });
  expect(report.coverage.claim).toContain('too long');
  Object.defineProperty(report, 'differences', { get: fail });
  expect(formatVerify(report, format, false)).toContain('different');
});
