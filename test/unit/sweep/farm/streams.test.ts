import { expect, it } from 'vitest';
import { maxBytesOf } from '../../../../src/sweep/farm/streams.js';

const limits = { max_bytes_required: true, max_storage: 1_800, storage_max_stream_bytes: -1 };

it.each([
  ['is not set unless required', { limits: { max_storage: 1_800 } }, -1],
  ['counts each replica', { limits }, 100],
  ['counts a stream once in a tier', { tiers: { R3: { limits } } }, 300],
  ['leaves what others reserved', { limits, reserved_storage: 900 }, 50],
  ['keeps the limit of a stream', { limits: { ...limits, storage_max_stream_bytes: 7 } }, 7],
  ['is 1 GiB at most', { limits: { ...limits, max_storage: -1 } }, 2 ** 30],
])('max_bytes of three replicas %s', (_, account, bytes) => {
  expect(maxBytesOf(account, 3)).toBe(bytes);
});
