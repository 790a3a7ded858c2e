/** Which deliveries speak against a consumer. */
import { expect, it } from 'vitest';
import { Disturbances } from '../../../../src/qualify/disturbances.js';
import { Deliveries } from '../../../../src/qualify/workloads/deliveries.js';

const MESSAGE = { id: 0, subject: 's', size: 16, sentMs: 1, seq: 1 };

const EMPTY = { held: new Map(), isAcknowledged: () => false };

const { passedUntilMs, isHeld } = new Disturbances();
const TIMES = { overMs: 100, passedUntilMs, isHeld, mayCopyAgain: () => false };

/** Its message was delivered, and the acknowledgement was confirmed at 20 ms. */
function confirmed(hasFlowControl = false): Deliveries {
  const deliveries = new Deliveries(true, hasFlowControl);
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: 0 }, 10);
  deliveries.ack(MESSAGE, 10)(20);
  return deliveries;
}

function symptomsOf(deliveries: Deliveries, mayForget = false, isUpset = true): string[] {
  return deliveries
    .audit('it', { mayForget: () => mayForget, isUpset: () => isUpset, ...TIMES }, EMPTY)
    .map(({ symptom }) => symptom);
}

it.each([
  ['a pull from before the confirmation', 19, 1, false, []],
  ['a later pull', 21, 1, false, ['redelivered']],
  ['a later pull, after its only server has ended', 21, 1, true, []],
  ['another sequence', 21, 2, false, ['duplicated']],
])('a second delivery, to %s', (_, pulledMs, seq, mayForget, symptoms) => {
  const deliveries = confirmed();
  deliveries.add(MESSAGE, { seq, deliverySeq: 2, pulledMs }, 99);
  expect(symptomsOf(deliveries, mayForget)).toEqual(symptoms);
});

it('each repeat of a confirmed message counts', () => {
  const deliveries = confirmed();
  for (const deliverySeq of [2, 3, 4])
    deliveries.add(MESSAGE, { seq: 1, deliverySeq, pulledMs: 21 }, 99);
  const excuses = { mayForget: () => false, isUpset: () => false, ...TIMES };
  expect(deliveries.audit('it', excuses, EMPTY)).toMatchObject([
    { amount: 1, amounts: { repeats: 3 } },
  ]);
});

it.each([
  [50, []],
  [5, ['duplicated']],
])(
  'a stream with sources restarts at %i ms, and fetches a message again',
  (restartMs, symptoms) => {
    const deliveries = new Deliveries(false);
    deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: 0 }, 10);
    deliveries.add(MESSAGE, { seq: 9, deliverySeq: 2, pulledMs: 90 }, 99);
    const mayCopyAgain = (fromMs: number, untilMs: number): boolean =>
      fromMs <= restartMs && restartMs <= untilMs;
    const excuses = { mayForget: () => false, isUpset: () => true, ...TIMES, mayCopyAgain };
    expect(deliveries.audit('it', excuses, EMPTY).map(({ symptom }) => symptom)).toEqual(symptoms);
    expect(deliveries.repeated).toBe(1);
  },
);

it.each([
  ['follows a message from before the confirmation', 19, 4, []],
  ['follows a later message', 21, 4, ['redelivered']],
  ['was overtaken by a later message', 21, 2, []],
])('a second push that %s', (_, sentMs, deliverySeq, symptoms) => {
  const deliveries = confirmed();
  deliveries.add({ ...MESSAGE, sentMs, seq: 2 }, { seq: 2, deliverySeq: 3, pulledMs: null }, 50);
  deliveries.add(MESSAGE, { seq: 1, deliverySeq, pulledMs: null }, 99);
  expect(symptomsOf(deliveries)).toEqual(symptoms);
  // Without a fault no push overtakes another.
  expect(symptomsOf(deliveries, false, false)).toEqual(sentMs > 20 ? ['redelivered'] : []);
});

