/** The faults of a run with `streams` make their situations on real servers, and claim no others. */
import { expect, it } from 'vitest';
import { renderStreamsRun } from '../../../../src/qualify/report/run.js';
import { OUTAGES, SKIPPABLE } from '../../../../src/qualify/untested.js';
import type { TimedEvent } from '../../../../src/run/events.js';
import { onServers } from '../../../support/nats/runs.js';
import { runHarmed, SHOWN } from './harmed.js';

function statesIn(events: readonly TimedEvent[], fault: string): string[] {
  return events.flatMap(({ body }) =>
    body.kind === 'fault' && body.fault === fault ? body.state : [],
  );
}

onServers('the faults of a stream', () => {
  it.concurrent('depose a leader only with a freeze that outlasts an election', async () => {
    const { summary } = await runHarmed({
      streams: [{ config: { name: 'S', num_replicas: 3 } }],
      faults: [
        { id: 'follower', freeze: 'follower', at: '100ms', for: '1s' },
        { freeze: 'leader', after: 'follower', delay: '2s', for: '30s' },
      ],
    });
    expect(summary.faults.map(({ deposed }) => deposed)).toEqual([[], ['S']]);
    expect(renderStreamsRun(summary, SHOWN).match(/freeze .*, while it led S$/gm)).toHaveLength(1);
  });

  it.concurrent('keep a killed server down for the duration, if nothing restarts it', async () => {
    const faults = [{ kill: 'r1', at: '1ms' }];
    const streams = [{ config: { name: 'S' } }];
    const { summary, events } = await runHarmed({ servers: 1, duration: '4s', streams, faults });
    const { atMs, forMs } = summary.faults[0]!;
    expect(summary.verdict).toBe('held');
    expect(atMs! + forMs!).toBeGreaterThanOrEqual(4_000);
    expect(statesIn(events, 'kill')).toEqual(['installed', 'healed']);
  });

  it.concurrent('keep publishing until an election is over', async () => {
    const faults = [{ kill: 'leader', at: '1ms', restartAfter: '1ms' }];
    const streams = [{ config: { name: 'S', num_replicas: 3 }, publish: { rate: 5 } }];
    const { summary } = await runHarmed({ streams, faults });
    expect(summary.verdict).toBe('held');
    expect(summary.notTestedByStream['S']).not.toContain(SKIPPABLE.writes);
  });

  it.concurrent('do not wait for the follower of a single replica', async () => {
    const faults = [{ kill: 'follower', at: '1s' }];
    const { summary } = await runHarmed({ streams: [{ config: { name: 'S' } }], faults });
    expect(summary).toMatchObject({
      verdict: 'uncovered',
      faults: [{ reason: 'S has one replica, and so no follower' }],
    });
  });

  it.concurrent('depose no leader that another fault keeps away', async () => {
    const { summary } = await runHarmed({
      streams: [{ config: { name: 'S', num_replicas: 3 } }],
      faults: [
        { id: 'cut', partition: 'isolate:leader', at: '100ms', for: '30s' },
        { freeze: 'leader', after: 'cut', delay: '1ms', for: '12s' },
      ],
    });
    expect(summary.faults[1]).toMatchObject({ status: 'installed', deposed: [] });
  });

  it.concurrent('end a freeze with its process, and reload only a server that runs', async () => {
    const { summary } = await runHarmed({
      servers: 1,
      streams: [{ config: { name: 'S' } }],
      faults: [
        { id: 'frozen', freeze: 'r1', at: '1ms', for: '25s' },
        { reload: 'r1', after: 'frozen', delay: '1ms' },
        { killAll: true, after: 'frozen', delay: '3s', restartAfter: '2s' },
      ],
    });
    const [freeze, reload, kill] = summary.faults;
    expect(summary.verdict).toBe('held');
    expect(freeze!.atMs! + freeze!.forMs!).toBeLessThan(kill!.atMs! + kill!.forMs!);
    expect(reload!.atMs).toBeGreaterThan(kill!.atMs!);
  });

  it.concurrent('do not count a freeze that a kill has cut short', async () => {
    const { summary, events } = await runHarmed({
      servers: 1,
      streams: [{ config: { name: 'S' } }],
      faults: [
        { id: 'frozen', freeze: 'r1', at: '1ms', for: '5s' },
        { kill: 'r1', after: 'frozen', delay: '1ms', restartAfter: '1ms' },
      ],
    });
    const { forMs, wasCutShort = false } = summary.faults[0]!;
    expect(wasCutShort).toBe(forMs! < 2_000);
    expect(summary.notTestedByStream['S']!.includes('freeze')).toBe(wasCutShort);
    expect(statesIn(events, 'freeze')).toEqual(['installed', 'healed']);
  });

  it('keep a killed leader down until the others work', async () => {
    const faults = [{ kill: 'leader', at: '1ms' }];
    const streams = [{ config: { name: 'S', num_replicas: 3 }, consumers: ['books'] }];
    const { summary } = await runHarmed({ streams, faults });
    expect(summary.verdict).toBe('held');
    for (const topic of Object.values(OUTAGES))
      expect(summary.notTestedByStream['S']).not.toContain(topic);
  });
});
