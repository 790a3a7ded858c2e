/** Ten messages on two subjects, the first at 0 s. It is now 30 s. */
import { expect, it } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { factsOfConfig } from '../../../src/qualify/config.js';
import type { Published } from '../../../src/qualify/ledger.js';
import {
  firstMarkerMs,
  mayHaveAged,
  mayHaveOverflowed,
  periodsUntil,
} from '../../../src/qualify/reach.js';

const SENT = Array.from({ length: 10 }, (_, id): Published => {
  return { id, subject: id % 2 === 0 ? 'a' : 'b', size: 100, sentMs: 1_000 * id, seq: id + 1 };
});

it.each<[Json, boolean]>([
  [{ max_age: 3_600e9 }, false],
  [{ max_age: 30e9 }, true],
  [{ max_msgs: 10 }, false],
  [{ max_msgs: 9 }, true],
  [{ max_msgs: 9, discard: 'new' }, false],
  [{ max_bytes: 2 ** 20 }, false],
  [{ max_bytes: 1_400 }, false],
  [{ max_bytes: 1_200 }, true],
  [{ max_bytes: 1_400, subject_delete_marker_ttl: 1e9, max_age: 3_600e9 }, false],
  [{ max_msgs_per_subject: 5 }, false],
  [{ max_msgs_per_subject: 4 }, true],
])('%j can have removed one: %s', (limits, can) => {
  const periods = [{ facts: factsOfConfig({ name: 'S', ...limits }), fromMs: 0, untilMs: 30_000 }];
  const hasOverflowed = mayHaveOverflowed(periods, SENT, ({ subject }) => subject);
  expect(mayHaveAged(periods, SENT) || hasOverflowed).toBe(can);
});

it.each([
  [1_400, 30, true],
  [2_000, 30, false],
  [2_000, 20, true],
  [7_000, 20, false],
])('markers can fill %i bytes under a max_age of %i s: %s', (bytes, seconds, can) => {
  const limits = { max_bytes: bytes, max_age: seconds * 1e9, subject_delete_marker_ttl: 1e9 };
  const periods = [{ facts: factsOfConfig({ name: 'S', ...limits }), fromMs: 0, untilMs: 30_000 }];
  expect(mayHaveOverflowed(periods, SENT, ({ subject }) => subject)).toBe(can);
});

it.each([
  [3_500, false],
  [4_000, true],
])('a limit of four messages that ends at %i ms can have removed one: %s', (untilMs, can) => {
  const periods = [{ facts: factsOfConfig({ name: 'S', max_msgs: 4 }), fromMs: 0, untilMs }];
  expect(mayHaveOverflowed(periods, SENT, ({ subject }) => subject)).toBe(can);
});

it.each([
  [0, 3_500, false],
  [0, 4_000, true],
  [8_000, 7_000, false],
])('that limit is set at %i ms, and can have removed one by %i ms: %s', (fromMs, atMs, can) => {
  const periods = [{ facts: factsOfConfig({ name: 'S', max_msgs: 4 }), fromMs, untilMs: Infinity }];
  expect(mayHaveOverflowed(periodsUntil(periods, atMs), SENT, ({ subject }) => subject)).toBe(can);
});

it.each<[Json, fromMs: number, number]>([
  [{ max_age: 15e9 }, 0, Infinity],
  [{ subject_delete_marker_ttl: 1e9 }, 0, Infinity],
  [{ subject_delete_marker_ttl: 1e9, max_age: 15e9 }, 0, 14_750],
  [{ subject_delete_marker_ttl: 1e9, max_age: 15e9 }, 20_000, 19_750],
])('with %j from %i ms on, the first marker can come at %d ms', (limits, fromMs, atMs) => {
  const periods = [{ facts: factsOfConfig({ name: 'S', ...limits }), fromMs, untilMs: 30_000 }];
  expect(firstMarkerMs(periods, SENT)).toBe(atMs);
});
