import { expect, it, vi } from 'vitest';
import { ClientObserver } from '../../../../../src/kit/service/proxy/client-observer.js';
import { Connection } from '../../../../../src/kit/service/proxy/connection.js';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import type { ConsumerRecord } from '../../../../../src/kit/service/records.js';
import { redeliverEarly } from '../../../../../src/kit/service/search/early-redelivery.js';
import {
  timeLimitsOf,
  whyNotYet,
  whyWait,
} from '../../../../../src/kit/service/search/time-limits.js';
import { deliveryOf } from '../../../../support/nats/steps.js';

const CONFIG = { ack_wait: 30e9 };

/** After the second delivery of seq 1, and these answers to it. */
function trafficAfter(...answers: string[]): Traffic {
  const traffic = new Traffic();
  const { there, back } = new Connection(new ClientObserver(traffic, 'worker'), null, () => 0);
  const subject = '$JS.ACK.S.c.2.1.2.0.0';
  back.write(`MSG jobs 1 ${subject} 0\r\n\r\n`);
  for (const body of answers) there.write(`PUB ${subject} ${body.length}\r\n${body}\r\n`);
  return traffic;
}

function recordAfter(...answers: string[]): ConsumerRecord {
  return trafficAfter(...answers)
    .stream('S')
    .consumer('c');
}

/** How many naks lockstep sends amid a fault, while the server keeps reporting seq 1 as pending. */
async function naksFor(
  traffic: Traffic,
  state: object | ((round: number) => object),
  observer = new ClientObserver(traffic, 'relay'),
  looks = 2,
): Promise<number> {
  const usual = { delivered: { stream_seq: 1, consumer_seq: 1 }, num_ack_pending: 1 };
  const publish = vi.fn();
  const over = new AbortController();
  let rounds = 0;
  const ask = async (round: (admin: object) => Promise<void>): Promise<void> => {
    await round({
      streamNames: () => ['S'],
      consumerNames: () => ['c'],
      consumerInfo: () =>
        Promise.resolve({
          ...usual,
          ...(typeof state === 'function' ? (state(rounds) as object) : state),
        }),
      connection: { publish },
    });
    if (++rounds === looks) over.abort();
  };
  const parts = {
    client: { ask },
    traffic,
    signal: over.signal,
    defaultWithin: () => '60s',
  };
  await redeliverEarly({ parts, services: [{ proxies: { observer } }] } as never, {
    slowestHandlerMs: 0,
    awaitsReports: false,
    letsNewerPass: true,
    isFed: () => false,
    isAmidFault: () => true,
    isOnItsOwn: () => false,
    schedule: (_, ask) => ask(),
    onBacklog: () => undefined,
    onHastened: () => undefined,
    onWait: null,
  });
  return publish.mock.calls.length;
}

it.each([
  [[], 'ack wait', 30_000, undefined],
  [['-NAK'], 'ack wait', 30_000, 'nak'],
  [['-NAK {"delay": 45000000000}'], 'nak delay', 45_000, 'nak'],
  [['-NAK 1m30.5s'], 'nak delay', 90_500, 'nak'],
  [['-NAK 5minutes'], 'ack wait', 30_000, 'nak'],
  [['-NAK {'], 'ack wait', 30_000, 'nak'],
  [['-NAK 1h', '+WPI'], 'ack wait', 30_000, 'progress'],
])('after %j the server keeps the %s', (answers, cause, ms, said) => {
  const record = recordAfter(...answers);
  expect([record.waitOf(1, CONFIG), record.holderOf(1)!.said]).toEqual([{ cause, ms }, said]);
});

it('after the delay of a nak, the ack wait applies', () => {
  const record = recordAfter('-NAK 1s');
  using _clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 1_000);
  expect(record.waitOf(1, CONFIG).cause).toBe('ack wait');
});

it('a later delivery has its step of the backoff', () => {
  const config = { ...CONFIG, backoff: [30e9, 50e9, 70e9] };
  expect(recordAfter().waitOf(1, config)).toEqual({ cause: 'backoff', ms: 50_000 });
});

