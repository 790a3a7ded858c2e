/** The first message of a stream whose subscription has not reached our server yet. */
import { ErrorCode, NatsError, type NatsConnection } from 'nats';
import { expect, it, vi } from 'vitest';
import { publishFirst } from '../../../../src/nats/jetstream/publish.js';

const STORED = { stream: 'S', seq: 1 };

function failingOnce(code: ErrorCode): NatsConnection {
  const request = vi
    .fn()
    .mockRejectedValueOnce(NatsError.errorForCode(code))
    .mockResolvedValue({ json: () => STORED });
  return { request } as unknown as NatsConnection;
}

it('is sent again if nobody received it', async () => {
  const connection = failingOnce(ErrorCode.NoResponders);
  expect(await publishFirst(connection, { subject: 's' }, 1_000)).toEqual(STORED);
});

it('is not sent again after a time-out, because it may be stored', async () => {
  const published = publishFirst(failingOnce(ErrorCode.Timeout), { subject: 's' }, 1_000);
  await expect(published).rejects.toMatchObject({ code: 'timeout' });
});
