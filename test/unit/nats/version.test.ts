/** What servers of a version can do, and how long they take. */
import { SINCE } from '../../../src/nats/assumptions.js';
import { expect, it } from 'vitest';
import { budgetOf } from '../../../src/nats/budgets.js';
import { isAtLeast } from '../../../src/nats/version.js';

it.each([
  ['2.9.10', false, [3_000, 4_000]],
  ['2.10.0', false, [10_000, 20_000]],
  ['2.11.9', false, [10_000, 20_000]],
  ['2.12.1', false, [10_000, 20_000]],
  ['2.12.2-RC.1', true, [10_000, 20_000]],
  ['2.15.2', true, [10_000, 20_000]],
  ['3.0.0', true, [10_000, 20_000]],
])('%s', (version, tells, lostConsumerMs) => {
  expect(isAtLeast(version, SINCE.mirrorConsumers)).toBe(tells);
  expect(budgetOf(version).lostConsumerMs).toEqual(lostConsumerMs);
});
