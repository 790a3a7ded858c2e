import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { untilFollowing } from '../../../src/qualify/mixed-followers.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import type { Obstacle } from '../../../src/qualify/symptoms.js';
import { MIXED_WORK } from '../../../src/qualify/untested.js';

/** Where a replica is after some seconds. Null: its server gives no answer. */
type Course = (seconds: number) => number | null;

const steady: Course = (seconds) => 1_000 + 100 * seconds;
const still: Course = () => 900;

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }));
afterEach(() => void vi.useRealTimers());

async function outcomeOf(
  courses: readonly Course[],
  { consumer = null as string | null, struckAfterMs = Infinity, hasFollowerStates = true } = {},
): Promise<string[]> {
  const fromMs = Date.now();
  const stream = { name: 'S', origin: null, untested: [], mixedStalls: [] as Obstacle[] };
  const names = courses.map((_, at) => `n${at + 1}`);
  const infosOf = (): Promise<Map<string, Json>> => {
    vi.setSystemTime(Date.now() + 2_000);
    const positions = courses.map((course) => course((Date.now() - fromMs) / 1_000));
    if (positions.includes(null)) return Promise.reject(new Error('no answer'));
    const infoOf = (seq: number | null): Json =>
      consumer === null ? { state: { last_seq: seq } } : { delivered: { consumer_seq: seq } };
    return Promise.resolve(new Map(positions.map((seq, at) => [names[at]!, infoOf(seq)])));
  };
  const group = {
    stream: stream as unknown as TestedStream,
    consumer,
    servers: () => Promise.resolve(names),
    stepDown: () => Promise.resolve(),
  };
  const setting = {
    inventory: { infosOf, hasFollowerStates },
    everyMs: 0,
    limits: { copies: 60_000, others: 40_000 },
    disturbances: { isStruck: (_: number, untilMs: number) => untilMs > fromMs + struckAfterMs },
  };
  await untilFollowing([group], setting, new AbortController().signal);
  return [...stream.untested, ...stream.mixedStalls.map(({ text }) => text)];
}

describe('a follower between two upgrades', () => {
  it.each<[string, Course]>([
    ['keeps up', steady],
    ['stays two seconds behind', (seconds) => steady(seconds - 2)],
    ['catches up after 30 s', (seconds) => (seconds < 30 ? 0 : steady(seconds))],
  ])('passes if it %s', async (_, course) => {
    expect(await outcomeOf([steady, steady, course])).toEqual([]);
  });

  it.each([
    [null, 'it'],
    ['books', 'its consumer books'],
  ])('is behind if it stands still (consumer: %s)', async (consumer, what) => {
    expect(await outcomeOf([steady, steady, still], { consumer })).toEqual([
      `for 42 s between two upgrades ${what} stood still on n3, while its leader went on`,
    ]);
  });

  it.each<[string, Course, Course]>([
    ['it is slow', steady, (seconds) => seconds],
    ['its leader rests', (seconds) => steady(Math.min(seconds, 38)), still],
    ['its server stops answering', steady, (seconds) => (seconds < 10 ? 900 : null)],
  ])('is named if %s', async (_, leader, follower) => {
    expect(await outcomeOf([leader, leader, follower])).toEqual([MIXED_WORK]);
  });

  it('is not blamed for another fault', async () => {
    expect(await outcomeOf([steady, still], { struckAfterMs: 39_000 })).toEqual([MIXED_WORK]);
  });

  it('of a consumer is not asked on versions that report nothing', async () => {
    const options = { consumer: 'books', hasFollowerStates: false };
    expect(await outcomeOf([steady, still], options)).toEqual([]);
  });
});
