/** The two phases of a drawn run, the moments at which faults fall, and what they come to. */
import { describe, expect, it } from 'vitest';
import type { ClusterEvent } from '../../../src/run/driver.js';
import { FALSEHOODS } from '../../../src/scenario/faults/corruptions.js';
import type { FaultText, Scenario } from '../../../src/scenario/schema.js';
import type { Moment } from '../../../src/scenario/faults/failpoints.js';
import { drawSwarm } from '../../../src/drivers/sim/swarm/swarm.js';
import { drawnPlan } from '../../../src/sweep/seeds.js';
import { HEALED, healedPlan, playOf, type HealedReport } from '../../support/sim/runs.js';

const ORIGIN = HEALED.origin.synthetic;

async function played(
  change: Partial<Scenario>,
  sim: Scenario['sim'] = {},
): Promise<{ report: HealedReport; events: ClusterEvent[] }> {
  const events: ClusterEvent[] = [];
  const onEvent = (event: ClusterEvent): void => void events.push(event);
  return { report: await playOf(healedPlan(change, sim), { onEvent }), events };
}

function statesOf(events: readonly ClusterEvent[]): string[] {
  return events.flatMap((event) =>
    event.kind === 'fault' && event.state !== 'healed'
      ? [`${event.id} ${event.state} ${event.reason ?? ''}`.trim()]
      : [],
  );
}

describe('sim: swarm: phases', () => {
  const load = { heldBack: 30, burst: null, sizeMax: 32, headersEvery: 8 };

  it('held-back messages are delivered only after healing, and owed by the core', async () => {
    const { report, events } = await played({}, { load, restAfter: '120ms' });
    expect(report.failure).toBeNull();
    const lasts = events.flatMap((event) =>
      event.kind === 'progress' ? ([[event.last > 471, event.atMs]] as const) : [],
    );
    const before = lasts.filter(([isHeld]) => !isHeld).map(([, atMs]) => atMs);
    const after = lasts.filter(([isHeld]) => isHeld).map(([, atMs]) => atMs);
    expect(Math.max(...before)).toBeLessThan(1_020);
    expect(Math.min(...after)).toBeGreaterThan(1_020);
    expect(Math.max(...lasts.map(([, atMs]) => atMs))).toBeLessThanOrEqual(report.simulatedMs);
  });

  it('bursts: N messages at once, repeatedly', async () => {
    const origin = { synthetic: { messages: 500, size: 32 } };
    const burst = { messages: 100, everyMs: 200 };
    const { report, events } = await played({ origin }, { load: { ...load, burst } });
    expect(report.failure).toBeNull();
    const reached = new Map<number, number>();
    for (const event of events) {
      if (event.kind === 'progress') reached.set(event.last, reached.get(event.last) ?? event.atMs);
    }
    const [first, second] = [reached.get(100)!, reached.get(200)!];
    expect(second).toBeGreaterThan(first);
    expect(second).toBeLessThan(220);
    expect(reached.get(300)).toBeGreaterThan(400);
  });

  it('an outsider owes no more than a matching prefix', async () => {
    const { report, events } = await played({}, { core: ['r1', 'r2'], load });
    expect(report.failure).toBeNull();
    const last = events.findLast((event) => event.kind === 'progress' && event.slot === 'r3');
    expect(last).toMatchObject({ last: expect.any(Number) as number });
    expect((last as { last: number }).last).toBeLessThan(501);
  });
});

/** Ends the member that reaches the moment, or the leader. */
function kill(restartMs: number): FaultText {
  return { kill: 'leader', restartAfter: `${restartMs}ms` };
}

const UNFED: FaultText = { partition: 'isolate:leader', between: 'origin', for: '100ms' };

