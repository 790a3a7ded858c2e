/** What a cluster owes, and since when: each case is a scripted run with its reasons. */
import { describe, expect, it } from 'vitest';
import { memberOf } from '../../../../src/base/member.js';
import {
  planOf,
  playOn,
  type Played,
  type Puppet,
  type Script,
  type Step,
} from '../../../support/run/fake-driver.js';

const LAST = 26;
const BEGIN: Step = [0, (puppet) => puppet.firstDelivery()];
const DONE: Step = [30, (puppet) => puppet.hold(LAST)];
const UNOPENED = 'the mirror did not recreate its consumer for';
const SECOND = { synthetic: { messages: 20, size: 8, rate: 1 } };

function reasonsOf({ reasons }: Played): string[] {
  return reasons.map(({ verdict, text }) => `${verdict}: ${text}`);
}

/** Kills r2 when its time comes, and brings it back by then; `act` goes on from there. */
function killed(returnsAtMs: number, ...more: readonly Step[]): Script {
  return {
    steps: [BEGIN, DONE, [returnsAtMs, (puppet) => puppet.return('k', 'r2')], ...more],
    inject: (puppet) => {
      puppet.emit({ kind: 'fault', id: 'k', slot: 'r2', state: 'installed', atMs: puppet.now() });
      puppet.end('r2', { by: 'k' });
      return true;
    },
  };
}

describe('owed: a leader', () => {
  const fallen = (atMs: number): Step => [
    atMs,
    (puppet) => {
      puppet.end('r1');
      puppet.lead(null);
    },
  ];

  it.each<[string, Step[], string[], number]>([
    ['nobody leads any more', [], ['stalled: no leader for 5 s (limit 2 s)'], 5_035],
    ['somebody leads again', [[1_500, (puppet) => puppet.lead('r2')]], [], 1_500],
    [
      'somebody leads again, too late',
      [[3_000, (puppet) => puppet.lead('r2')]],
      ['stalled: no leader for 3 s (limit 2 s)'],
      3_000,
    ],
  ])('with everything mirrored: %s', async (_, more, reasons, endMs) => {
    const played = await playOn(planOf(), { steps: [BEGIN, DONE, fallen(30), ...more] });
    expect([reasonsOf(played), played.summary.elapsedMs]).toEqual([reasons, endMs]);
  });

  it('a member that is cut off does not count as leader', async () => {
    const faults = [{ partition: 'isolate:r1', at: '20ms', for: '10s' }];
    const led = (...more: readonly Step[]): Promise<Played> =>
      playOn(planOf({ faults }), { steps: [BEGIN, DONE, ...more] });
    expect(reasonsOf(await led())).toEqual(['stalled: no leader for 5 s (limit 2 s)']);
    const played = await led([1_000, (puppet) => puppet.lead('r2')]);
    expect([reasonsOf(played), played.summary.elapsedMs]).toEqual([[], 1_000]);
  });

  it('no leader is owed until a majority is back', async () => {
    const lose = (puppet: Puppet): void => {
      puppet.end('r1', { by: 'k' });
      puppet.end('r3');
      puppet.lead(null);
    };
    const faults = [{ id: 'k', kill: 'r1', at: '20ms', restartAfter: '8s' }];
    const back: Step = [
      8_000,
      (puppet) => {
        puppet.return('k', 'r1');
        puppet.hold(LAST);
      },
    ];
    const run = (...steps: readonly Step[]): Promise<Played> =>
      playOn(planOf({ faults, beyondQuorum: true }), { steps: [BEGIN, DONE, ...steps] });
    expect(reasonsOf(await run([25, lose], back))).toEqual([
      'stalled: no leader for 5 s (limit 2 s)',
    ]);
    const played = await run([25, lose], back, [8_300, (puppet) => puppet.lead('r2')]);
    expect([reasonsOf(played), played.summary.elapsedMs]).toEqual([[], 8_300]);
  });
});

describe('owed: an opening, once a fault took it', () => {
  const opening = { member: memberOf('r1', 1), term: 1, generation: 1 };
  const open = (puppet: Puppet): void => {
    puppet.replica('r1', { kind: 'opening', state: 'opened', opening, startSeq: 1 });
  };
  const diverge = (puppet: Puppet): void => {
    puppet.replica('r1', { kind: 'condition', condition: 'diverged', reason: 'another one' });
  };
  const faults = [{ dropConsumer: true, when: { applied: 20 } }];
  const run = (...steps: readonly Step[]): Promise<Played> => {
    const dropped: Step = [30, (puppet) => puppet.fault('faults[0]', 'installed')];
    return playOn(planOf({ faults }), { steps: [BEGIN, DONE, dropped, ...steps] });
  };

  it.each<[string, readonly Step[], string[], number]>([
    [
      'it comes',
      [
        [0, open],
        [600, open],
      ],
      [],
      600,
    ],
    [
      'too late',
      [
        [0, open],
        [3_030, open],
      ],
      [`stalled: ${UNOPENED} 3 s (limit 2 s)`],
      3_030,
    ],
    ['never', [[0, open]], [`stalled: ${UNOPENED} 5 s (limit 2 s)`], 5_035],
    ['the driver shows none', [], [], 30],
    [
      'the mirror finds out that it has to stop',
      [
        [0, open],
        [600, diverge],
      ],
      [
        'stalled: the mirror is diverged, expected running: another one; ' +
          'if that is intended, write expect: { mirror: diverged }',
      ],
      600,
    ],
  ])('with everything mirrored: %s', async (_, steps, reasons, endMs) => {
    const played = await run(...steps);
    expect([reasonsOf(played), played.summary.elapsedMs]).toEqual([reasons, endMs]);
    expect(played.summary.stallMs).toBe(Math.max(30, endMs - 30));
  });
});