it.each([
  [1, 200_000, 50_000],
  [2, 49_000, 50_000],
  [2, 50_000, 70_000],
  [2, 200_000, 70_000],
  [3, 119_000, 70_000],
  [3, 120_000, 90_000],
])('of %i deliveries a proxy saw one. After %i ms the wait can be %i ms', (count, afterMs, ms) => {
  using clock = vi.spyOn(Date, 'now').mockReturnValue(1e12);
  const record = recordAfter();
  clock.mockReturnValue(1e12 + afterMs);
  const config = { ...CONFIG, backoff: [30e9, 50e9, 70e9, 90e9] };
  expect(record.waitOf(1, config, count).ms).toBe(ms);
});

it('a message that no proxy saw is no older than its consumer', () => {
  const config = { ack_wait: 180e9, backoff: [180e9, 3600e9] };
  expect(recordAfter().waitOf(2, config, 5).ms).toBe(180_000);
});

it('a delivery to a connection that is closing takes the next step of the backoff', () => {
  const traffic = trafficAfter();
  const cut = new Connection(new ClientObserver(traffic, 'worker'), null, () => 0);
  cut.silence();
  cut.back.write('MSG jobs 1 $JS.ACK.S.c.3.1.3.0.0 0\r\n\r\n');
  const config = { ...CONFIG, backoff: [30e9, 50e9, 70e9] };
  expect(traffic.stream('S').consumer('c').waitOf(1, config).ms).toBe(70_000);
});

it.each([
  ['nak delay', 39_000, [40_000], null],
  ['nak delay', 45_000, [40_000], expect.stringContaining('outlasts the window')],
  ['nak delay', 61_000, [], expect.stringContaining('outlasts the default limit')],
  ['ack wait', 600_000, [], null],
] as const)('whether a %s of %i ms is kept, with the windows %j', (cause, ms, windows, reason) => {
  const limits = windows.map((each) => ({ what: 'the window', ms: each }));
  expect(whyWait('c', { cause, ms }, limits, 60_000)).toEqual(reason);
});

it.each([
  [30_000, 15_000, 15_000, true],
  [30_000, 15_000, 17_000, false],
  [10_000, 15_000, 0, false],
  [600_000, 15_000, 0, true],
  [600_000, 60_000, 0, false],
])(
  'whether a wait of %i ms is kept for keys of %i ms, after %i ms',
  (ms, ageMs, sinceMs, waits) => {
    const expiries = [{ what: 'the max_age', ms: ageMs }];
    expect(whyNotYet('c', { cause: 'ack wait', ms }, expiries, sinceMs, false) !== null).toBe(
      waits,
    );
  },
);

it.each([
  [10_000, 7_000, true],
  [10_000, 12_000, false],
  [60_000, 0, false],
])(
  'whether max_deliver keeps a wait of 7 s for keys of %i ms, after %i ms',
  (ms, sinceMs, waits) => {
    const reason = whyNotYet(
      'c',
      { cause: 'ack wait', ms: 7_000 },
      [{ what: 'it', ms }],
      sinceMs,
      true,
    );
    expect(reason !== null).toBe(waits);
  },
);

it.each([
  ['no newer message', 0, {}, true],
  ['a newer message', 1, {}, false],
  ['a newer message, but no room for it', 1, { max_ack_pending: 1 }, true],
  ['a message at an earlier stage', 0, { description: 'second stage' }, false],
  ['a limit that the delay of its nak makes last', 0, { max_deliver: 3 }, false],
])(
  'whether a still consumer with %s redelivers amid a fault',
  async (_, newer, config, isEarly) => {
    const traffic = new Traffic();
    vi.spyOn(traffic.stream('S').consumer('c'), 'waitOf').mockReturnValue({
      cause: 'nak delay',
      ms: 20_000,
    });
    const observer = new ClientObserver(traffic, 'relay');
    if ('description' in config)
      observer.process.inHand.receive(deliveryOf(1), Date.now() + 60_000);
    expect(await naksFor(traffic, { config, num_pending: newer }, observer)).toBe(Number(isEarly));
  },
);

