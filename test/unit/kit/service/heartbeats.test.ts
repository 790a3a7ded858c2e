import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Heartbeats } from '../../../../src/kit/service/heartbeats.js';
import { Traffic, type StepKind } from '../../../../src/kit/service/proxy/traffic.js';

beforeEach(() => {
  vi.useFakeTimers({ now: 0, toFake: ['Date'] });
});
afterEach(() => {
  vi.useRealTimers();
});

interface Run {
  readonly subject: string;
  readonly body?: (nth: number) => string;
  readonly inputs?: number;
  /** How many publishes come before the inputs. */
  readonly early?: number;
  readonly named?: string[];
  readonly gapMs?: (nth: number) => number;
}

/** A service publishes 240 times. Returns the seconds until its last publish that counts as work. */
function play(run: Run): { seconds: number; beats: Heartbeats; traffic: Traffic } {
  const { subject, body = () => '', inputs = 10, early = 0, named = [], gapMs = () => 250 } = run;
  const traffic = new Traffic();
  const beats = new Heartbeats(traffic, named);
  const add = (kind: StepKind, on: string, label: string): void => {
    traffic.steps.push({
      service: 'worker',
      kind,
      subject: on,
      label,
      atMs: Date.now(),
      isLost: false,
    });
    traffic.noteActivity(label);
  };
  for (let nth = 0; nth < 240; nth++) {
    for (let at = 0; nth === early && at < inputs; at++) add('delivery', 'jobs', `seq ${at}`);
    vi.setSystemTime(Date.now() + gapMs(nth));
    for (const kind of ['publish', 'publishAck'] as const) add(kind, subject, body(nth));
    beats.lastWork();
  }
  return { seconds: Math.round(beats.lastWork().atMs / 1_000), beats, traffic };
}

const COUNTER = String;

it.each<[string, Run, number]>([
  ['a status', { subject: 'status.up', inputs: 1_000 }, 6],
  ['the same body on any subject', { subject: 'hello' }, 7],
  ['a time in a key', { subject: '$KV.workers.w1', body: COUNTER }, 12],
  ['a status from before the first input', { subject: 'status.up', early: 2 }, 1],
  ['a subject that the test names', { subject: 'a.b', body: COUNTER, named: ['a.*'] }, 0],
])('heartbeats: %s is no work', (_, run, seconds) => {
  expect(play(run).seconds).toBe(seconds);
});

it.each<[string, Run]>([
  ['an outbox', { subject: 'orders.out', body: COUNTER }],
  ['an outbox of equal messages', { subject: 'orders.out', inputs: 240 }],
  ['a status for each input', { subject: 'orders.status', body: COUNTER, inputs: 240 }],
  ['a producer of equal messages', { subject: 'orders', inputs: 0 }],
  ['a producer that writes a key', { subject: '$KV.prices.tea', body: COUNTER, inputs: 0 }],
  ['a producer that also gets input', { subject: 'orders', body: COUNTER, early: 5 }],
  ['a series of bursts', { subject: 'status', gapMs: (nth) => (nth % 5 === 4 ? 1_250 : 0) }],
])('heartbeats: %s is work', (_, run) => {
  expect(play(run).seconds).toBe(60);
});

it('heartbeats: a status that changes is work, and so is a request to the servers', () => {
  const body = (nth: number): string => (nth < 239 ? 'idle' : 'busy');
  expect(play({ subject: 'status', body }).seconds).toBe(60);
  const { beats, traffic } = play({ subject: 'status' });
  traffic.noteActivity('worker read a key');
  expect(beats.lastWork().text).toBe('worker read a key');
});

it('heartbeats: a series that cannot be told from work is named, with the option', () => {
  expect(play({ subject: 'tick', body: COUNTER }).beats.describe()).toEqual({
    seen: 'worker keeps publishing on tick, about every 250 ms',
    advice: "If that is not work, pass { heartbeats: ['tick'] }",
  });
});

it('heartbeats: a handler that fails each time is named, and no shorter `quiet` is advised', () => {
  const traffic = new Traffic();
  const handling = { receivedMs: 0, workMs: 0 };
  const step = { service: 'worker', subject: 'jobs', label: 'seq 3', atMs: 0, isLost: false };
  traffic.steps.push({ ...step, kind: 'nak', attempt: 40, handling });
  expect(new Heartbeats(traffic, []).describe()).toEqual({
    seen: 'worker refused delivery 40 of seq 3 with a nak',
    advice: "The service's log may say why its handler keeps failing",
  });
  vi.setSystemTime(10_000);
  expect(new Heartbeats(traffic, []).describe().advice).toContain('quiet');
});
