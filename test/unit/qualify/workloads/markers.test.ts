/** A delete marker is a message of its subject, and excuses nothing else. The stream has one, as 5. */
import { expect, it } from 'vitest';
import { createPrng } from '../../../../src/base/prng.js';
import { EXPIRY_GRACE_MS } from '../../../../src/qualify/limits.js';
import { EXPECTED_REVISION } from '../../../../src/qualify/publisher.js';
import { Ledger, TTL_HEADER, type Published } from '../../../../src/qualify/ledger.js';
import { compareAndSet } from '../../../../src/qualify/workloads/compare-and-set.js';
import { excludes } from '../../../../src/qualify/workloads/rules.js';
import { timeToLive } from '../../../../src/qualify/workloads/time-to-live.js';
import type { Context, Seen } from '../../../../src/qualify/workloads/workload.js';
import { NOTHING } from '../../../support/after-faults.js';

const KEY = 's.lockstep-key1';
const SEEN: Seen = {
  ...NOTHING,
  passedMs: () => [],
  markers: new Map([[5, { subject: KEY }]]),
};

/** It stores only the first message that expects the revision `takes`, or none. */
function contextOf({ config = {}, subject = KEY, takes = '', stays = true }): Context {
  const ledger = new Ledger(0);
  const marker = { seq: 5, subject: Buffer.from(subject), headers: Buffer.alloc(0) };
  const send = (to: string, headers: Record<string, string>): object => {
    const message = ledger.add(to, 16, 0);
    const isTaken = ledger.acknowledged.size === 0 && (headers[EXPECTED_REVISION] ?? '') === takes;
    if (isTaken) Object.assign(message, { seq: 6, acknowledgedMs: 0 });
    if (isTaken) ledger.acknowledged.add(6);
    return { message, failure: isTaken ? null : 'no answer', isConflict: false };
  };
  return {
    configs: () => [{ name: 'S', subjects: ['s.*'], subject_delete_marker_ttl: 25e9 }, config],
    periods: () => [{ facts: { config }, fromMs: 0, untilMs: Infinity }],
    admin: { lastMessage: () => marker, messageAt: () => Promise.resolve(stays ? marker : null) },
    disturbances: { areOn: false, overMs: 0 },
    identify: () => undefined,
    publisher: { send },
    prng: createPrng(1),
    ledger,
  } as unknown as Context;
}

it.each([
  [{ takes: '5' }, []],
  [{ takes: '0' }, ['overwritten']],
  [{ takes: '0', stays: false }, []],
  [{ takes: '5', subject: 's.other' }, ['changed']],
])('a compare-and-set after a marker, with %j', async (given, symptoms) => {
  const client = compareAndSet.clientOf(contextOf(given));
  await client.load!.step();
  expect((await client.audit(SEEN)).map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  [1, 2_000],
  [2, 30_000],
])('with %i of a subject, a message of 2 s lives for %i ms', async (limit, lifeMs) => {
  const context = contextOf({
    config: { subject_delete_marker_ttl: 30e9, max_msgs_per_subject: limit },
  });
  const client = timeToLive.clientOf(context);
  await client.load!.step();
  expect(client.overdueMs!(context.ledger.messages[0]!)).toBe(lifeMs + EXPIRY_GRACE_MS);
});

it.each([
  ['is overdue', [0], {}, true],
  ['is young', [Date.now() + 3_600_000], {}, false],
  ['has a young successor', [0, Date.now() + 3_600_000], {}, false],
  ['was never read', [], {}, false],
  ['may have met a limit', [0], { max_msgs: 5 }, false],
  ['may have met max_age', [0], { max_age: 60e9 }, false],
  ['is far from max_age', [Date.now() - 100_000], { max_age: 3_600e9 }, true],
  ['may have been purged', [0], {}, false],
])('the marker of a lone message that %s', async (title, timesMs, config, isTested) => {
  const releasedMs = (seq: number): number =>
    title.endsWith('purged') && seq === 7 ? 0 : Infinity;
  const context = { ...contextOf({ config }), releasedMs };
  Object.assign(context.disturbances, { areOn: true });
  const client = timeToLive.clientOf(context);
  for (let step = 0; step < 9; step++) await client.load!.step();
  const [lone, ...later] = context.ledger.messages;
  expect(later.map(({ subject }) => subject)).not.toContain(lone!.subject);
  await client.audit({
    ...SEEN,
    markers: new Map(timesMs.map((storedMs, at) => [7 + at, { subject: lone!.subject, storedMs }])),
  });
  expect(client.untested).toEqual(isTested ? [] : ['the expiry of delete markers']);
});

it.each([
  [0, ['1s', '2000ms', '4']],
  [11_000, ['1s', '2000ms', '4', '10s']],
  [31_000, ['1s', '2000ms', '4', '10s', '0.5m']],
])('after %i ms, the messages of %j have to go', async (ageMs, times) => {
  const context = contextOf({});
  Object.assign(context.disturbances, { areOn: true });
  const sent = new Map<string | undefined, Published>();
  const send = (to: string, headers: Record<string, string>): object => {
    const message = context.ledger.add(to, 16, Date.now() - ageMs);
    sent.set(headers[TTL_HEADER], message);
    return { message, failure: null };
  };
  const client = timeToLive.clientOf({ ...context, publisher: { send } } as unknown as Context);
  for (let step = 0; step < 8; step++) await client.load!.step();
  expect(sent.get(undefined)!.subject).toBe(sent.get('4')!.subject);
  const spent = [...sent].flatMap(([time, message]) => (client.isSpent!(1, message) ? time : []));
  expect(new Set(spent)).toEqual(new Set(times));
});

it('its sequence never held a message of a client', () => {
  expect([4, 5].map((seq) => excludes(SEEN, seq, []))).toEqual([false, true]);
});
