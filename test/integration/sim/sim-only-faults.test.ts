/** Faults and moments that only a simulation has, in scenarios: they strike where they say. */
import { describe, expect, it } from 'vitest';
import { MOMENT_NAMES } from '../../../src/scenario/faults/failpoints.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { planOf, playOnSim, type Played } from '../../support/sim/runs.js';

const ORIGIN = {
  synthetic: { messages: 400, size: 32, rate: 1_000, gaps: [{ after: 100, count: 300 }] },
};

function played(faults: readonly object[], more: object = {}): Promise<Played> {
  return playOnSim(planOf({ origin: ORIGIN, faults, ...more }));
}

describe('scenarios on sim: faults that no other driver has', () => {
  it.each<[string, object]>([
    ['clog', { clog: 'leader', way: 'in', for: '200ms' }],
    ['clogOrigin', { clogOrigin: 'leader', for: '100ms' }],
    ['echo', { echo: 'leader', times: 5, by: '50ms' }],
    ['falsify', { falsify: 'leader', says: 'hearsNone', for: '100ms' }],
    ['misorder', { misorder: 'follower' }],
    ['spoilDelivery', { spoilDelivery: 'cut', times: 2 }],
  ])('%s: happens, and the mirror completes', async (kind, fault) => {
    const { summary } = await played([{ ...fault, at: '50ms' }]);
    expect(summary.faults).toMatchObject([{ kind, status: 'installed' }]);
    expect(summary.verdict).toBe('held');
  });

  it.each<[string, object]>([
    ['spoilAnswer', { spoilAnswer: 'noStart' }],
    ['delayAnswer', { delayAnswer: true, by: '100ms' }],
  ])('%s: counts once an answer was struck', async (kind, fault) => {
    const asked = await played([
      { ...fault, id: 'armed', at: '50ms' },
      { dropConsumer: true, after: 'armed' },
    ]);
    expect(asked.summary.faults[0]).toMatchObject({ kind, status: 'installed' });
    const quiet = await played([{ ...fault, at: '50ms' }]);
    expect(quiet.summary.faults[0]).toMatchObject({ kind, status: 'uncovered' });
  });

  it('killAll: all come back from their journals', async () => {
    const faults = [{ killAll: true, restartAfter: '50ms', at: '50ms' }];
    const { summary, events } = await played(faults, { beyondQuorum: true });
    expect(summary.faults).toMatchObject([{ kind: 'killAll', target: 'all', status: 'installed' }]);
    expect(events.filter(({ kind }) => kind === 'exit')).toHaveLength(3);
    expect(summary.verdict).toBe('held');
    expect(() => planOf({ origin: ORIGIN, faults })).toThrow('killAll affects 3 of 3 replicas');
  });
});

describe('scenarios on sim: moments', () => {
  it('elected: the winner dies in that turn', async () => {
    const { events, summary } = await played([
      { stepDown: 'leader', at: '50ms' },
      { kill: 'any', restartAfter: '50ms', when: { moment: 'deposed' } },
    ]);
    const exit = events.find(({ kind }) => kind === 'exit')!;
    const role = events.findLast(
      (event) => event.kind === 'replica' && event.event.kind === 'role' && event.atMs <= exit.atMs,
    );
    expect(exit).toMatchObject({ by: 'faults[1]', atMs: role!.atMs });
    expect(role).toMatchObject({ event: { role: 'follower' } });
    expect(summary.verdict).toBe('held');
  });

  it('another target waits for its own', async () => {
    const faults = [{ freeze: 'r2', for: '20ms', when: { moment: 'acknowledged' } }];
    const { summary } = await played(faults);
    expect(summary.faults).toMatchObject([{ target: 'r2', status: 'installed' }]);
  });

  it.each(MOMENT_NAMES)('%s: threads do not see it', (moment) => {
    expect(threadsDriver.cannotSee!({ kind: 'moment', moment })).toMatch(/only the simulator/);
  });
});