it.each([
  ['in a partition', 99, 15, []],
  ['near a step-down', 99, Infinity, ['redelivered']],
  ['in a partition that began long after the confirmation', 9_000, 8_000, ['redelivered']],
])('with flow control a push comes again under a new number, %s', (_, atMs, cutMs, symptoms) => {
  const deliveries = confirmed(true);
  deliveries.add(
    { ...MESSAGE, sentMs: 21, seq: 2 },
    { seq: 2, deliverySeq: 2, pulledMs: null },
    50,
  );
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 3, pulledMs: null }, atMs);
  const faults = new Disturbances();
  faults.hold('partition', cutMs);
  const excuses = {
    overMs: 0,
    isHeld: faults.isHeld,
    passedUntilMs: faults.passedUntilMs,
    mayForget: () => false,
    mayCopyAgain: () => false,
    isUpset: () => true,
  };
  expect(deliveries.audit('it', excuses, EMPTY).map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  ['at once', 99, false, []],
  ['much later', 9_000, false, ['redelivered']],
  ['much later, near a fault', 9_000, true, []],
])('the newest push comes again %s', (_, atMs, isUpset, symptoms) => {
  const deliveries = confirmed();
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 2, pulledMs: null }, atMs);
  expect(symptomsOf(deliveries, false, isUpset)).toEqual(symptoms);
});

it.each([
  ['at once', 99, 15, false, []],
  ['after a message that was sent later', 99, 30, false, ['redelivered']],
  ['much later', 9_000, 15, false, ['redelivered']],
  ['much later, near a fault', 9_000, 30, true, []],
])('a message comes again to a pull that has waited, %s', (_, atMs, sentMs, isUpset, symptoms) => {
  const deliveries = confirmed();
  deliveries.add({ ...MESSAGE, sentMs, seq: 2 }, { seq: 2, deliverySeq: 2, pulledMs: 0 }, 50);
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 3, pulledMs: 0 }, atMs);
  expect(symptomsOf(deliveries, false, isUpset)).toEqual(symptoms);
});

it('a push that comes again under an old number is late only as long as a fault can hold it', () => {
  const deliveries = confirmed();
  deliveries.add(
    { ...MESSAGE, sentMs: 21, seq: 2 },
    { seq: 2, deliverySeq: 2, pulledMs: null },
    50,
  );
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: null }, 3_000);
  expect(symptomsOf(deliveries)).toEqual(['redelivered']);
  const frozen = new Disturbances();
  frozen.hold('freeze', 15);
  const excuses = { ...TIMES, mayForget: () => false, isUpset: () => true };
  expect(
    deliveries.audit('it', { ...excuses, passedUntilMs: frozen.passedUntilMs }, EMPTY),
  ).toEqual([]);
});

it.each([
  ['at once', 11, false, ['duplicated']],
  ['near a fault', 11, true, []],
  ['after the time of an election', 5_000, false, ['redelivered']],
])('a delivery comes again under its number, %s', (_, atMs, isUpset, symptoms) => {
  const deliveries = confirmed();
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: 0 }, atMs);
  expect(symptomsOf(deliveries, false, isUpset)).toEqual(symptoms);
});

it('a delivery comes twice under its number, soon after the faults', () => {
  const deliveries = new Deliveries(true);
  for (const atMs of [2_000, 2_001])
    deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: 0 }, atMs);
  expect(symptomsOf(deliveries)).toEqual(['duplicated']);
});

it('a restart excuses only the acknowledgements from before it', () => {
  const disturbances = new Disturbances();
  disturbances.exit('n1', 30);
  disturbances.restart('n1', 40);
  const mayForget = (fromMs: number, untilMs: number): boolean =>
    disturbances.exitsBetween(fromMs, untilMs).length > 0;
  const excuses = { isUpset: () => true, mayForget, ...TIMES };
  const deliveries = confirmed();
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: 45 }, 50);
  deliveries.ack(MESSAGE, 50)(60);
  expect(deliveries.audit('it', excuses, EMPTY)).toEqual([]);
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 2, pulledMs: 70 }, 80);
  expect(deliveries.audit('it', excuses, EMPTY)).toMatchObject([{ symptom: 'redelivered' }]);
});

