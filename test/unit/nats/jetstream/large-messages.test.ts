/** Which messages are not asked for, because the answer could close the link of a leafnode. */
import { expect, it } from 'vitest';
import type { JetStreamAccess } from '../../../../src/nats/jetstream/access.js';
import { LargeMessages } from '../../../../src/nats/jetstream/large-messages.js';

const PAYLOAD_MAX = 65_536;

it.each([
  ['near, 30 KB on average', true, 30_000, {}, true],
  ['near, 60 KB on average', true, 60_000, {}, false],
  ['beyond a leafnode, 1 KB on average', false, 1_000, {}, true],
  ['beyond a leafnode, 30 KB on average', false, 30_000, {}, false],
  ['beyond a leafnode, never above 40 KB', false, 30_000, { max_msg_size: 40_000 }, true],
])('a work queue, %s', async (_title, isNear, average, limits, isAsked) => {
  const config = { retention: 'workqueue', ...limits };
  const state = { messages: 100, bytes: 100 * average, last_seq: 100 };
  const access = {
    payloadMax: PAYLOAD_MAX,
    isNear: () => isNear,
    api: { streamInfo: () => Promise.resolve({ config, state }) },
  };
  const large = new LargeMessages(access as unknown as JetStreamAccess);
  const asked = large.includes('W', 1).then((isLarge) => !isLarge);
  if (isAsked) expect(await asked).toBe(true);
  else await expect(asked).rejects.toMatchObject({ code: 'originRefused' });
});
