import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Json } from '../../../src/base/json.js';
import { untilFollowing } from '../../../src/qualify/mixed-followers.js';
import type { TestedStream } from '../../../src/qualify/stream.js';
import type { Obstacle } from '../../../src/qualify/symptoms.js';
import { MIXED_WORK } from '../../../src/qualify/untested.js';

/** Returns a replica's position at a given time, or null if its server does not answer. */
type Course = (seconds: number) => number | null;

interface Options {
  readonly consumer?: string | null;
  readonly struckAfterMs?: number;
  readonly hasFollowerStates?: boolean;
  readonly mayDrop?: boolean;
  /** Both are those of the last follower. */
  readonly lag?: Course;
  readonly pending?: Course;
}

const MISSED = 'n3 missed acknowledgements';
const steady: Course = (seconds) => 1_000 + 100 * seconds;
const still: Course = () => 900;

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }));
afterEach(() => void vi.useRealTimers());

async function outcomeOf(
  courses: readonly Course[],
  { consumer = null, struckAfterMs = Infinity, hasFollowerStates = true, ...last }: Options = {},
): Promise<string[]> {
  const fromMs = Date.now();
  const stream = { name: 'S', origin: null, untested: [], mixedStalls: [] as Obstacle[] };
  const seconds = (): number => (Date.now() - fromMs) / 1_000;
  const names = courses.map((_, at) => `n${at + 1}`);
  const infosOf = (): Promise<Map<string, Json>> => {
    vi.setSystemTime(Date.now() + 2_000);
    const positions = courses.map((course) => course(seconds()));
    if (positions.includes(null)) return Promise.reject(new Error('no answer'));
    const infoOf = (seq: number | null, at: number): Json => {
      const pending = at === names.length - 1 ? last.pending?.(seconds()) : 0;
      const ofConsumer = { delivered: { consumer_seq: seq }, num_ack_pending: pending };
      return consumer === null ? { state: { last_seq: seq } } : ofConsumer;
    };
    return Promise.resolve(new Map(positions.map((seq, at) => [names[at]!, infoOf(seq, at)])));
  };
  const group = {
    stream: stream as unknown as TestedStream,
    consumer,
    placement: () => {
      const followers = names.slice(1).map((server) => {
        const lag = server === names.at(-1) ? (last.lag?.(seconds()) ?? 0) : 0;
        return { server, lag, isCurrent: lag === 0, isOffline: false };
      });
      return Promise.resolve({ leader: names[0]!, followers });
    },
    stepDown: () => Promise.resolve(),
    mayDrop: () => last.mayDrop === true,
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
    [null, 'its follower'],
    ['books', 'the follower of its consumer books'],
  ])('is behind if it stands still (consumer: %s)', async (consumer, what) => {
    expect(await outcomeOf([steady, steady, still], { consumer })).toEqual([
      `for 42 s between two upgrades ${what} on n3 stood still, while the leader went on`,
    ]);
  });

  it.each<[Options, string[]]>([
    [{ lag: steady }, ['n3 was not heard']],
    [{ lag: (seconds) => (seconds < 20 ? 9 : 8) }, []],
    [{ consumer: 'books', pending: steady, mayDrop: true }, [MISSED]],
    [{ consumer: 'books', pending: (seconds) => 500 + 10 * seconds, mayDrop: true }, []],
    [{ consumer: 'books', pending: (seconds) => 500 + 10 * seconds }, [MISSED]],
    [{ consumer: 'books', pending: (seconds) => (seconds < 9 ? 3 : 0) }, []],
    [{ consumer: 'books', pending: () => 1 }, [MIXED_WORK]],
  ])('that keeps up, with %j, gives %j', async (options, texts) => {
    expect(await outcomeOf([steady, steady, steady], options)).toEqual(
      texts.map((text): unknown => expect.stringContaining(text)),
    );
  });

  it.each<[string, Course, Course]>([
    ['it is slow', steady, (seconds) => seconds],
    ['its leader rests', (seconds) => steady(Math.min(seconds, 38)), still],
    ['its server stops answering', steady, (seconds) => (seconds < 10 ? 900 : null)],
  ])('is named if %s', async (_, leader, follower) => {
    expect(await outcomeOf([leader, leader, follower])).toEqual([MIXED_WORK]);
  });

  it.each([true, false])('is behind if it misses one ack a second (drops: %s)', async (mayDrop) => {
    const slow: Course = (seconds) => 10 + seconds;
    const outcome = await outcomeOf([slow, slow, slow], {
      consumer: 'books',
      pending: slow,
      mayDrop,
    });
    expect(outcome).toEqual([expect.stringContaining(MISSED)]);
  });

  it('is not blamed for another fault', async () => {
    expect(await outcomeOf([steady, still], { struckAfterMs: 39_000 })).toEqual([MIXED_WORK]);
  });

  it('of a consumer is not asked on versions that report nothing', async () => {
    const options = { consumer: 'books', hasFollowerStates: false };
    expect(await outcomeOf([steady, still], options)).toEqual([]);
  });
});
