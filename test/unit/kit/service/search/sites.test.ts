import { expect, it } from 'vitest';
import type { Step } from '../../../../../src/kit/service/proxy/traffic.js';
import { isAlike, kindNamesOf, sitesIn } from '../../../../../src/kit/service/search/sites.js';

const STREAMS = [{ name: 'IN', subjects: ['in.>'], durables: ['books', 'mail'] }];

function sitesOf(...steps: (Partial<Step> & { subject: string })[]): string[] {
  const whole = steps.map((step) => ({ service: 's', kind: 'ack', label: '', ...step }) as const);
  return sitesIn(whole, STREAMS).map(({ where, places }) =>
    [...Object.values(where), places.length].join(' '),
  );
}

it.each([
  ['in.order in.order in.refund', ['IN in.order 2', 'IN in.refund 1']],
  ['in.17.paid in.18.paid in.18.sent', ['IN in.*.paid 2', 'IN in.*.sent 1']],
  ['in.order in.order.x7', ['IN in.order 1', 'IN in.order.* 1']],
  ['in.abcdef in.0c4e11', ['IN 2']],
  [Array.from('abcdefghijklm', (letter) => `in.x${letter}`).join(' '), ['IN 13']],
  ['in.Paid in.PaymentAuthorizationFailed', ['IN in.Paid 1', 'IN in.PaymentAuthorizationFailed 1']],
  ['in.17 in.refund in.18', ['IN in.* 2', 'IN in.refund 1']],
  ['in.paidV2 in.s3-upload', ['IN in.paidV2 1', 'IN in.s3-upload 1']],
  ['in.c in.c in.d in.d', ['IN in.c 2', 'IN in.d 2']],
  ['in.a in.b in.c', ['IN 3']],
  ['in.a in.a in.b in.b in.c in.c in.d in.d in.e in.e', ['IN 10']],
  ['in.paidV1 in.paidV2 in.paidV3', ['IN in.paidV1 1', 'IN in.paidV2 1', 'IN in.paidV3 1']],
  ['in.order:paid in.gelöscht', ['IN in.order:paid 1', 'IN in.gelöscht 1']],
  ['in.100001 in.refund in.100002', ['IN in.* 2', 'IN in.refund 1']],
  ['$O.files.M.bTE= $O.files.M.bTI= $O.files.M.YWJj', ['IN 3']],
  ['in.user1 in.user2 in.user3', ['IN 3']],
  ['in.XKQbLmZpRtWcVnHsJdFgYu in.QWErTyUiOpAsDfGhJkLzXc', ['IN 2']],
])('tells kinds of subjects from ids: %s', (subjects, sites) => {
  const steps = subjects.split(' ').map((subject) => ({ subject, stream: 'IN' }));
  expect(sitesOf(...steps)).toEqual(sites);
});

it('counts the frames of other kinds that a pattern with ids matches too', () => {
  const steps = ['in.refund', 'in.17', 'in.refund', 'in.18'].map(
    (subject) => ({ service: 's', kind: 'ack', label: '', stream: 'IN', subject }) as const,
  );
  expect(sitesIn(steps, STREAMS).map(({ where, places }) => [where.subject, places])).toEqual([
    ['in.refund', [1, 2]],
    ['in.*', [2, 4]],
  ]);
});

it('names a consumer only if its name lasts and it shares its stream', () => {
  const of = (...consumers: string[]): string[] =>
    sitesOf(...consumers.map((consumer) => ({ subject: 'in.a', stream: 'IN', consumer })));
  expect(of('books', 'books')).toEqual(['IN 2']);
  expect(of('AUDIT', 'DailyLedger')).toEqual(['IN AUDIT 1', 'IN DailyLedger 1']);
  expect(of('books', 'mail', 'xYZw')).toEqual(['IN books 1', 'IN mail 1', 'IN unnamed consumer 1']);
});

it('keeps every subscription apart, but not by its ids', () => {
  const subjects = Array.from('abcdefghij', (letter) => `api.get${letter}`);
  const steps = [...subjects, 'job.1', 'job.2'].map((subject) => ({
    subject,
    subscription: subject,
  }));
  expect(sitesOf(...steps)).toEqual([...subjects.map((subject) => `${subject} 1`), 'job.* 2']);
});

it.each([
  'out.paid out.sent',
  'out.paidV2 out.sentV2',
  'out.s3-upload.17 out.r2-upload.17 out.s3-upload.18',
  'out.user1 out.user2 out.user3',
  'out.17 out.refund out.18',
])('the points and the proofs see the same kinds in %s', (subjects) => {
  const steps = subjects
    .split(' ')
    .map((subject) => ({ service: 's', kind: 'publish', label: '', subject }) as const);
  const sites = sitesIn(steps, STREAMS);
  const kindNames = kindNamesOf({ services: [{ steps }], streams: STREAMS });
  for (const one of steps)
    expect(steps.filter((other) => isAlike(one.subject, other.subject, { kindNames }))).toEqual(
      sites.find((site) => site.steps.includes(one))!.steps,
    );
});