describe('sim: swarm: moments', () => {
  const gaps = [{ after: 200, count: 25_000 }];
  const origin = { synthetic: { ...ORIGIN, rate: 1_000, gaps } };

  it.each<[moment: Moment, into: string, kind: string, FaultText]>([
    ['skipInFlight', 'leader:skipping', 'stepDown', { stepDown: 'leader' }],
    ['elected', 'leader:noopUncommitted', 'kill', kill(5)],
    ['noopUncommitted', 'leader:noopUncommitted', 'freeze', { freeze: 'leader', for: '20ms' }],
    ['campaigning', 'candidate:voting', 'kill', kill(1)],
    ['voted', 'follower:leaderless', 'kill', kill(10)],
    ['acknowledged', 'follower:idle', 'kill', kill(10)],
    ['appendUnsynced', 'leader:noopUncommitted', 'kill', kill(10)],
    ['openingRequested', 'leader:opening', 'partition', UNFED],
  ])('%s: the fault strikes there, in %s', async (moment, into, kind, fault) => {
    const faults = [{ ...fault, at: '1ms', when: { moment } }];
    const { report, events } = await played({ origin, faults });
    expect(report.failure).toBeNull();
    expect(statesOf(events)).toEqual(['faults[0] installed']);
    const role = into.split(':')[0]!;
    expect(report.cells).toEqual({
      [`${into}:${kind}`]: 1,
      [`${role}:@${moment}:${kind}`]: 1,
    });
  });

  it.each<[moment: Moment, into: string]>([
    ['transferSent', 'leader:transferring'],
    ['transferred', 'leader:noopUncommitted'],
    ['deposed', 'follower:leaderless'],
  ])('%s: after a step-down in the middle of a skip, into %s', async (moment, into) => {
    const { report, events } = await played({
      origin,
      faults: [
        { stepDown: 'leader', when: { moment: 'skipInFlight' } },
        { ...kill(20), at: '2ms', when: { moment } },
      ],
    });
    expect(report.failure).toBeNull();
    expect(statesOf(events)).toEqual(['faults[0] installed', 'faults[1] installed']);
    expect(Object.keys(report.cells).slice(2)).toEqual([
      `${into}:kill`,
      `${into.split(':')[0]}:@${moment}:kill`,
    ]);
  });

  it('a step-down between two batches of a skip: the old leader refuses the second', async () => {
    const faults = [{ stepDown: 'leader', when: { moment: 'skipInFlight' as const } }];
    const { events } = await played({ origin, faults });
    const skips = events.flatMap((event) =>
      event.kind === 'replica' && event.event.kind === 'propose' && event.event.what === 'skips'
        ? [`${event.event.first} ${event.event.refused?.code ?? 'accepted'}`]
        : [],
    );
    expect(skips.slice(0, 2)).toEqual(['201 accepted', '10201 transferring']);
  });

  it('a moment that does not come is reported at the end of the phase', async () => {
    const { report, events } = await played({
      faults: [{ ...kill(5), at: '300ms', when: { moment: 'elected' } }],
    });
    expect(report.installed).toEqual({});
    expect(statesOf(events)).toEqual(['faults[0] skipped elected did not come']);
  });

  it('flap: deposed, and the same member elected again in the next term', async () => {
    const { report, events } = await played({ faults: [{ flap: 'leader', at: '400ms' }] });
    expect(report.failure).toBeNull();
    const wins = events.flatMap((event) =>
      event.kind === 'replica' && event.event.kind === 'role' && event.event.role === 'leader'
        ? [`${event.slot} ${event.event.term}`]
        : [],
    );
    expect(wins).toHaveLength(2);
    expect(wins[1]!.split(' ')[0]).toBe(wins[0]!.split(' ')[0]);
  });
});

describe('sim: swarm: faults of the origin', () => {
  it.each([
    ...(['noIdentity', 'noStart', 'noLast', 'noPending'] as const),
    ...(['beforeAsked', 'beyondLast', 'tooLarge'] as const),
  ])('answers with %s: the error is kept, asked again, nothing is lost', async (how) => {
    const faults: FaultText[] = [
      { spoilAnswer: how, times: 2, at: '300ms' },
      { dropConsumer: 'origin', at: '301ms' },
    ];
    const { report, events } = await played({ faults }, { healAfter: '2500ms' });
    expect(report.failure).toBeNull();
    const retries = events.flatMap((event) =>
      event.kind === 'replica' && event.event.kind === 'retry' ? [event.event] : [],
    );
    expect(retries.map(({ cause, attempt }) => `${cause} ${attempt}`)).toEqual([
      'leading 0',
      'silence 0',
      'malformedAnswer 1',
      'malformedAnswer 2',
    ]);
  });

  it('a late answer to an older request after a newer one: ignored', async () => {
    const faults: FaultText[] = [
      { delayAnswer: 'origin', by: '3s', at: '300ms' },
      { dropConsumer: 'origin', at: '301ms' },
    ];
    const { report, events } = await played({ faults, timeScale: 0.02 }, { healAfter: '5500ms' });
    expect(report.failure).toBeNull();
    const openings = events.flatMap((event) =>
      event.kind === 'replica' && event.event.kind === 'opening'
        ? [`${event.event.state} ${event.event.opening.generation}`]
        : [],
    );
    expect(openings).toEqual([
      ...['requested 1', 'opened 1', 'closed 1'],
      ...['requested 2', 'closed 2', 'requested 3', 'opened 3'],
    ]);
  });

  it.each(['cut', 'count', 'noNumber', 'noPending'] as const)(
    'a delivery with %s ends its opening and is asked for again',
    async (how) => {
      const { report, events } = await played({
        faults: [{ spoilDelivery: how, at: '300ms' }],
      });
      expect(report.failure).toBeNull();
      const closed = events.flatMap((event) =>
        event.kind === 'replica' && event.event.kind === 'opening' ? [event.event.cause] : [],
      );
      expect(closed.filter((cause) => cause !== undefined)).toEqual(['malformedDelivery']);
    },
  );

  it('recreated under its name: the mirror stops as diverged and keeps its messages', async () => {
    const { report, events } = await played({
      faults: [{ originRecreate: 900, at: '500ms' }],
    });
    expect(report.failure).toBeNull();
    const conditions = events.flatMap((event) =>
      event.kind === 'replica' && event.event.kind === 'condition' ? [event.event.condition] : [],
    );
    expect(conditions).toEqual(['diverged']);
  });

  it('deletes and expiry during the run: messages removed before delivery are passed over', async () => {
    const load = {
      heldBack: 10,
      burst: { messages: 50, everyMs: 60 },
      sizeMax: 90,
      headersEvery: 1,
    };
    const faults = [
      { ...UNFED, for: '300ms', at: '150ms' },
      { originDelete: '160..220', at: '300ms' },
      { originExpire: 30, every: '20ms', repeat: 3, at: '320ms' },
    ];
    const origin = { synthetic: { messages: 500, size: 32 } };
    const { report } = await played({ origin, faults }, { load });
    expect(report.failure).toBeNull();
    expect(report.installed).toEqual({ partition: 1, originDelete: 1, originExpire: 3 });
  });
});

