/** A server sends long lists in pages. */
import type { NatsConnection } from 'nats';
import { expect, it } from 'vitest';
import { settingsFor } from '../../../src/nats/connect/settings.js';
import { JetStreamApi } from '../../../src/nats/jetstream/api.js';

it.each([0, 2, 5])('all %d names of streams are read from pages of two', async (total) => {
  const names = Array.from({ length: total }, (_, at) => `S${at}`);
  const request = (_: string, body: string) => {
    const { offset = 0 } = JSON.parse(body) as { offset?: number };
    return Promise.resolve({ json: () => ({ total, streams: names.slice(offset, offset + 2) }) });
  };
  const connection = { request } as unknown as NatsConnection;
  const api = new JetStreamApi(connection, settingsFor(['nats://127.0.0.1:1']));
  expect(await api.streamNames()).toEqual(names);
});
