/** An ephemeral consumer has delivered one message and has expired. No answer has reached the server. */
import { expect, it, vi } from 'vitest';
import { lookAtAbandoned } from '../../../../src/kit/service/abandoned.js';
import { ClientObserver } from '../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../src/kit/service/proxy/connection.js';
import { Traffic } from '../../../../src/kit/service/proxy/traffic.js';

const ACK_SUBJECT = '$JS.ACK.IN.x7Kq2mPz.1.1.1.0.0';
const LEFT = { seen: expect.stringContaining('nobody reads consumer x7Kq2mPz of IN') };

it.each([
  ['only looked', false],
  ['lost its ack', true],
  ['answered in the trial without a fault', true],
])('a service that %s has work left: %s', async (what, isLeft) => {
  const traffic = new Traffic();
  traffic.stream('IN').addConsumer('x7Kq2mPz', { config: { ack_policy: 'explicit' } }, true);
  const { there, back } = new Connection(new ClientObserver(traffic, 'worker'), null, () => 0);
  there.write('SUB _INBOX.1 1\r\n');
  back.write(`MSG in.a 1 ${ACK_SUBJECT} 1\r\na\r\n`);
  traffic.intercept = () => false;
  if (what === 'lost its ack') there.write(`PUB ${ACK_SUBJECT} 4\r\n+ACK\r\n`);
  if (what.startsWith('answered')) traffic.answeredStreams.add('IN');
  const client = { ask: () => Promise.resolve(['IN']) };
  const look = await lookAtAbandoned([], { client, traffic } as never, {
    unacknowledged: 'allowed',
  });
  expect(traffic.stream('IN').consumer('x7Kq2mPz').acked.count).toBe(0);
  if (isLeft) expect(look).toEqual(LEFT);
  else expect(look).not.toHaveProperty('seen');
});

it('notes a named consumer that is gone, and whose service went on to another', async () => {
  const traffic = new Traffic();
  const info = { config: { ack_policy: 'explicit', inactive_threshold: 600e9 } };
  using clock = vi.spyOn(Date, 'now');
  for (const [second, name] of ['worker-1', 'worker-2'].entries()) {
    clock.mockReturnValue(1e12 + 1_000 * second);
    traffic.stream('IN').addConsumer(name, info, true);
    traffic.stream('IN').consumer(name).addUse('api', { isEnded: true });
  }
  const client = { ask: () => Promise.resolve(['IN']) };
  await lookAtAbandoned(
    [{ stream: 'IN', name: 'worker-2', info }],
    { client, traffic } as never,
    {},
  );
  expect([...traffic.replacedConsumers]).toEqual(['worker-1']);
});
