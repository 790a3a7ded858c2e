/** A fault excuses only what it can have caused. */
import { expect, it } from 'vitest';
import { Disturbances } from '../../../src/qualify/disturbances.js';

const SECOND = 1_000;

it.each([
  ['before the first copy of an id, long ago', 1, false],
  ['between its two copies', 35, true],
  ['that is recorded just after the second copy', 41, true],
  ['well after the second copy', 50, false],
])('a fault %s (at %i s) lets a server forget the id: %s', (_, second, mayForget) => {
  const disturbances = new Disturbances();
  disturbances.upset('kill', second * SECOND, false);
  expect(disturbances.mayHaveRecovered(30 * SECOND, 40 * SECOND)).toBe(mayForget);
});

it.each([
  ['while the stream has one replica', 4, 1],
  ['while its new replicas catch up', 10, 1],
  ['long after it has scaled up', 36, 0],
])('a server that ends %s (at %i s) takes the only copy: %i', (_, second, count) => {
  const disturbances = new Disturbances();
  disturbances.exit('n2', second * SECOND);
  const alone = [{ fromMs: 2 * SECOND, untilMs: 5 * SECOND }];
  expect(disturbances.exitsWhileAlone(3 * SECOND, 42 * SECOND, alone)).toHaveLength(count);
});

it.each([
  [27, false],
  [29, true],
  [41, true],
  [43, false],
])('a kill at %i s strikes the time from 30 s to 40 s: %s', (second, isStruck) => {
  const disturbances = new Disturbances();
  disturbances.upset('kill', second * SECOND, false);
  expect(disturbances.isStruck(30 * SECOND, 40 * SECOND)).toBe(isStruck);
});

it('a kill without a restart is over once every server runs again', () => {
  const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 90 * SECOND });
  disturbances.upset('stepDown', SECOND, false);
  disturbances.upset('kill', 2 * SECOND, true);
  disturbances.releaseAll(3 * SECOND);
  expect(disturbances.calmsOf(['S']).map(({ fromMs }) => fromMs / SECOND)).toEqual([0, 1, 3]);
});

it('a step-down ends the calm only of its own streams and their copies', () => {
  const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 60 * SECOND });
  disturbances.upset('stepDown', 30 * SECOND, false, { streams: ['A'] });
  const counts = [['A'], ['M', 'A'], ['B']].map((names) => disturbances.calmsOf(names).length);
  expect(counts).toEqual([2, 2, 1]);
});

it('a step-down counts from its first request on, and shortens no calm', () => {
  const disturbances = Object.assign(new Disturbances(), { beganMs: 0, overMs: 60 * SECOND });
  disturbances.attempt({ fromMs: 10 * SECOND, untilMs: 20 * SECOND });
  expect([5, 11].map((at) => disturbances.isStruck(at * SECOND, at * SECOND))).toEqual([
    false,
    true,
  ]);
  expect(disturbances.calmsOf(['S'])).toEqual([{ fromMs: 0, untilMs: 60 * SECOND }]);
});

it.each([
  [5, false],
  [35, true],
  [50, false],
])('an election at %i s explains what is read from 30 s to 40 s: %s', (second, explains) => {
  const elections = [second * SECOND];
  expect(new Disturbances().mayHaveRecovered(30 * SECOND, 40 * SECOND, elections)).toBe(explains);
});

it.each([
  ['n1', 30, 31, true],
  ['n2', 30, 31, false],
  ['n1', 10, 31, false],
  ['n1', 30, 60, false],
  ['n1', 30, Infinity, false],
])(
  'n1 is away from 10 s to 60 s, so %s is down from %i s to %d s: %s',
  (server, from, until, is) => {
    const disturbances = new Disturbances();
    disturbances.exit('n1', 10_000);
    disturbances.restart('n1', 60_000);
    expect(disturbances.isDown(server, from * 1_000, until * 1_000)).toBe(is);
  },
);

it('a step-down takes no server away, but a kill and a freeze do', () => {
  const after = (fault: (own: Disturbances) => void): boolean => {
    const disturbances = new Disturbances();
    disturbances.upset('fault', 50_000, false);
    fault(disturbances);
    return disturbances.mayHaveBeenAway(40_000, 60_000);
  };
  expect([
    after(() => undefined),
    after((own) => own.exit('n1', 50_000)),
    after((own) => own.hold('fault', 50_000)),
  ]).toEqual([false, true, true]);
});

it('the last release is that of the fault that ended last', () => {
  const disturbances = new Disturbances();
  disturbances.upset('partition', 1_000, true);
  disturbances.upset('stepDown', 2_000, false);
  disturbances.release('partition', 5_000);
  expect(disturbances.lastReleaseMs).toBe(5_000);
});

it.each<[server: string, exitMs: number, isWiped: boolean, isTested: boolean]>([
  ['n1', 4_000, false, true],
  ['n1', 3_999, false, false],
  ['n1', 4_000, true, false],
  ['n2', 4_000, false, false],
])('n1 is back at 2 s, and %s ends at %i ms; wiped: %s', (server, exitMs, isWiped, isTested) => {
  const disturbances = new Disturbances();
  disturbances.exit('n1', 1_000);
  disturbances.restart('n1', 2_000);
  disturbances.exit(server, exitMs, { isWiped });
  expect(['n1', 'n2'].some((each) => disturbances.hasRestartedAgain(each))).toBe(isTested);
});
