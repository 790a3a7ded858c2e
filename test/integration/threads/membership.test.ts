/** Members of real threads join, leave and come back, also across an interrupted run. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import { startCluster } from '../../../src/kit/cluster/cluster.js';
import { play, type PlayOptions, type PlayResult } from '../../../src/run/play.js';
import { threadsDriver } from '../../../src/drivers/threads/driver.js';
import { folder } from '../../support/core/journals.js';
import { planOf } from '../../support/threads/runs.js';

const hasher = await loadHasher();
const PATIENT = { origin: { synthetic: { messages: 200 } }, expect: { stallAtMost: '2m' } };
const WITHIN = { within: '2m' };

function playIn(
  dir: string,
  faults: readonly object[],
  more: Partial<PlayOptions> = {},
): Promise<PlayResult> {
  const journals = { dir, sync: 'always', resume: faults.length === 0 } as const;
  return play(planOf({ ...PATIENT, faults }), {
    driver: threadsDriver,
    hasher,
    replay: '',
    journals,
    ...more,
  });
}

function endOf({ summary }: PlayResult): string {
  return `${summary.verdict}: ${summary.replicas.map(({ id, last }) => `${id} ${last}`).join(', ')}`;
}

describe('threads: membership', () => {
  it.each(['threads', 'sim'] as const)(
    '%s: a member whose cuts hold everything is killed at rest, and is waited for',
    async (on) => {
      await using cluster = await startCluster({ ...PATIENT, on, log: { keep: 0 } });
      await cluster.caughtUp(WITHIN);
      await cluster.inject({ replace: 'r3' });
      await cluster.caughtUp(WITHIN);
      await cluster.inject({ kill: 'r3', restartAfter: '10ms' });
      expect(endOf(await cluster.verify())).toBe('held: r1 201, r2 201, r3 201');
    },
  );

  it.each([
    [{ wipe: 'r3', restartAfter: '1ms' }, ['r1.1', 'r2.1', 'r3.2']],
    [{ wipe: 'r2' }, ['r1.1', 'r3.1', 'r2.2']],
    [{ addReplica: 'r5' }, ['r1.1', 'r2.1', 'r3.1', 'r5.1']],
    [{ removeReplica: 'r1' }, ['r2.1', 'r3.1']],
  ])(
    '%j is interrupted at its first step, and a resumed run completes it',
    async (fault, members) => {
      const dir = folder();
      const interruption = new AbortController();
      await playIn(dir, [{ ...fault, when: { applied: 1 } }], {
        signal: interruption.signal,
        onEvent: ({ kind }) => kind === 'member' && interruption.abort(),
      });
      const whole = members
        .toSorted()
        .map((member) => `${member.slice(0, 2)} 201`)
        .join(', ');
      expect(endOf(await playIn(dir, []))).toBe(`held: ${whole}`);
      const saved: unknown = JSON.parse(readFileSync(join(dir, 'members.json'), 'utf8'));
      expect(saved).toMatchObject({ membership: { voters: members, learners: [] } });
      expect(readdirSync(dir)).toEqual(expect.arrayContaining(members));
    },
  );

  it('a replacement inherits neither the slow disk nor the freeze of its slot', async () => {
    await using cluster = await startCluster(PATIENT);
    await cluster.caughtUp(WITHIN);
    await cluster.inject({ slowDisk: 'r3', by: '10m', for: '1h' });
    await cluster.inject({ freeze: 'r3', for: '1h', when: { applied: 1 } });
    await cluster.inject({ replace: 'r3' });
    await cluster.caughtUp(WITHIN);
    expect(await cluster.inject({ kill: 'r2' })).toMatchObject({ status: 'installed' });
  });

  it('a damaged members.json is refused', async () => {
    const dir = folder();
    writeFileSync(join(dir, 'members.json'), '{"format":1,"seated":["../r1.1"]}');
    await expect(playIn(dir, [])).rejects.toMatchObject({ code: 'usage' });
  });
});
