/** Faults on real servers: each strikes what it names, heals, and loses nothing. */
import { expect, it } from 'vitest';
import type { FaultSummary } from '../../../../src/run/types.js';
import { expectState, onServers, played, type Played } from '../../../support/nats/runs.js';

/** Without `holdBack`, a load on a busy machine can end before a fault is due. */
const PACED = { origin: { synthetic: { messages: 6_000, rate: 2_000 } }, holdBack: 0.1 };
const WHOLE = { first: 1, last: 6_001, messages: 6_001, deleted: 0 };

function faultsOf({ summary }: Played): Pick<FaultSummary, 'kind' | 'target' | 'status'>[] {
  return summary.faults.map(({ kind, target, status }) => ({ kind, target, status }));
}

function installed(kind: string): unknown {
  return expect.objectContaining({ kind, status: 'installed' });
}

function healedIds({ events }: Played): string[] {
  return events.flatMap((event) =>
    event.kind === 'fault' && event.state === 'healed' ? [event.id] : [],
  );
}

onServers('faults of members', () => {
  it('the leader steps down at a state, and in favour of a slot that is named', async () => {
    const faults = [{ stepDown: 'leader', when: { applied: 500 }, to: 'r3' }];
    let result: Played;
    // The servers choose the first leader.
    do result = await played({ ...PACED, faults });
    while (result.summary.faults[0]?.reason === 'r3 leads already');
    expect([result.reasons, faultsOf(result)]).toEqual([[], [installed('stepDown')]]);
    expect(result.timeline.leaders.at(-1)).toMatchObject({ slot: 'r3', toMs: null });
    expectState(result, WHOLE);
  });

  it('a killed member comes back with its data and catches up', async () => {
    const faults = [{ id: 'k', kill: 'follower', at: '500ms', restartAfter: '1s' }];
    const result = await played({ ...PACED, faults });
    expect(result.reasons).toEqual([]);
    expect(healedIds(result)).toEqual(['k']);
    expectState(result, WHOLE);
  });

  it('a leader that stops as a lame duck comes back and catches up', async () => {
    const faults = [
      { id: 's', stop: 'leader', lameDuck: true, at: '300ms', restartAfter: '100ms' },
    ];
    const result = await played({ ...PACED, faults });
    expect(result.reasons).toEqual([]);
    expect(healedIds(result)).toEqual(['s']);
    expectState(result, WHOLE);
  });

  it('frozen and parted members are let go by themselves', async () => {
    const faults = [
      { id: 'f', freeze: 'follower', at: '300ms', for: '600ms' },
      { id: 'p', partition: 'isolate:follower', after: 'f', delay: '900ms', for: '1s' },
    ];
    const result = await played({ ...PACED, faults });
    expect(result.reasons).toEqual([]);
    expect(faultsOf(result)).toEqual([installed('freeze'), installed('partition')]);
    expect(healedIds(result)).toEqual(['f', 'p']);
    expectState(result, WHOLE);
  });

  it('a reload and a step-down of the meta leader do no harm', async () => {
    const faults = [
      { id: 'r', reload: 'leader', at: '300ms' },
      { metaStepDown: true, after: 'r', delay: '500ms' },
    ];
    const result = await played({ ...PACED, faults });
    expect(result.reasons).toEqual([]);
    expect(faultsOf(result)).toEqual([installed('reload'), installed('metaStepDown')]);
    expectState(result, WHOLE);
  });

  it('a skip shows in the last sequence of the mirror', async () => {
    const result = await played({
      origin: { synthetic: { messages: 20, gaps: [{ after: 10, count: 500 }] } },
      faults: [{ stepDown: 'leader', when: { skipped: 100 } }],
    });
    expect([result.reasons, faultsOf(result)]).toEqual([[], [installed('stepDown')]]);
  });

  it('unsupported states and faults are reported with a reason', async () => {
    const faults = [
      { stepDown: 'leader', when: { appended: { on: 1, of: 3 } } },
      { slow: 'leader', at: '10ms' },
    ];
    const origin = { synthetic: { messages: 500 } };
    const result = await played({ origin, faults, expect: { covered: ['stepDown'] } });
    expect(result.summary.faults.map(({ status, reason }) => [status, reason])).toEqual([
      ['uncovered', 'a server does not report how many replicas have an entry'],
      ['skipped', 'a server cannot be slowed down, only frozen'],
    ]);
    expect(result.summary.verdict).toBe('uncovered');
  });
});

onServers('faults of the origin', () => {
  it('the mirror is forgotten: noticed within 10 to 20 s, and nothing is lost', async () => {
    const faults = [{ dropConsumer: true, at: '500ms' }];
    const result = await played({ ...PACED, faults, expect: { covered: ['dropConsumer'] } });
    expect(result.reasons).toEqual([]);
    expect(result.summary.mirror.openings).toBe(2);
    expect(result.summary.messages.unknown).toBe(0);
    expectState(result, WHOLE);
  });

  it('messages deleted after mirroring stay in the copies, and their bytes are known', async () => {
    const faults = [
      { id: 'd', originDelete: '100..149', when: { applied: 1_000 } },
      { originPurge: 51, after: 'd', delay: '200ms' },
    ];
    const result = await played({ ...PACED, faults });
    expect(result.reasons).toEqual([]);
    expect(result.summary.origin).toMatchObject({ first: 51, last: 6_001, messages: 5_901 });
    expect(result.summary.messages).toMatchObject({ ok: 6_001, lost: 0, unknown: 0 });
    expectState(result, WHOLE);
  });

  it('recreated under its name: the mirror does not notice, and the run reports that', async () => {
    const result = await played({
      origin: { synthetic: { messages: 400, rate: 400 } },
      holdBack: 0.1,
      faults: [{ originRecreate: 5, at: '500ms' }],
      expect: { mirror: 'diverged', stallAtMost: { nats: '2s' } },
    });
    expect(result.reasons).toEqual([
      { verdict: 'violated', text: 'the mirror is running, expected diverged' },
    ]);
  });
});
