import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Ledger, type Published } from '../../../../src/qualify/ledger.js';
import { RedeliveryLimits } from '../../../../src/qualify/workloads/redelivery-limits.js';

// These servers answer at once or never, so no wait needs its time.
beforeEach(() => {
  let nowMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1_000));
});
afterEach(() => vi.restoreAllMocks());

const partsOf = (limits: RedeliveryLimits): string[] =>
  limits.obstacles('it').flatMap(({ parts }) => parts);

const messagesOf = (
  publish: () => Promise<Published>,
  isStored: boolean,
): Parameters<RedeliveryLimits['reach']>[0] => ({
  publish,
  publishOther: () => Promise.resolve(),
  publishOpen: () => Promise.resolve(),
  isStored: () => Promise.resolve(isStored),
});

it.each<[afterMs: number, attempt: number, parts: string[]]>([
  [499, 2, ['ack_wait']],
  [500, 2, []],
  // A new leader may have forgotten the first delivery.
  [499, 1, []],
])('a message comes again after %i ms as attempt %i', (afterMs, attempt, parts) => {
  const [limits, message] = [new RedeliveryLimits(Infinity), new Ledger(0).add('a', 16, 0)];
  limits.noteFresh(message, { seq: 1, attempt: 1 }, 2_000);
  vi.spyOn(Date, 'now').mockReturnValue(afterMs);
  limits.note(message, { seq: 1, attempt }, false);
  expect(partsOf(limits)).toEqual(parts);
});

it.each<
  [
    string,
    delaysMs: number[],
    waitMs: number,
    areFaultsOver: boolean | 'late ones',
    parts: string[],
  ]
>([
  ['all wait for the ack wait', Array<number>(10).fill(2_000), 2_000, true, ['naks']],
  ['one comes at once', [5, ...Array<number>(10).fill(2_000)], 2_000, true, []],
  [
    'one comes at once in a fault',
    [5, ...Array<number>(10).fill(2_000)],
    2_000,
    'late ones',
    ['naks'],
  ],
  ['too few were sent', Array<number>(4).fill(2_000), 2_000, true, []],
  ['faults can have lost them', Array<number>(10).fill(2_000), 2_000, false, []],
  ['the ack wait is too short to tell', Array<number>(10).fill(500), 500, true, []],
])('of the messages with a nak, %s', (_, delaysMs, waitMs, areFaultsOver, parts) => {
  const [limits, ledger] = [new RedeliveryLimits(Infinity), new Ledger(0)];
  for (const delayMs of delaysMs) {
    const message = ledger.add('a', 16, 0);
    const now = vi.spyOn(Date, 'now').mockReturnValue(0);
    limits.noteRefused(
      message,
      waitMs,
      areFaultsOver === 'late ones' ? delayMs > 5 : areFaultsOver,
    );
    now.mockReturnValue(delayMs);
    limits.note(message, { seq: 1, attempt: 2 }, false);
  }
  expect(partsOf(limits)).toEqual(parts);
});

it('a server that never counts beyond one is refuted by the deliveries themselves', async () => {
  const [limits, message] = [new RedeliveryLimits(2), new Ledger(0).add('a', 16, 0)];
  const publish = (): Promise<typeof message> => {
    let isFirst = true;
    while (limits.note(message, { seq: 1, attempt: 1 }, isFirst) === 'a nak') isFirst = false;
    return Promise.resolve({ ...message, seq: 1 });
  };
  await limits.reach(messagesOf(publish, true));
  expect(partsOf(limits)).toEqual(['max_deliver']);
});

it.each<[string, early: number, usual: number, second: 'ignored' | 'refused', parts: string[]]>([
  ['as a rule', 10, 3, 'ignored', ['ack_wait']],
  ['too rarely', 10, 4, 'ignored', []],
  ['too few times', 9, 0, 'ignored', []],
  ['after a nak', 10, 0, 'refused', []],
])('the second ack wait is cut short %s', (_, early, usual, second, parts) => {
  const [limits, ledger] = [new RedeliveryLimits(Infinity), new Ledger(0)];
  for (let seq = 1; seq <= early + usual; seq++) {
    const message = ledger.add('a', 16, 0);
    for (const [at, ms] of [0, 2_000, seq <= early ? 2_499 : 2_500].entries()) {
      vi.spyOn(Date, 'now').mockReturnValue(ms);
      const delivery = { seq, attempt: at + 1 };
      limits.note(message, delivery, at === 0);
      if (at === 1 && second === 'refused') limits.noteRefused(message, 2_000, false);
      else limits.noteIgnored(message, delivery, 2_000);
    }
  }
  expect(partsOf(limits)).toEqual(parts);
});

it.each<[miscounted: number, parts: string[]]>([
  [2, []],
  [3, ['max_deliver']],
])('%i messages in a row come once more than the servers count', async (miscounted, parts) => {
  const [limits, ledger] = [new RedeliveryLimits(2), new Ledger(0)];
  const publish = (): Promise<Published> => {
    const message = ledger.add('a', 16, 0);
    const seq = ledger.messages.length;
    for (const [at, attempt] of (seq <= miscounted ? [1, 1, 2] : [1, 2]).entries())
      limits.note(message, { seq, attempt }, at === 0);
    return Promise.resolve({ ...message, seq });
  };
  await limits.reach(messagesOf(publish, false));
  expect(partsOf(limits)).toEqual(parts);
});

