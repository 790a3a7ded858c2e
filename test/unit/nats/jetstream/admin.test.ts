/** What is asked of a server's API to change a stream, against answers that are made by hand. */
import type { NatsConnection } from 'nats';
import { expect, it } from 'vitest';
import { JetStreamAdmin } from '../../../../src/nats/jetstream/admin.js';
import { resolveSettings } from '../../../../src/nats/connect/settings.js';

function answering(answer: object): JetStreamAdmin {
  const connection = { request: () => Promise.resolve({ json: () => answer }) };
  const settings = resolveSettings({ noContext: true }, {});
  return new JetStreamAdmin(connection as unknown as NatsConnection, settings);
}

function refusing(err_code: number, description: string): JetStreamAdmin {
  return answering({ error: { code: 500, err_code, description } });
}

/** A cluster whose meta leader gives these answers to `STREAM.NAMES`, and what it was asked. */
function listing(...answers: object[]): { admin: JetStreamAdmin; asked: string[] } {
  const asked: string[] = [];
  const request = (subject: string): Promise<object> => {
    asked.push(subject.replace('$JS.API.STREAM.', ''));
    const answer = subject.endsWith('NAMES') ? answers.shift() : { did_create: true };
    return Promise.resolve({ json: () => answer });
  };
  const settings = resolveSettings({ noContext: true }, {});
  return { admin: new JetStreamAdmin({ request } as unknown as NatsConnection, settings), asked };
}

it('a stream counts as created once the meta leader lists it', async () => {
  const { admin, asked } = listing(
    { streams: null },
    { error: { code: 503, err_code: 10_008 } },
    { streams: ['R', 'S'] },
  );
  await expect(admin.createStream({ name: 'S' })).resolves.toEqual({ did_create: true });
  expect(asked).toEqual(['CREATE.S', 'NAMES', 'NAMES', 'NAMES']);
});

it('a refused list does not undo a creation', async () => {
  const { admin, asked } = listing({ error: { code: 400, err_code: 10_003 } });
  await expect(admin.createStream({ name: 'S' })).resolves.toEqual({ did_create: true });
  expect(asked).toEqual(['CREATE.S', 'NAMES']);
});

it('a message is deleted, or was gone already', async () => {
  await expect(answering({ success: true }).deleteMessage('S', 1)).resolves.toBe(true);
  const gone = refusing(10_057, 'no message found');
  await expect(gone.deleteMessage('S', 1)).resolves.toBe(false);
});

it.each(['store is closed', 'stream closed', 'bad file descriptor'])(
  '"%s" does not say that it is gone',
  async (why) => {
    const closing = refusing(10_057, why);
    await expect(closing.deleteMessage('S', 1)).rejects.toMatchObject({ code: 'originRefused' });
  },
);

it('a failed delete is reported with the error of the server', async () => {
  const busy = refusing(10_008, 'JetStream system temporarily unavailable');
  await expect(busy.deleteMessage('S', 1)).rejects.toMatchObject({
    code: 'originRefused',
    message: '$JS.API.STREAM.MSG.DELETE.S: JetStream system temporarily unavailable (10008)',
  });
});
