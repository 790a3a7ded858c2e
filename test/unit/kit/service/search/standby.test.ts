import { expect, it } from 'vitest';
import type { TimedStep } from '../../../../../src/kit/service/proxy/traffic.js';
import { sharedWorkRule, standbyAmong } from '../../../../../src/kit/service/search/standby.js';

const FINISHED = { handling: { receivedMs: 0 } };

function stepsOf(service: string, length: number, fields: object): TimedStep[] {
  return Array.from({ length }, () => ({ service, subject: 'out', ...fields }) as TimedStep);
}

const read = (service: string, length: number, stream = 'IN'): TimedStep[] =>
  stepsOf(service, length, { kind: 'delivery', stream });
const published = (service: string, length: number): TimedStep[] =>
  stepsOf(service, length, { kind: 'publish' });
const replied = (service: string): TimedStep[] =>
  stepsOf(service, 1, { kind: 'reply', ...FINISHED });

it.each<[string, TimedStep[][], number]>([
  ['nothing happens', [], 0],
  ['only the second finishes a message', [replied('b')], 1],
  ['one reads without acks', [read('a', 3)], 2],
  ['one relays', [published('a', 3)], 2],
  ['one reads, and both answer a health check', [read('a', 3), replied('a'), replied('b')], 2],
  ['both read a part', [read('a', 9), read('b', 1)], 0],
  ['one sends a greeting', [published('a', 1)], 0],
])('the standby of two instances if %s', (_, steps, nth) => {
  expect(standbyAmong(['a', 'b'], steps.flat())).toBe(nth);
});

it('the watch of a lease is shared work, and the jobs are not', () => {
  const steps = [read('a', 1, 'KV_lease'), read('b', 1, 'KV_lease'), read('a', 1)].flat();
  expect(steps.map(sharedWorkRule(steps))).toEqual([true, true, false]);
});
