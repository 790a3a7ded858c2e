/** Progress over slow links and disks, and the work that it takes. */
import { describe, expect, it } from 'vitest';
import { CALM } from '../../../src/drivers/sim/conditions.js';
import { simDriverWith } from '../../../src/drivers/sim/driver.js';
import type { Crossing } from '../../../src/drivers/sim/observers.js';
import { SimWorld } from '../../../src/drivers/sim/world.js';
import { play } from '../../../src/run/play.js';
import type { Plan } from '../../../src/scenario/types.js';
import { hasher, healedPlan, planOf, playOf, playOnSim } from '../../support/sim/runs.js';

describe('sim: elections over slow links and disks', () => {
  type Cell = readonly [replicas: number, linkMs: number, diskMs: number];
  const SEEDS = [1, 2, 3, 4, 5, 6, 7];
  const LIMIT_MS = 20_000;

  /** Virtual time from the kill of a leader until another one has committed an entry. */
  function recoveryMs(
    election: Plan['election'],
    [replicas, linkMs, diskMs]: Cell,
    seed: number,
  ): number {
    const plan = { ...healedPlan({ replicas, seed }), election };
    const world = new SimWorld({ plan, conditions: CALM, hasher, onEvent: () => undefined });
    world.run(1_000);
    const delayUs = linkMs * 1_000;
    world.mend({
      ...CALM,
      peers: { ...CALM.peers, delayMinUs: delayUs, delayMaxUs: delayUs + 90 },
    });
    for (const { disk } of world.nodes) disk.slowUs = diskMs * 1_000;
    const leader = world.leader()!;
    leader.crash();
    world.ended(leader);
    let ms = 0;
    for (; world.leader() === null && ms < LIMIT_MS; ms += 5) world.run(5);
    return ms;
  }

  const sorted = (election: Plan['election'], cell: Cell): number[] =>
    SEEDS.map((seed) => recoveryMs(election, cell, seed)).sort((a, b) => a - b);

  it.each<Cell>([
    [3, 80, 0],
    [3, 0, 80],
    [5, 150, 0],
    [7, 60, 60],
  ])(
    '%i replicas, links of %i ms, disks of %i ms -> at most twice the median of timers',
    (...cell) => {
      const times = sorted('both', cell);
      expect(times.at(-1)).toBeLessThan(LIMIT_MS);
      expect(times[3]).toBeLessThanOrEqual(2 * sorted('timers', cell)[3]!);
    },
  );

  it('fast links -> no wait for a time-out', () => {
    expect(sorted('both', [3, 0, 0]).at(-1)).toBeLessThanOrEqual(25);
  });

  it('an election that outlasts the first back-off -> the conductor alone still gets a leader', () => {
    expect(sorted('conductor', [3, 0, 350]).at(-1)).toBeLessThan(LIMIT_MS);
  });

  it('elections that never end -> a stall once they exceed termsAtMost', async () => {
    const slow = { writeMinUs: 300_000, writeMaxUs: 300_000 };
    const sim = { conditions: slow, healedTo: slow, termsAtMost: 3 };
    const { failure } = await playOf(healedPlan({ election: 'timers' }, sim));
    expect(failure).toMatchObject({ verdict: 'stalled', property: 'terms bounded' });
  });
});

describe('sim: a leading gap of 2^32', () => {
  const origin = { synthetic: { messages: 20, rate: 100, gaps: [{ after: 0, count: 2 ** 32 }] } };

  it.each([
    [
      'the mirror reopens before its jump is applied',
      {
        faults: [
          { link: 'all', when: { term: 1 }, latency: '60ms', for: '1s' },
          { loseDeliveries: true, at: '5ms' },
        ],
      },
      ['reset', 'reset'],
    ],
    [
      'the mirror opened on an empty origin',
      {
        sim: {
          healAfter: '500ms',
          load: { heldBack: 21, burst: null, sizeMax: 128, headersEvery: 8 },
        },
      },
      ['reset'],
    ],
  ])('%s -> one jump for each consumer', async (_, scenario, expected) => {
    const { summary, events } = await playOnSim(planOf({ origin, ...scenario }));
    const proposed = events.flatMap((each) =>
      each.kind === 'replica' && each.event.kind === 'propose' ? each.event.what : [],
    );
    expect(summary.verdict).toBe('held');
    expect(proposed.filter((what) => what !== 'messages' && what !== 'identity')).toEqual(expected);
  });
});

describe('sim: catch-up over slow links', () => {
  it.each([
    ['a store', '64KiB'],
    ['the log', '64MiB'],
  ])('from %s -> at most 1.5 times the bytes of the stream', async (_, keep) => {
    const plan = planOf({
      origin: { synthetic: { messages: 300, size: 4_096, rate: 400 } },
      log: { keep },
      faults: [
        { partition: 'isolate:r3', at: '0ms', for: '600ms' },
        { link: 'all', at: '400ms', latency: '80ms', for: '5m' },
      ],
      expect: { stallAtMost: '30s' },
    });
    let bytes = 0;
    const onCrossing = (crossing: Crossing): void => {
      if (crossing.kind !== 'message' || crossing.to !== 'r3' || crossing.became !== 'delivered')
        return;
      const { message } = crossing;
      if (message.type === 'install') bytes += message.chunk?.commands.bytes.length ?? 0;
      if (message.type === 'append')
        for (const entry of message.entries) bytes += entry.bytes.length;
    };
    const { summary } = await play(plan, {
      driver: simDriverWith({ observers: { onCrossing } }),
      hasher,
      replay: '',
    });
    expect(summary.verdict).toBe('held');
    expect(bytes / (300 * 4_096)).toBeGreaterThan(1);
    expect(bytes / (300 * 4_096)).toBeLessThan(1.5);
  });

  it('a log shorter than a round trip of load -> a new member votes while the load lasts', async () => {
    const { summary, events } = await playOnSim(
      planOf({
        origin: { synthetic: { messages: 250, size: '8KiB', rate: 50 } },
        log: { keep: '16KiB' },
        faults: [
          { link: 'all', at: '0ms', latency: '30ms', for: '5m' },
          { replace: 'follower', at: '1s' },
        ],
      }),
    );
    const voter = events.find((event) => event.kind === 'member' && event.state === 'voter');
    expect(summary.verdict).toBe('held');
    expect(voter?.atMs).toBeLessThan(2_500);
  });
});