it.each([
  ['+ACK', 0, 0],
  ['+TERM', 0, 0],
  ['+ACK', 3_000, 1],
])('no nak overtakes an answer: %s, %i ms before the report, gets %i', async (answer, ms, naks) => {
  using clock = vi.spyOn(Date, 'now').mockReturnValue(1e12);
  const traffic = trafficAfter(answer);
  clock.mockReturnValue(1e12 + ms);
  expect(await naksFor(traffic, {})).toBe(naks);
});

it('an ack that a fault has taken overtakes nothing', async () => {
  const traffic = trafficAfter();
  traffic.stream('S').consumer('c').addLostAck(1);
  expect(await naksFor(traffic, {})).toBe(1);
});

it.each([
  [29_999, 0],
  [30_000, 1],
])('%i ms after a report of progress and a lost ack, a message gets %i naks', async (ms, naks) => {
  using clock = vi.spyOn(Date, 'now').mockReturnValue(1e12);
  const traffic = trafficAfter('+WPI');
  const record = traffic.stream('S').consumer('c');
  record.addLostAck(1);
  clock.mockReturnValue(1e12 + ms);
  expect([await naksFor(traffic, {}), record.isInHandSince(0)]).toEqual([naks, false]);
});

it.each([
  ['in hand', [], 0],
  ['put off for a second', ['-NAK 1s'], 0],
  ['put off for 20 s', ['-NAK 20s'], 1],
])(
  'while a newer message is %s, after the answers %j, the lost one gets %i naks',
  async (_, answers, naks) => {
    const traffic = new Traffic();
    const { there, back } = new Connection(new ClientObserver(traffic, 'worker'), null, () => 0);
    const subject = '$JS.ACK.S.c.1.2.2.0.0';
    back.write(`MSG jobs 1 ${subject} 0\r\n\r\n`);
    for (const body of answers) there.write(`PUB ${subject} ${body.length}\r\n${body}\r\n`);
    const delivered = { stream_seq: 2, consumer_seq: 2 };
    expect(await naksFor(traffic, { delivered, num_ack_pending: 2 })).toBe(naks);
  },
);

it('what a newer message has begun gets the quiet of the test', async () => {
  const traffic = Object.assign(new Traffic(), { quietMs: 9_000 });
  expect(await naksFor(traffic, {})).toBe(0);
});

it('newer messages that keep the last slot full still go first', async () => {
  using clock = vi.spyOn(Date, 'now').mockReturnValue(1e12);
  const traffic = new Traffic();
  const { back } = new Connection(new ClientObserver(traffic, 'worker'), null, () => 0);
  const stateAt = (round: number): object => {
    const seq = round === 0 ? 2 : 3;
    clock.mockReturnValue(1e12 + (round === 0 ? 0 : 15_000));
    if (round < 2) back.write(`MSG jobs 1 $JS.ACK.S.c.1.${seq}.${seq}.0.0 0\r\n\r\n`);
    const delivered = { stream_seq: seq, consumer_seq: seq };
    return { delivered, num_ack_pending: 3, num_pending: 5, config: { max_ack_pending: 3 } };
  };
  expect(await naksFor(traffic, stateAt, undefined, 3)).toBe(0);
});

it('a mark that is published without asking for a response expires too', async () => {
  const traffic = new Traffic();
  const { there } = new Connection(new ClientObserver(traffic, 'worker'), null, () => 0);
  there.write('PUB seen.a 0\r\n\r\n');
  const admin = {
    streamNames: () => ['SEEN', 'OTHER'],
    streamInfo: (name: string) => ({
      config: { subjects: [`${name.toLowerCase()}.*`], max_age: 10e9 },
    }),
  };
  const { expiries } = await timeLimitsOf('S', traffic, admin as never);
  expect(expiries).toEqual([{ what: 'the max_age of SEEN', ms: 10_000 }]);
});
