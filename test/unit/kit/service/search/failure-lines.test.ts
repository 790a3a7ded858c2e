import { expect, it } from 'vitest';
import { Traffic } from '../../../../../src/kit/service/proxy/traffic.js';
import { Circumstances } from '../../../../../src/kit/service/search/circumstances.js';
import { failureLines } from '../../../../../src/kit/service/search/failure-lines.js';

const nats = { parts: { traffic: new Traffic() }, armed: null, services: [{}] };
const failure = { error: new Error('no'), timeline: { summary: () => [] }, nats };

it.each([
  ['failed', 3, 3, true, /pin it: here$/],
  ['failed', 3, 0, false, /here\nthat point is a race/],
  ['failed', 3, 1, true, /here\nthat point is a race/],
  ['failed', 3, 0, true, /here\nit failed only beside other trials.*nats\.index/],
  ['undecided', 0, 0, false, /here\nit was not repeated, and may be a race/],
])(
  'a trial that %s, and %i repeats of which %i failed; beside others: %s',
  (outcome, repeats, failedAgain, wasBesideOthers, end) => {
    const run = { trial: { outcome, reached: true }, failure } as never;
    const found = { point: { fault: 'sigterm' }, pin: 'here', repeats, failedAgain } as const;
    expect(failureLines(run, found, wasBesideOthers).join('\n')).toMatch(end);
  },
);

it('blames the set-up, and pins nothing, if no service had started', () => {
  const run = { trial: {}, failure: { ...failure, nats: { ...nats, services: [] } } } as never;
  const found = { point: { fault: 'sigterm' }, pin: 'here', repeats: 0, failedAgain: 0 } as const;
  expect(failureLines(run, found, false).slice(1)).toEqual([
    '  | no',
    'no service had started, so the cause is in the set-up of the test',
  ]);
});

it('names the request that was confirmed last, if the service had nothing in hand', () => {
  const circumstances = new Circumstances();
  for (const label of ['request 1', 'request 2'])
    circumstances.add({
      service: 'api',
      kind: 'reply',
      label,
      subject: '',
      atMs: 0,
      isLost: false,
    });
  const run = {
    trial: {},
    failure: { ...failure, nats: { ...nats, armed: { isReached: true, circumstances } } },
  };
  expect(
    failureLines(run as never, { point: null, pin: null, repeats: 0, failedAgain: 0 }, false),
  ).toContain('before the fault, api last replied to request 2');
});

it('names what the process received in its shutdown, but not what the next one did', () => {
  const circumstances = new Circumstances();
  const process = { isEnded: false, inHand: { steps: [] } };
  const receive = (service: string, seq: number): void => {
    const step = { service, kind: 'delivery', label: '', subject: '', stream: 'S', seq } as const;
    circumstances.add({ ...step, atMs: 0, isLost: false });
  };
  receive('api', 1);
  circumstances.begin(
    { name: 'api', proxies: { observer: { process, connections: [] } } } as never,
    null,
    true,
  );
  receive('api', 2);
  receive('other', 3);
  process.isEnded = true;
  receive('api', 4);
  const run = {
    trial: {},
    failure: { ...failure, nats: { ...nats, armed: { isReached: true, circumstances } } },
  };
  expect(
    failureLines(run as never, { point: null, pin: null, repeats: 0, failedAgain: 0 }, false),
  ).toContain('in its shutdown it received seq 2 of S');
});

it('names what it had in hand, and acknowledged without another delivery', () => {
  const circumstances = new Circumstances();
  const stepOf = (kind: 'delivery' | 'ack', seq: number) =>
    ({ service: 'api', kind, label: `seq ${seq}`, subject: '', stream: 'S', seq }) as const;
  const process = { inHand: { steps: [stepOf('delivery', 1), stepOf('delivery', 2)] } };
  circumstances.begin(
    { name: 'api', proxies: { observer: { process, connections: [] } } } as never,
    null,
    false,
  );
  for (const step of [stepOf('ack', 1), stepOf('delivery', 2), stepOf('ack', 2), stepOf('ack', 3)])
    circumstances.add({ ...step, atMs: 0, isLost: false });
  const run = {
    trial: {},
    failure: { ...failure, nats: { ...nats, armed: { isReached: true, circumstances } } },
  };
  expect(
    failureLines(run as never, { point: null, pin: null, repeats: 0, failedAgain: 0 }, false),
  ).toContain('then it acknowledged seq 1 of S without another delivery');
});

it.each([
  [null, true],
  [300, false],
])('with a settled() of %s ms, a failed check gets a hint: %s', (quietMs, hasHint) => {
  const parts = { traffic: Object.assign(new Traffic(), { quietMs }) };
  const run = { trial: {}, failure: { ...failure, nats: { ...nats, parts } } } as never;
  const lines = failureLines(run, { point: null, pin: null, repeats: 0, failedAgain: 0 }, false);
  expect(lines.join().includes('nats.settled()')).toBe(hasHint);
});

it.each([
  [[], true],
  [[{ service: 'relay', kind: 'publish', atMs: 2, isLost: false }], false],
])('after a refusal and the steps %j, it suggests a longer quiet: %s', (steps, hasHint) => {
  const circumstances = Object.assign(new Circumstances(), { beganMs: 1 });
  const parts = { traffic: { redactor: new Traffic().redactor, steps } };
  const own = { ...nats, parts, armed: { isReached: true, circumstances } };
  const run = { trial: {}, failure: { ...failure, nats: own } } as never;
  const point = { fault: 'refusePublish', service: 'relay' } as const;
  const lines = failureLines(run, { point, pin: null, repeats: 0, failedAgain: 0 }, false);
  expect(lines.join().includes('a longer quiet')).toBe(hasHint);
});

it.each([
  [2, ['after the fault it received from S, in this order: seq 2, 3, 1 again']],
  [undefined, []],
])('amid %s newer messages, it lists the later deliveries as %j', (amidNewer, expected) => {
  const delivery = { service: 'api', kind: 'delivery', stream: 'S', consumer: 'own', attempt: 1 };
  const steps = [
    { ...delivery, seq: 1, atMs: 0 },
    { ...delivery, seq: 2, atMs: 2 },
    { ...delivery, seq: 9, atMs: 3, consumer: 'other' },
    { ...delivery, seq: 3, atMs: 4 },
    { ...delivery, seq: 1, atMs: 5, attempt: 2 },
  ];
  const circumstances = Object.assign(new Circumstances(), { beganMs: 1 });
  const parts = { traffic: { redactor: new Traffic().redactor, steps } };
  const own = { ...nats, parts, armed: { isReached: true, circumstances, step: steps[0] } };
  const run = { trial: {}, failure: { ...failure, nats: own } } as never;
  const point = { fault: 'killBeforeAck', ...(amidNewer && { amidNewer }) } as const;
  const lines = failureLines(run, { point, pin: null, repeats: 0, failedAgain: 0 }, false);
  expect(lines.filter((line) => line.includes('in this order'))).toEqual(expected);
});

it('keeps two consumers of a stream apart', () => {
  const stepsOf = (consumer: string): object[] => [{ stream: 'S', consumer, seq: 2 }];
  const known = { acknowledged: stepsOf('books'), inHand: stepsOf('mail') };
  const armed = { isReached: true, circumstances: Object.assign(new Circumstances(), known) };
  const run = { trial: {}, failure: { ...failure, nats: { ...nats, armed } } } as never;
  expect(
    failureLines(run, { point: null, pin: null, repeats: 0, failedAgain: 0 }, false),
  ).toContain(
    'at the fault it had acknowledged seq 2 of S (books), and had not finished seq 2 of S (mail)',
  );
});