describe('owed: an opening, while the leader is parted from the origin', () => {
  const opening = { member: memberOf('r1', 1), term: 1, generation: 1 };
  const told =
    (state: 'requested' | 'opened') =>
    (puppet: Puppet): void => {
      puppet.replica('r1', { kind: 'opening', state, opening, startSeq: 1 });
    };
  const run = (forMs: number, ...steps: readonly Step[]): Promise<Played> => {
    const faults = [{ partition: 'isolate:r1', between: 'origin', at: '30ms', for: `${forMs}ms` }];
    return playOn(planOf({ faults }), {
      steps: [[0, led], [0, told('opened')], BEGIN, [20, (puppet) => puppet.hold(20)], ...steps],
    });
  };
  const led = (puppet: Puppet): void => puppet.lead('r1');
  const done: Step = [35, (puppet) => puppet.hold(LAST)];

  it('the same opening continues, or the mirror asks for the next', async () => {
    const same = await run(1_000, done);
    expect([reasonsOf(same), same.summary.elapsedMs]).toEqual([[], 1_030]);
    const next = await run(1_000, done, [500, told('requested')], [1_800, told('opened')]);
    expect([reasonsOf(next), next.summary.elapsedMs]).toEqual([[], 1_800]);
    const never = await run(1_000, done, [500, told('requested')]);
    expect(reasonsOf(never)).toEqual([`stalled: ${UNOPENED} 5 s (limit 2 s)`]);
  });
});

it.each([
  ['creates a consumer', true, 'held'],
  ['never asks for a consumer', false, 'stalled'],
])('a leader that is elected after the last message %s', async (_, opens, verdict) => {
  const open = (slot: string) => (puppet: Puppet) => {
    const opening = { member: memberOf(slot, 1), term: 1, generation: 1 };
    for (const state of ['requested', 'opened'] as const)
      puppet.replica(slot, { kind: 'opening', state, opening, startSeq: 1 });
  };
  const steps: Step[] = [
    [0, (puppet) => puppet.lead('r1')],
    [0, open('r1')],
    BEGIN,
    DONE,
    [30, (puppet) => puppet.lead('r2')],
  ];
  if (opens) steps.push([500, open('r2')]);
  expect((await playOn(planOf(), { steps })).summary.verdict).toBe(verdict);
});

