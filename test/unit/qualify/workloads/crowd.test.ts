import { expect, it, onTestFinished, vi } from 'vitest';
import { Ledger, type Published } from '../../../../src/qualify/ledger.js';
import { Crowd, type Delayed } from '../../../../src/qualify/workloads/crowd.js';

interface Model {
  readonly size?: number;
  readonly maxDeliver?: number;
  /** How many it has open at most, before and after an ack. */
  readonly fills?: readonly [number, number];
  /** Whether the ack wait brings a message back, by its place and by what has brought it last time. */
  readonly expires?: (place: number, last: string) => boolean;
  readonly acksAll?: boolean;
  /** It first delivers this many earlier messages, one in each ack wait. */
  readonly backlog?: number;
  readonly isStored?: boolean;
  /** It has numbered and lost all the deliveries that were left. */
  readonly isUsedUp?: boolean;
  /** It is so busy with redeliveries that it never rests. */
  readonly isBusy?: boolean;
  /** The worker stands still once. */
  readonly pausesOnce?: boolean;
}

const ROOM = 10;

async function judge(model: Model): Promise<string> {
  const { size = 15, maxDeliver = Infinity, fills = [ROOM, ROOM], expires = () => true } = model;
  const ledger = new Ledger(0);
  const sent = Array.from({ length: size }, () => ledger.add('a', 16, 0));
  const delayed = new Map<Published, Delayed>();
  const open = new Map<Published, string>();
  let backlog = model.backlog ?? 0;
  const fill = (most: number): void => {
    for (const each of sent) if (open.size < most && !delayed.has(each)) deliver(each, 'new');
  };
  const deliver = (message: Published, cause: string): void => {
    const attempt = (delayed.get(message)?.attempt ?? 0) + 1;
    if (attempt > maxDeliver) return;
    open.set(message, cause);
    const ack = (): void => {
      if (model.acksAll === true) open.clear();
      open.delete(message);
      fill(fills[1]);
    };
    const atMs = model.isBusy === true && !(model.pausesOnce && attempt === 1) ? Infinity : 0;
    delayed.set(message, { attempt, atMs, firstMs: 0, ack, nak: () => deliver(message, 'nak') });
  };
  // Each look at the stream takes an ack wait, and a quarter of a stall.
  const isStored = (): Promise<boolean> => {
    vi.advanceTimersByTime(10_000);
    if (backlog > 0 && --backlog === 0) fill(fills[0]);
    for (const [message, last] of open)
      if (expires(sent.indexOf(message), last)) deliver(message, 'wait');
    return Promise.resolve(model.isStored ?? true);
  };
  if (backlog === 0) fill(fills[0]);
  const delivered = (): number => delayed.size - backlog;
  const mayBeUsedUp = (): Promise<boolean> => Promise.resolve(model.isUsedUp ?? false);
  const rules = { room: ROOM, maxDeliver, waitMs: 2_000, isStored, delivered, mayBeUsedUp };
  const crowd = new Crowd(sent, delayed, rules);
  const lack = await crowd.firstLack(new AbortController().signal);
  if (lack !== null) return `${lack.what} ${lack.messages}`;
  return crowd.hasReturned ? 'returned' : 'not tested';
}

it.each<[string, Model, string]>([
  ['is correct', {}, 'returned'],
  ['has a single message', { size: 1 }, 'returned'],
  ['is still at earlier messages', { backlog: 8 }, 'returned'],
  ['has a low max_deliver', { maxDeliver: 2 }, 'returned'],
  ['repeats only the oldest', { expires: (place) => place === 0 }, 'redeliveries 9'],
  ['repeats only once', { expires: (_, last) => last !== 'wait' }, 'redeliveries 9'],
  ['forgets after a nak', { expires: (_, last) => last !== 'nak' }, 'redeliveries 10'],
  ['forgets a single one so', { size: 1, expires: (_, last) => last !== 'nak' }, 'redeliveries 1'],
  [
    'repeats nothing under max_deliver',
    { maxDeliver: 50, expires: () => false },
    'redeliveries 10',
  ],
  ['takes one ack for all', { size: 8, acksAll: true }, 'redeliveries 7'],
  ['does so with a low max_deliver', { size: 8, acksAll: true, maxDeliver: 2 }, 'redeliveries 7'],
  ['has lost some of its room', { fills: [8, 8] }, 'room 7'],
  ['gets no room from an ack out of turn', { fills: [ROOM, 0] }, 'room 5'],
  ['has lost its messages to a limit', { isStored: false, expires: () => false }, 'not tested'],
  ['has used them up in slow commits', { isUsedUp: true, expires: () => false }, 'not tested'],
  ['never gets to new messages', { fills: [8, 8], isBusy: true }, 'returned'],
  [
    'never gets to them, and pauses once',
    { fills: [8, 8], isBusy: true, pausesOnce: true },
    'returned',
  ],
])('a consumer that %s', async (_, model, result) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  expect(await judge(model)).toBe(result);
});