it('each message is given up beside an open one', async () => {
  const [limits, ledger] = [new RedeliveryLimits(1), new Ledger(0)];
  const order: string[] = [];
  const publish = (): Promise<Published> => {
    const message = ledger.add('a', 16, 0);
    order.push(limits.note(message, { seq: message.id + 1, attempt: 1 }, true)!);
    return Promise.resolve({ ...message, seq: message.id + 1 });
  };
  const publishOpen = (): Promise<unknown> => Promise.resolve(order.push('open'));
  await limits.reach({ ...messagesOf(publish, true), publishOpen });
  expect(order).toEqual(['open', 'a nak', 'the ack wait', 'open', 'open', 'a nak']);
});

it('a server that forgets its count at the ack of another message is refuted', async () => {
  const [limits, ledger] = [new RedeliveryLimits(2), new Ledger(0)];
  const deliver = (attempt: number): unknown =>
    limits.note(ledger.messages.at(-1)!, { seq: ledger.messages.length, attempt }, attempt === 1);
  const publish = (): Promise<Published> => {
    const message = ledger.add('a', 16, 0);
    for (const attempt of [1, 2]) deliver(attempt);
    return Promise.resolve({ ...message, seq: ledger.messages.length });
  };
  const publishOther = (): Promise<unknown> => Promise.resolve(deliver(2));
  await limits.reach({ ...messagesOf(publish, true), publishOther });
  expect(partsOf(limits)).toEqual(['max_deliver']);
});

it.each<[afterMs: number, tries: number, parts: string[]]>([
  [5, 1, []],
  [2_000, 5, ['naks']],
])('after an idle nak in a fault, the next ones take %i ms', async (afterMs, tries, parts) => {
  const [limits, ledger] = [new RedeliveryLimits(Infinity), new Ledger(0)];
  const refuse = (ms: number, isCalm: boolean): void => {
    const message = ledger.add('a', 16, 0);
    const now = vi.spyOn(Date, 'now').mockReturnValue(0);
    limits.noteRefused(message, 2_000, isCalm);
    now.mockReturnValue(ms);
    limits.note(message, { seq: 1, attempt: 2 }, false);
  };
  refuse(2_000, false);
  await limits.tryNaks(() => {
    refuse(afterMs, true);
    return Promise.resolve();
  });
  expect([ledger.messages.length - 1, partsOf(limits)]).toEqual([tries, parts]);
});

it('a nak proves nothing if the worker has got its message late', () => {
  const [limits, message] = [new RedeliveryLimits(Infinity), new Ledger(0).add('a', 16, 0)];
  const now = vi.spyOn(Date, 'now').mockReturnValue(1_000);
  limits.noteRefused(message, 2_000, true);
  now.mockReturnValue(2_000);
  limits.note(message, { seq: 1, attempt: 2 }, false);
  expect([limits.doubtsNaks, partsOf(limits)]).toEqual([true, []]);
});

it('a good nak does not excuse the idle ones after an update', () => {
  const [limits, ledger] = [new RedeliveryLimits(Infinity), new Ledger(0)];
  for (const afterMs of [5, ...Array<number>(5).fill(2_000)]) {
    const message = ledger.add('a', 16, 0);
    const now = vi.spyOn(Date, 'now').mockReturnValue(0);
    limits.noteRefused(message, 2_000, true);
    now.mockReturnValue(afterMs);
    limits.note(message, { seq: 1, attempt: 2 }, false);
    limits.forgetGoodNaks();
  }
  expect(partsOf(limits)).toEqual(['naks']);
});

it('a server that counts only naks toward max_deliver is refuted', async () => {
  const [limits, ledger] = [new RedeliveryLimits(3), new Ledger(0)];
  const publish = (): Promise<Published> => {
    const message = ledger.add('a', 16, 0);
    const seq = ledger.messages.length;
    for (let attempt = 1, isFirst = true, isOver = false; !isOver; isFirst = false) {
      const mistake = limits.note(message, { seq, attempt }, isFirst);
      isOver = attempt === 3;
      if (mistake === 'a nak') attempt++;
    }
    return Promise.resolve({ ...message, seq });
  };
  await limits.reach(messagesOf(publish, true));
  expect(partsOf(limits)).toEqual(['max_deliver']);
});

it.each<[count: number, laterBy: number, parts: string[]]>([
  [10, 1, ['ack_wait']],
  [9, 1, []],
  // A new leader uses the numbers again that it has forgotten.
  [10, 0, []],
])('%i first deliveries are repeated at once, %i numbers later', (count, laterBy, parts) => {
  const [limits, ledger] = [new RedeliveryLimits(Infinity), new Ledger(0)];
  vi.spyOn(Date, 'now').mockReturnValue(5);
  for (let seq = 1; seq <= count; seq++) {
    const message = ledger.add('a', 16, 0);
    limits.noteFresh(message, { seq, attempt: 1, deliverySeq: 2 * seq }, 2_000);
    limits.note(message, { seq, attempt: 1, deliverySeq: 2 * seq + laterBy }, false);
  }
  expect(partsOf(limits)).toEqual(parts);
});
