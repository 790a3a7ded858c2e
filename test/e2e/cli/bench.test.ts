/** The command as a whole, with next to no work: no test asserts speed. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { loadHasher } from '../../../src/base/hasher.js';
import type { BenchResult } from '../../../src/bench/types.js';
import { benchRequest } from '../../../src/cli/bench/request.js';
import { lockstepHere } from '../../support/cli.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
afterAll(() => rmSync(dir, { recursive: true }));

describe('cli: bench', () => {
  it.each([
    [['--replicas', '4'], '--replicas: "4" is not one of 1, 3, 5, 7'],
    [['--messages', '1.5'], '--messages: "1.5" is not a whole number from 1 to 1000000000'],
    [['--size', '1KB'], '--size: "1KB" is not a size in bytes, such as 128 or 64KiB'],
    [['--size', '2MiB'], '--size: "2MiB" is not at most 1MiB'],
    [['--rate', '0'], '--rate: "0" is not a whole number from 10 to 1000000'],
    [['--skip', 'both'], '--skip: "both" is not one of entries, range'],
    [['--on', 'thread'], '--on: "thread" is not one of threads, sim, nats; did you mean threads?'],
    [['--on', 'sim', '--rate', '5'], '--rate: on sim only with a scenario'],
    [['--quick', '--thorough'], '--quick and --thorough: give one of the two'],
    [['tail-gap', '--size', '5'], '--size: the scenario has its own'],
    [['--beside', 'nats-server', '--on', 'sim'], '--beside: compares threads with servers'],
    [['--user', 'a', '--password', 'b'], '--server, --user and the like belong to --cluster'],
    [['--cluster', 'nats://a'], '--cluster belongs to --on nats'],
    [
      ['--on', 'nats', '--cluster', 'nats://a', '--allow-faults'],
      '--allow-faults needs the name of the cluster: --cluster-name NAME',
    ],
    [
      ['--on', 'nats', '--cluster', 'nats://a', '--messages', '1e8'],
      '--messages: "1e8" is not a whole number from 1 to 10000000',
    ],
    [['--only', 'gaps'], '--only: "gaps" is not one of mirror, gap, '],
    [['--runs', '0'], '--runs: "0" is not a whole number from 1 to 50'],
    [['--compare', 'nowhere.json'], '--compare: nowhere.json: no such file'],
    [['--compare', 'results'], 'is not a file; write results/bench.json'],
    [['nowhere.yaml'], 'scenario: nowhere.yaml: no such file'],
  ])('%j: one line, and nothing is started', async (flags, line) => {
    const { code, stdout, stderr } = await lockstepHere(['bench', ...flags]);
    expect([code, stdout]).toEqual([64, '']);
    expect(stderr).toMatch(/^lockstep: .+\n$/);
    expect(stderr).toContain(line);
  });

  it('beside servers: none is there', async () => {
    vi.stubEnv('LOCKSTEP_NATS_SERVER', '/nowhere');
    const { code, stderr } = await lockstepHere(['bench', '--beside', 'nats-server']);
    vi.unstubAllEnvs();
    expect(code).toBe(64);
    expect(stderr).toBe('lockstep: LOCKSTEP_NATS_SERVER: /nowhere is not a program\n');
  });

  it('beside servers: the same measurement on both is one group', async () => {
    // Any program: nothing is started.
    vi.stubEnv('LOCKSTEP_NATS_SERVER', process.execPath);
    const flags = { on: 'threads', beside: 'nats-server' } as const;
    const { groups } = benchRequest(undefined, flags, await loadHasher());
    vi.unstubAllEnvs();
    const names = groups.map((group) => group.map(({ name, on }) => `${name} ${on}`).join(', '));
    expect(names).toContain('mirror threads, mirror threads, mirror nats');
    expect(names).toContain('kill threads, kill nats');
    expect(names).toContain('gap threads, gap nats');
    expect(names).toContain('commit threads, commit nats');
  });

  it('--only, without a temporary folder: the row on disk is reported as not measured', async () => {
    vi.stubEnv('TMPDIR', join(dir, 'nowhere'));
    const request = benchRequest(undefined, { on: 'threads', only: 'mirror' }, await loadHasher());
    vi.unstubAllEnvs();
    expect(request.groups).toMatchObject([[{ figures: [{ name: 'mirror' }] }]]);
    expect(request.notMeasured).toMatchObject([{ name: 'mirror, disk' }]);
  });

  it('compared with an earlier result: virtual time has not changed', async () => {
    const [before, now] = [join(dir, 'before'), join(dir, 'now')];
    const flags = ['bench', 'tail-gap', '--on', 'sim', '--runs', '5', '--out-dir'];
    expect(await lockstepHere([...flags, before])).toMatchObject({ code: 0, stderr: '' });
    const earlier = join(before, 'bench.json');
    const { code, stdout } = await lockstepHere([...flags, now, '--compare', earlier]);
    const result = JSON.parse(readFileSync(join(now, 'bench.json'), 'utf8')) as BenchResult;
    expect(result.comparison!.figures).toMatchObject([{ name: 'mirror', change: 'none' }]);
    // A machine that has other things to do than a moment ago leaves it open.
    const isSteady = result.comparison!.verdict === 'notSlower';
    expect(code).toBe(isSteady ? 0 : 2);
    expect(stdout).toContain(isSteady ? `not slower than ${earlier}` : 'unclear: the machine');
    const [{ samples }] = result.figures as [BenchResult['figures'][0]];
    const few = { ...result, figures: [{ ...result.figures[0], samples: samples.slice(0, 1) }] };
    writeFileSync(earlier, JSON.stringify(few));
    const refused = await lockstepHere([...flags, now, '--compare', earlier]);
    expect(refused.code).toBe(64);
    expect(refused.stderr).toContain('1 run of a measurement cannot show a difference');
  });

  it('threads: every figure, on the terminal and in a file', async () => {
    const flags = ['--quick', '--messages', '1000', '--out-dir', dir];
    const { code, stdout, stderr } = await lockstepHere(['bench', ...flags]);
    expect([code, stderr]).toEqual([0, '']);
    const atRest = ['mirror, disk', 'mirror', 'gap', 'gap as range', 'commit', 'commit p99'];
    const struck = ['step-down', 'kill', 'freeze', 'partition'];
    const first = stdout.split('\n').map((line) => line.split(/ {2,}/)[0]);
    expect(first.slice(0, 7)).toEqual(['3 replicas on threads; one run of each', ...atRest]);
    expect(first).toEqual(expect.arrayContaining([...struck, 'slow disk', 'latency']));
    const result = JSON.parse(readFileSync(join(dir, 'bench.json'), 'utf8')) as BenchResult;
    expect(stdout).toContain(`wrote ${join(dir, 'bench.json')} and ${join(dir, 'report.html')}`);
    expect(readFileSync(join(dir, 'report.html'), 'utf8')).toContain('"title":"step-down"');
    expect(result).toMatchObject({ schema: 1, verdict: 'held', work: { messages: 1_000 } });
    expect(result.figures.map(({ name }) => name)).toEqual(expect.arrayContaining(atRest));
    expect(result.faults.map(({ name, lost }) => [name, lost])).toEqual(
      expect.arrayContaining(struck.map((name) => [name, 0])),
    );
    expect(result.figures.filter(({ median }) => !(median > 0))).toEqual([]);
  });

  it('a scenario: its throughput, and each of its faults', async () => {
    const { code, stdout } = await lockstepHere(['bench', 'main-job', '--quick', '--json']);
    const { figures, scenario } = JSON.parse(stdout) as BenchResult;
    expect([code, scenario]).toEqual([0, 'main-job']);
    expect(figures.map(({ name }) => name)).toContain('mirror');
    expect(figures.length).toBeGreaterThan(1);
  });

  it('sim: how fast virtual time is', async () => {
    const { code, stdout } = await lockstepHere(['bench', '--on', 'sim', '--quick', '--quiet']);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^seeds .* seeds\/s /);
  });
});
