import { expect, it } from 'vitest';
import type { Step } from '../../../../../src/kit/service/proxy/traffic.js';
import { sitesIn } from '../../../../../src/kit/service/search/sites.js';

const STREAMS = [{ name: 'IN', subjects: ['in.>'], durables: ['books', 'mail'] }];

function sitesOf(...steps: (Partial<Step> & { subject: string })[]): string[] {
  const whole = steps.map((step) => ({ service: 's', kind: 'ack', label: '', ...step }) as const);
  return sitesIn(whole, STREAMS).map(({ where, count }) =>
    [...Object.values(where), count].join(' '),
  );
}

it.each([
  ['in.order in.order in.refund', ['IN in.order 2', 'IN in.refund 1']],
  ['in.17.paid in.18.paid in.18.sent', ['IN in.*.paid 2', 'IN in.*.sent 1']],
  ['in.order in.order.x7', ['IN in.order 1', 'IN in.order.* 1']],
  ['in.abcdef in.0c4e11', ['IN 2']],
  ['in.aa in.bb in.cc in.dd in.ee in.ff in.gg in.hh in.ii', ['IN 9']],
])('tells kinds of subjects from ids: %s', (subjects, sites) => {
  const steps = subjects.split(' ').map((subject) => ({ subject, stream: 'IN' }));
  expect(sitesOf(...steps)).toEqual(sites);
});

it('names a consumer only if it is durable and shares its stream', () => {
  const of = (...consumers: string[]): string[] =>
    sitesOf(...consumers.map((consumer) => ({ subject: 'in.a', stream: 'IN', consumer })));
  expect(of('books', 'books')).toEqual(['IN 2']);
  expect(of('books', 'mail', 'xYzw')).toEqual(['IN books 1', 'IN mail 1', 'IN 1']);
});

it('keeps every subscription apart, but not by its ids', () => {
  const subjects = Array.from('abcdefghij', (letter) => `api.get${letter}`);
  const steps = [...subjects, 'job.1', 'job.2'].map((subject) => ({
    subject,
    subscription: subject,
  }));
  expect(sitesOf(...steps)).toEqual([...subjects.map((subject) => `${subject} 1`), 'job.* 2']);
});