describe('sim: swarm: conductor', () => {
  it.each(FALSEHOODS)('a false %s about every member costs time, but no message', async (how) => {
    const faults: FaultText[] = ['r1', 'r2', 'r3'].map((falsify) => {
      return { falsify, says: how, for: '500ms', at: '200ms' };
    });
    const ended = { ...kill(400), at: '300ms' };
    const { report } = await played({ election: 'conductor', faults: [...faults, ended] });
    expect(report.failure).toBeNull();
    expect(report.installed).toEqual({ falsify: 3, kill: 1 });
  });
});

describe('sim: swarm: disks lost', () => {
  const wipes = [1, 2, 3].map((nth) => ({ id: `f${nth}`, wipe: `r${nth}`, at: `${nth}00ms` }));

  it('no more than the cluster tolerates; the others continue', async () => {
    const { report, events } = await played({ faults: wipes }, { core: ['r2', 'r3'] });
    expect(report.failure).toBeNull();
    expect(statesOf(events)).toEqual([
      'f1 installed',
      'f2 skipped it would break more than the cluster tolerates',
      'f3 skipped it would break more than the cluster tolerates',
    ]);
    expect(report.simulatedMs).toBeLessThan(3_000);
  });

  it('a core that is left without a majority is excused: votes are forgotten', async () => {
    const { report } = await played(
      { faults: wipes.slice(0, 1) },
      { core: ['r1', 'r2'], healAfter: '200ms' },
    );
    expect(report.failure).toBeNull();
    expect(report.cells['excused: votes forgotten']).toBe(1);
  });

  it('beyond quorum: all may go, nothing is healed, nothing is owed', async () => {
    const { report, events } = await played({ faults: wipes, beyondQuorum: true });
    expect(report.failure).toBeNull();
    expect(report.installed).toEqual({ wipe: 3 });
    expect(report.simulatedMs).toBe(900);
    expect(statesOf(events)).toHaveLength(3);
  });

  it('seeds drawn beyond quorum break more, and hold', async () => {
    const failed: unknown[] = [];
    let wiped = 0;
    for (let seed = 1; seed <= 60; seed++) {
      const plan = drawnPlan(drawSwarm(seed, { beyondQuorum: true }));
      const { failure, installed } = await playOf(plan);
      if (failure !== null) failed.push({ seed, failure });
      wiped = Math.max(wiped, (installed['wipe'] ?? 0) * 2 - plan.replicas);
    }
    expect(failed).toEqual([]);
    expect(wiped).toBeGreaterThan(0);
  });
});

describe('sim: swarm: pre-vote and check-quorum', () => {
  it.each([
    [false, true],
    [true, false],
    [false, false],
  ])('pre-vote %s, check-quorum %s: still safe', async (preVote, checkQuorum) => {
    const faults = [
      { partition: 'spurs', for: '500ms', at: '200ms' },
      { misorder: 'r4', at: '300ms' },
    ];
    const tuning = { preVote, checkQuorum, limits: {} };
    const { report } = await played({ replicas: 5, faults }, { core: ['r1', 'r2', 'r3'], tuning });
    expect(report.failure).toBeNull();
    expect(report.installed).toEqual({ partition: 1, misorder: 1 });
  });
});