const UNANSWERED = { ...MESSAGE, id: 1, seq: null };

it.each([
  ['holds it', [UNANSWERED], false, false, []],
  ['holds another', [MESSAGE], true, false, ['changed']],
  ['has removed another', [], true, false, ['changed']],
  ['holds another after a crash of its only server', [MESSAGE], true, true, ['changed']],
  ['has removed a message', [], false, false, []],
])('an unanswered message comes, where the stream %s', (_, stored, isTaken, forgets, symptoms) => {
  const deliveries = new Deliveries(true);
  deliveries.add(UNANSWERED, { seq: 1, deliverySeq: 1, pulledMs: 0 }, 10);
  const held = new Map(stored.map((message) => [1, message]));
  const excuses = { mayForget: () => forgets, isUpset: () => true, ...TIMES };
  const found = deliveries.audit('it', excuses, { held, isAcknowledged: () => isTaken });
  expect(found.map(({ symptom }) => symptom)).toEqual(symptoms);
});

it.each([
  ['all', () => true, { hasAny: true, lapses: 0 }],
  ['none', () => false, { hasAny: false, lapses: 0 }],
  ['all but a row of them', (nth: number) => nth < 5 || nth > 25, { hasAny: true, lapses: 1 }],
  ['only the first ten', (nth: number) => nth < 10, { hasAny: false, lapses: 1 }],
  ['every second one', (nth: number) => nth % 2 === 0, { hasAny: true, lapses: 15 }],
])('of 30 acknowledgements, %s are confirmed', (_, isConfirmed, expected) => {
  const deliveries = confirmed();
  for (let nth = 0; nth < 30; nth++) {
    const message = { ...MESSAGE };
    deliveries.add(message, { seq: nth + 2, deliverySeq: nth + 2, pulledMs: 0 }, 100);
    const confirm = deliveries.ack(message, 100);
    if (isConfirmed(nth)) confirm(101);
  }
  expect(deliveries.confirmationsSince(100)).toEqual(expected);
});

it.each([
  [5, 0],
  [2_000, 1],
])('of two acknowledgements of a message, %i ms apart, the second is confirmed', (ms, lapses) => {
  const deliveries = confirmed();
  deliveries.ack(MESSAGE, 1_000);
  deliveries.ack(MESSAGE, 1_000 + ms)(9_000);
  expect(deliveries.confirmationsSince(0)).toEqual({ hasAny: true, lapses });
});

it('a consumer that confirms only redeliveries has confirmed nothing', () => {
  const deliveries = new Deliveries(true);
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 1, pulledMs: 0 }, 10);
  deliveries.ack(MESSAGE, 10);
  deliveries.add(MESSAGE, { seq: 1, deliverySeq: 2, pulledMs: 0 }, 2_010);
  deliveries.ack(MESSAGE, 2_010)(2_011);
  expect(deliveries.confirmationsSince(0).hasAny).toBe(false);
});

it.each([
  [false, true],
  [true, false],
])(
  'if messages can be dropped (%s), a follower lacks an ack after a lost delivery: %s',
  (mayDrop, lacks) => {
    const state = { lastSeq: 1, lastDeliverySeq: 2, unacknowledged: 1 };
    expect(confirmed().unknownTo(state, mayDrop)).toBe(Number(lacks));
  },
);

it('the delivery of a marker is no lost one', () => {
  const state = { lastSeq: 2, lastDeliverySeq: 2, unacknowledged: 1 };
  expect(Object.assign(confirmed(), { markers: 1 }).unknownTo(state, true)).toBe(1);
});

it('deliveries that only a follower counts excuse nothing', () => {
  const leader = { lastSeq: 1, lastDeliverySeq: 1, unacknowledged: 0 };
  const follower = { lastSeq: 1, lastDeliverySeq: 2, unacknowledged: 1 };
  expect(confirmed().unknownTo(follower, true, leader)).toBe(1);
});
