import { expect, it, vi } from 'vitest';
import { LockstepError } from '../../../src/base/errors.js';
import { Traffic } from '../../../src/kit/service/proxy/traffic.js';
import {
  untilFetched,
  untilPulling,
  untilSilent,
} from '../../../src/kit/service/search/idleness.js';
import type { Service } from '../../../src/kit/service/service.js';
import type { TestParts } from '../../../src/kit/service/test-parts.js';
import { API_ERROR } from '../../../src/nats/assumptions.js';
import { deliveryOf } from '../../support/nats/steps.js';

type Answers = Record<string, (number | Error)[]>;

const GONE = new LockstepError('originRefused', 'gone', { apiError: API_ERROR.consumerNotFound });
const { signal } = new AbortController();

function instancesOf(...pull: boolean[]): Service[] {
  const all = pull.map((has) => ({ proxies: { observer: { hasPulled: () => has } } }));
  return all as unknown as Service[];
}

/** @param answers  by consumer: the values of that key in turn, which are used up */
function partsOf(key: string, answers: Answers): TestParts {
  const consumerInfo = (_: string, name: string): Promise<object> => {
    const next = answers[name]!.shift();
    return next instanceof Error ? Promise.reject(next) : Promise.resolve({ [key]: next });
  };
  const client = { ask: (request: (admin: object) => unknown) => request({ consumerInfo }) };
  const steps = Object.keys(answers).map((consumer) => ({ ...deliveryOf(1), consumer }));
  return { client, traffic: { steps }, signal } as unknown as TestParts;
}

it.each<[string, boolean[], Answers, number[]]>([
  ['is pushed to', [false], { a: [0, 1] }, [0, 1]],
  ['pauses', [true, false], { a: [new Error('no leader'), 0, 1, 2] }, [2]],
  ['has two instances', [true, true], { a: [0, 1, 2, 3] }, [3]],
  ['reads two consumers', [true], { a: [1, 7], b: [0, 0, 1, 8] }, [7, 8]],
  ['has deleted its consumer', [true], { a: [GONE, 1] }, [1]],
])('the wait for the pulls of a service that %s', async (_, pull, answers, left) => {
  expect(await untilPulling(instancesOf(...pull), partsOf('num_waiting', answers))).toBe(true);
  expect(Object.values(answers).flat()).toEqual(left);
});

it('the wait for one consumer asks no other', async () => {
  const answers = { a: [0], b: [0, 1, 8] };
  const parts = partsOf('num_waiting', answers);
  expect(await untilPulling(instancesOf(true), parts, { consumer: 'b' })).toBe(true);
  expect(answers).toEqual({ a: [0], b: [8] });
});

it('a consumer that never has an open pull request is reported', async () => {
  expect(await untilPulling(instancesOf(true), partsOf('num_waiting', { a: [] }))).toBe(false);
});

it('a slow reader fetches its backlog before more is sent', async () => {
  const answers = { a: [2, 1, 0, 5] };
  await untilFetched(instancesOf(true), partsOf('num_pending', answers), () => false);
  expect(answers.a).toEqual([5]);
});

it('a publish after the last message puts the silence off', async () => {
  const traffic = new Traffic();
  const silent = untilSilent([], { traffic, signal } as TestParts, 300);
  const publish = vi.fn(() => traffic.pass({ ...deliveryOf(1), kind: 'publish' }, true));
  setTimeout(publish, 100);
  expect([await silent, publish.mock.calls.length]).toEqual([true, 1]);
  expect(Date.now() - traffic.lastActivity.atMs).toBeGreaterThanOrEqual(299);
});

it('a heartbeat that the test has named does not', async () => {
  const traffic = new Traffic();
  traffic.heartbeats.add('tick');
  let beats = 0;
  const beat = (): boolean =>
    traffic.pass({ service: 'a', kind: 'publish', subject: 'tick', label: `${beats++}` }, true);
  const timer = setInterval(beat, 20);
  const isSilent = await untilSilent([], { traffic, signal } as TestParts, 300);
  clearInterval(timer);
  expect(isSilent).toBe(true);
});
