/** What a reading of a work queue holds, if the stream removes messages meanwhile. */
import { expect, it } from 'vitest';
import type { JetStreamAccess } from '../../../src/nats/jetstream/access.js';
import { readCopy } from '../../../src/qualify/reading.js';
import type { TestedStream } from '../../../src/qualify/stream.js';

const QUEUE = { name: 'S', config: { retention: 'workqueue' }, identify: () => null };
const STORED = {
  subject: Buffer.from('s'),
  headers: Buffer.of(),
  payload: Buffer.of(),
  timestamp: 1n,
};

it.each([
  ['nothing is removed', [2, 2], [2, 3, 4, 5]],
  ['what expires during the reading is left out', [2, 4], [4, 5]],
  ['what it gives from before its first sequence stays as evidence', [3, 5], [2, 5]],
])('%s', async (_, firsts, seqs) => {
  const api = {
    stream: () => Promise.resolve({ first: firsts.shift() }),
    messageAt: (_stream: string, seq: number) =>
      Promise.resolve(seq < 2 ? null : { ...STORED, seq }),
  };
  const access = { api, settings: { timeoutMs: 1_000 } } as unknown as JetStreamAccess;
  const held = await readCopy(access, QUEUE as unknown as TestedStream, 'n1', {
    first: 1,
    last: 5,
  });
  expect([...held.keys()]).toEqual(seqs);
});