describe('owed: by each replica', () => {
  const together: Step = [50, (puppet) => puppet.hold(LAST, ['r1', 'r2'])];

  it('a lagging replica without progress stalls, whatever the others hold', async () => {
    const steps: Step[] = [BEGIN, [10, (puppet) => puppet.hold(5)], together];
    const late = (atMs: number): Promise<Played> =>
      playOn(planOf(), { steps: [...steps, [atMs, (puppet) => puppet.hold(LAST)]] });
    expect(reasonsOf(await late(2_050))).toEqual([]);
    const played = await late(4_950);
    expect(reasonsOf(played)).toEqual([
      'stalled: r3 was behind and made no progress for 4.9 s (limit 2 s)',
    ]);
    expect([played.summary.stallMs, played.stallFromMs]).toEqual([4_900, 50]);
  });

  it('also while the others make progress', async () => {
    const steps: Step[] = [BEGIN];
    for (let last = 1; last <= 21; last++) {
      steps.push([1_000 * last, (puppet) => puppet.hold(last, ['r1', 'r2'])]);
    }
    steps.push([21_000, (puppet) => puppet.hold(21)]);
    const played = await playOn(planOf({ origin: SECOND }), { steps });
    expect(reasonsOf(played)).toEqual([
      'stalled: r3 was behind and made no progress for 20 s (limit 2 s)',
    ]);
  });

  it('a member that a fault holds owes nothing until the fault ends', async () => {
    const faults = [{ partition: 'isolate:r3', at: '0ms', for: '20s' }];
    const steps = (atMs: number): Step[] => [
      BEGIN,
      together,
      [atMs, (puppet) => puppet.hold(LAST)],
    ];
    expect(reasonsOf(await playOn(planOf({ faults }), { steps: steps(21_900) }))).toEqual([]);
    expect(reasonsOf(await playOn(planOf({ faults }), { steps: steps(23_000) }))).toEqual([
      'stalled: r3 was behind and made no progress for 3 s (limit 2 s)',
    ]);
  });

  it.each([
    [{ slow: 'r3', by: '1ms' }, true],
    [{ slow: 'r3', by: '1s' }, false],
    [{ clockRate: 'r3', factor: 2 }, true],
    [{ link: 'isolate:r3', latency: '1ms' }, true],
    [{ link: 'isolate:r3', loss: 0.9 }, false],
  ])(
    'a fault that only slows a member excuses no stall: %j -> stalled %j',
    async (fault, isOwed) => {
      const faults = [{ ...fault, at: '0ms', for: '60s' }];
      const inject = (puppet: Puppet): boolean => {
        const { kind } = puppet.plan.faults[0]!.action;
        const links = { text: '', outvoted: [], hindered: ['r3'], unfed: [] };
        const on = kind === 'link' ? { slot: null, links } : { slot: 'r3' };
        const atMs = puppet.now();
        puppet.emit({ kind: 'fault', id: 'faults[0]', ...on, state: 'installed', atMs });
        return true;
      };
      const steps: Step[] = [BEGIN, together, [9_000, (puppet) => puppet.hold(LAST)]];
      const played = await playOn(planOf({ faults }), { steps, inject });
      expect(reasonsOf(played).length > 0).toBe(isOwed);
    },
  );

  it('a member owes progress from its return on, however long it was away', async () => {
    const faults = [{ id: 'k', kill: 'r2', at: '10ms', restartAfter: '8s' }];
    const catchesUp = (atMs: number): Step => [atMs, (puppet) => puppet.hold(LAST)];
    const run = (script: Script): Promise<Played> => playOn(planOf({ faults }), script);
    expect(reasonsOf(await run(killed(8_010, catchesUp(9_500))))).toEqual([]);
    expect(reasonsOf(await run(killed(8_010, catchesUp(10_510))))).toEqual([
      'stalled: r2 was behind and made no progress for 2.5 s (limit 2 s)',
    ]);
    const never = await run(killed(8_010));
    expect([reasonsOf(never), never.summary.elapsedMs]).toEqual([
      ['stalled: r2 ended at 0; the origin ends at 26'],
      13_015,
    ]);
  });

  it('a member that held everything and comes back with nothing is waited for', async () => {
    const faults = [{ id: 'k', kill: 'r2', at: '20ms', restartAfter: '1s' }];
    const before: Step = [10, (puppet) => puppet.hold(LAST, ['r2'])];
    const script = killed(1_020, before, [1_500, (puppet) => puppet.hold(LAST)]);
    const played = await playOn(planOf({ faults }), script);
    expect([reasonsOf(played), played.summary.elapsedMs]).toEqual([[], 1_500]);
  });

  it('without a majority nobody can catch up', async () => {
    const steps: Step[] = [
      BEGIN,
      [10, (puppet) => puppet.hold(5)],
      [20, (puppet) => puppet.hold(10, ['r1', 'r2'])],
      [25, (puppet) => puppet.end('r1')],
      [25, (puppet) => puppet.end('r2')],
    ];
    const played = await playOn(planOf({ beyondQuorum: true }), { steps });
    expect([reasonsOf(played), played.summary.replicas[0]!.last]).toEqual([[], 5]);
  });

  it('a lasting fault stops all progress: the run does not wait for its end', async () => {
    const faults = [{ partition: 'isolate:r3', at: '0ms', for: '60s' }];
    const steps: Step[] = [BEGIN, [10, (puppet) => puppet.hold(10)]];
    const played = await playOn(planOf({ faults }), { steps });
    expect([reasonsOf(played), played.summary.elapsedMs]).toEqual([
      ['stalled: no progress for 5 s (limit 2 s)'],
      5_015,
    ]);
  });
});

describe('a member that no fault ended', () => {
  it.each([
    ['lockstep', 'harness'],
    ['cluster', 'violated'],
    ['machine', 'inconclusive'],
  ] as const)('by %s: the run is not held by the others', async (blame, verdict) => {
    const end = { fault: false, blame, reason: 'code 2' };
    const steps: Step[] = [BEGIN, [20, (puppet) => puppet.end('r3', end)], DONE];
    const played = await playOn(planOf(), { steps });
    expect([played.summary.verdict, reasonsOf(played)]).toEqual([
      verdict,
      [`${verdict}: r3 crashed without an injected fault: code 2`],
    ]);
    expect(played.summary.replicas.map(({ id }) => id)).toEqual(['r1', 'r2']);
  });
});

it.each([
  [200, 'stalled'],
  [1_000, 'inconclusive'],
])(
  'a permanent hang beside a thread that is %i ms late each second is %s',
  async (byMs, verdict) => {
    const late = Array.from({ length: 100 }, (_, second): Step => [
      second * 1_000,
      (puppet) => puppet.emit({ kind: 'late', who: 'r2', atMs: puppet.now(), byMs }),
    ]);
    const plan = planOf({ expect: { stallAtMost: '20s' } });
    expect((await playOn(plan, { steps: [BEGIN, ...late] })).summary.verdict).toBe(verdict);
  },
);
