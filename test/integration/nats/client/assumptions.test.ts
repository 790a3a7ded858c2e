/** What is assumed about servers: old and new ones agree with it. */
import { headers } from 'nats';
import { expect, it } from 'vitest';
import { apiErrorOf } from '../../../../src/nats/jetstream/requests.js';
import { API_ERROR } from '../../../../src/nats/assumptions.js';
import { NatsServer } from '../../../../src/nats/servers/server.js';
import { isAtLeast } from '../../../../src/nats/version.js';
import { Client, onServer } from '../../../support/nats/server.js';

const { LOCKSTEP_NATS_SERVER: newest, LOCKSTEP_NATS_SERVER_2_9_10: oldest } = process.env;
const binaries = [newest, oldest].filter((binary) => binary !== undefined && binary !== '');

/** One account has no JetStream. */
const CONFIG = `
accounts {
  A { jetstream: enabled, users: [{ user: a, password: x }] }
  NONE { users: [{ user: none, password: x }] }
}
no_auth_user: a`;

onServer('assumptions', () => {
  it.each(binaries)('errors have their numbers: %s', async (binary) => {
    await using server = await NatsServer.start({ binary: binary!, config: CONFIG });
    await using client = await Client.connect(server);
    await using outsider = await Client.connect(server, { user: 'none', pass: 'x' });
    const codeOf = (subject: string, body: object = {}, by = client): Promise<number | null> =>
      by.ask(subject, body).then(() => 0, apiErrorOf);
    const push = { deliver_subject: 'd', ack_policy: 'none', inactive_threshold: 9e9 };
    const consumer = (stream: string): Promise<number | null> =>
      codeOf(`CONSUMER.CREATE.${stream}`, { stream_name: stream, config: push });
    await client.addStream('S');
    await client.addStream('W', { retention: 'workqueue' });
    await client.addStream('FULL', { max_consumers: 1 });
    await consumer('FULL');
    const expecting = headers();
    expecting.set('Nats-Expected-Last-Sequence', '7');
    const refused = await client.connection.request('s.a', '', {
      headers: expecting,
      timeout: 5_000,
    });
    const ofEveryVersion = {
      streamNotFound: await codeOf('STREAM.INFO.NONE'),
      noMessage: await codeOf('STREAM.MSG.GET.S', { seq: 5 }),
      invalidJson: await codeOf('STREAM.CREATE.X', { name: 'X', max_msgs: 'five' }),
      invalidConfig: await codeOf('STREAM.CREATE.X', { name: 'X', subjects: ['x', 'x'] }),
      badRequest: await codeOf('STREAM.MSG.GET.S'),
      deleteFailed: await codeOf('STREAM.MSG.DELETE.S', { seq: 5 }),
      consumerNotFound: await codeOf('CONSUMER.DELETE.S.none'),
      tooManyConsumers: await consumer('FULL'),
      workQueue: await consumer('W'),
      wrongLastSequence: refused.json<{ error: { err_code: number } }>().error.err_code,
      notEnabledForAccount: await codeOf('STREAM.INFO.S', {}, outsider),
    };
    const limited = { consumer_limits: { inactive_threshold: 1e9 } };
    await client.addStream('IDLE', limited);
    // Before 2.10 a stream grants a consumer any time.
    const isLimited = isAtLeast(client.connection.info!.version, [2, 10]);
    const ofLimits = isLimited ? { inactiveTooLong: await consumer('IDLE') } : {};
    // The last one: it takes in every subject.
    for (const name of ['S', 'W', 'FULL', 'IDLE']) await codeOf(`STREAM.DELETE.${name}`);
    await client.addStream('ALL', { subjects: ['>'], no_ack: true });
    const found = { ...ofEveryVersion, ...ofLimits, deliverCycle: await consumer('ALL') };
    expect(API_ERROR).toMatchObject(found);
  });
});
