import { expect, it } from 'vitest';
import { Waits } from '../../../../src/kit/cluster/pending-calls.js';
import { Traffic } from '../../../../src/kit/service/proxy/traffic.js';
import { readHeld } from '../../../../src/kit/service/stream-contents.js';
import { Stream } from '../../../../src/kit/service/stream.js';

function streamThat(request: () => Promise<unknown>, subjects: string[] | null): Stream {
  const parts = {
    client: { ask: (use: (admin: object) => unknown) => use({ connection: { request } }) },
    traffic: new Traffic(),
    signal: new AbortController().signal,
    waits: new Waits(),
    beforeSend: () => undefined,
  };
  return new Stream('ORDERS', parts as never, subjects);
}
const nobody = (): Promise<never> => Promise.reject(Object.assign(new Error(), { code: '503' }));
const message = { subject: 'order.ann' };

it('stream: a subject that it does not have is refused at once', async () => {
  await expect(streamThat(nobody, ['orders.*']).publish(message)).rejects.toMatchObject({
    code: 'usage',
    message: 'publish: subject: "order.ann" is not a subject of ORDERS: its subjects are orders.*',
  });
});

it('stream: a subject and a body in place of a message are refused with its form', async () => {
  await expect(streamThat(nobody, null).publish('a' as never, 'b' as never)).rejects.toThrow(
    '{ subject, body }',
  );
});

it('stream: a subject of another stream is refused', async () => {
  const answer = { json: () => ({ stream: 'OLD', seq: 7 }) };
  const stream = streamThat(() => Promise.resolve(answer), null);
  await expect(stream.publish(message)).rejects.toThrow('of ORDERS: OLD stores it');
});

it('stream: its own subject is sent again until a leader answers', async () => {
  let tries = 0;
  const answer = { json: () => ({ stream: 'ORDERS', seq: 1 }) };
  const request = (): Promise<unknown> => (++tries < 3 ? nobody() : Promise.resolve(answer));
  await streamThat(request, ['x', 'order.>']).publish(message);
  expect(tries).toBe(3);
});

it.each([
  [100, 64],
  [8_000_000, 2],
])('stream: messages of %d bytes are read %d at a time', async (size, width) => {
  const reads = { open: 0, most: 0 };
  const admin = {
    connection: { info: { max_payload: 8_000_000 } },
    stream: () => ({ first: 1, last: 200, bytes: 200 * size }),
    async messageFrom(_: string, seq: number): Promise<object> {
      reads.most = Math.max(reads.most, ++reads.open);
      await Promise.resolve();
      reads.open--;
      const none = new Uint8Array();
      return { seq, timestamp: 0n, subject: none, headers: none, payload: none };
    },
  };
  const client = { requestWithRetries: (use: (admin: object) => unknown) => use(admin) };
  expect([(await readHeld('FILES', client as never)).length, reads.most]).toEqual([200, width]);
});
