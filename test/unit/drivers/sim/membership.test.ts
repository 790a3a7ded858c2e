/** Faults that change the members, and members that come back to a compacted log. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../../src/kit/cluster/cluster.js';
import { Liveness } from '../../../../src/run/liveness/liveness.js';
import { planOf, playOnSim, type Played } from '../../../support/sim/runs.js';

const origin = { synthetic: { messages: 100, size: 8, rate: 200 } };

function played(faults: readonly object[], more: object = {}): Promise<Played> {
  return playOnSim(planOf({ origin, faults, ...more }));
}

function stepsOf({ events }: Played): string[] {
  return events.flatMap((event) =>
    event.kind === 'member' ? `${event.member} ${event.state}` : [],
  );
}

function endOf({ summary }: Pick<Played, 'summary'>): string {
  return `${summary.verdict}: ${summary.replicas.map(({ id }) => id).join(' ')}`;
}

describe('sim: membership', () => {
  it('a wiped member comes back under a new name, and then another one may die', async () => {
    const run = await played([
      { wipe: 'r3', at: '50ms', restartAfter: '50ms' },
      { kill: 'r2', at: '300ms' },
    ]);
    expect(stepsOf(run)).toEqual(['r3.1 leaving', 'r3.2 joined', 'r3.1 replaced', 'r3.2 voter']);
    expect(endOf(run)).toBe('held: r1 r3');
    const moments = run.timeline.moments.map(({ who, text }) => `${who} ${text}`);
    expect(moments).toContain("r3 receives the leader's snapshot after sequence 0");
  });

  it('a replacement counts as down until it votes', async () => {
    const { summary } = await played([
      { replace: 'r3', at: '50ms' },
      { kill: 'r2', at: '55ms' },
    ]);
    expect(summary.faults.map(({ status }) => status)).toEqual(['installed', 'skipped']);
  });

  it('a learner that is replaced counts as down: its promotion may be in force', async () => {
    const run = await played(
      [
        { link: 'all', latency: '20ms', at: '10ms', for: '600ms' },
        { addReplica: 'r4', at: '100ms' },
        { replace: 'r4', at: '260ms' },
        { kill: 'r2', at: '260ms' },
      ],
      { expect: { covered: [] } },
    );
    expect(endOf(run)).toBe('held: r1 r2 r3 r4');
  });

  it('the budget grows and shrinks with the voters', async () => {
    const kills = ['r1', 'r2'].map((kill) => ({ kill, at: '200ms' }));
    const grown = await played([
      { addReplica: 'next', at: '0ms', every: '1ms', repeat: 2 },
      ...kills,
    ]);
    expect(endOf(grown)).toBe('held: r3 r4 r5');
    const shrunk = await played([{ removeReplica: 'r3', at: '0ms' }, ...kills]);
    expect(endOf(shrunk)).toBe('uncovered: r1 r2');
  });

  it('a member that is removed while it is down does not come back; its slot is used again', async () => {
    const run = await played([
      { kill: 'r3', at: '50ms', restartAfter: '1h' },
      { removeReplica: 'down', at: '60ms' },
      { addReplica: 'r3', at: '65ms' },
    ]);
    expect(stepsOf(run)).toEqual(['r3.1 leaving', 'r3.1 removed', 'r3.2 joined', 'r3.2 voter']);
    expect(endOf(run)).toBe('held: r1 r2 r3');
  });

  it.each([
    [Array.from({ length: 5 }, () => ({ addReplica: 'next' })), 'all 7 slots are taken'],
    [[{ addReplica: 'r2' }], 'r2 is a member already'],
    [[{ removeReplica: 'r3' }, { replace: 'r3' }], 'r3 is not a member'],
    [['r1', 'r2', 'r3'].map((removeReplica) => ({ removeReplica })), 'r3 is the only voter'],
    [[{ kill: 'r3' }, { removeReplica: 'r2' }], 'it would break more than the cluster tolerates'],
  ])('%j: skipped, %s', async (faults, reason) => {
    const { summary } = await played(faults.map((fault) => ({ ...fault, at: '50ms' })));
    expect(summary.faults.at(-1)).toMatchObject({ status: 'skipped', reason });
  });

  it('a new member that dies before it votes was not added', async () => {
    const run = await played([
      { addReplica: 'r4', at: '50ms' },
      { kill: 'r4', at: '50ms' },
    ]);
    expect(run.summary.faults[0]!.status).toBe('indeterminate');
    expect(endOf(run)).toBe('uncovered: r1 r2 r3');
  });

  it('a wiped majority never starts a cluster of its own', async () => {
    const wipes = ['r2', 'r3'].map((wipe) => ({ wipe, at: '50ms', restartAfter: '10ms' }));
    const run = await played(wipes, { beyondQuorum: true });
    expect(stepsOf(run).filter((step) => step.endsWith('voter'))).toEqual([]);
    expect(run.leader).toBeNull();
  });

  it('a wiped member that has to leave is not waited for', async () => {
    const faults = [{ kill: 'r2' }, { removeReplica: 'r3' }, { wipe: 'r3', restartAfter: '10ms' }];
    const run = await played(
      faults.map((fault) => ({ ...fault, at: '50ms' })),
      { beyondQuorum: true },
    );
    expect([run.cutShort, run.summary.faults[1]!.status]).toEqual([false, 'indeterminate']);
  });

  it('a change that a majority does not complete is a stall', () => {
    const liveness = new Liveness(planOf({ origin }), 2_000, () => []);
    liveness.changed({ kind: 'member', slot: 'r4', member: 'r4.1', state: 'joined', atMs: 0 });
    expect([0, 4_000, 6_000].map((ms) => liveness.awaitsChange(ms))).toEqual([true, true, false]);
    expect(liveness.reasons(true)).toMatchObject([
      { verdict: 'stalled', text: 'r4.1 was not made a voter in 6 s (limit 2 s)' },
    ]);
  });

  it('a test adds and removes members of its cluster', async () => {
    await using cluster = await startCluster({ on: 'sim', origin });
    await cluster.caughtUp();
    await cluster.inject({ addReplica: 'r4' });
    await cluster.inject({ removeReplica: 'r1' });
    await cluster.caughtUp();
    expect(cluster.states().map(({ slot, last }) => `${slot} ${last}`)).toEqual([
      'r2 101',
      'r3 101',
      'r4 101',
    ]);
    expect(endOf(await cluster.verify())).toBe('held: r2 r3 r4');
  });
});
