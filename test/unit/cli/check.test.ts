import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { allNames } from '../../../src/cli/packaged.js';
import { lockstepHere } from '../../support/cli.js';

const dir = mkdtempSync(join(tmpdir(), 'lockstep-check-'));
afterAll(() => rmSync(dir, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());

function scenario(name: string, body: string): string {
  const file = join(dir, name);
  writeFileSync(file, `version: 1\nname: a\n${body}\n`);
  return file;
}

const ORIGIN = 'origin: { synthetic: { messages: 9 } }';

describe('cli: check', () => {
  it('accepts every packaged scenario, also without a server', async () => {
    vi.stubEnv('LOCKSTEP_NATS_SERVER', join(dir, 'none'));
    const { code, stdout, stderr } = await lockstepHere(['check', ...allNames()]);
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toContain(
      'valid: tail-gap: 3 replicas, 0 faults; runs on threads, sim and nats\n',
    );
    expect(stdout).toContain(
      'valid: nats/rolling-upgrade: 5 streams, 3 faults; runs on nats with --upgrade-to\n',
    );
  });

  it('names only the drivers that can run the scenario', async () => {
    const seven = scenario('seven.yaml', `${ORIGIN}\nreplicas: 7`);
    const reload = scenario('reload.yaml', `${ORIGIN}\nfaults: [{ reload: leader, at: 1s }]`);
    const { stdout } = await lockstepHere(['check', seven, reload]);
    expect(stdout.match(/runs on .*/g)).toEqual(['runs on threads and sim', 'runs on nats']);
  });

  it('leaves out a driver that refuses the origin, and says what the others need or leave out', async () => {
    const gapped = (after: number): string =>
      scenario(
        `gap-${after}.yaml`,
        `origin: { synthetic: { messages: 9, gaps: [{ after: ${after}, count: 3000000 }] } }`,
      );
    const upgrade = scenario('upgrade.yaml', `${ORIGIN}\nfaults: [{ upgrade: leader, at: 1s }]`);
    const files = [gapped(5), gapped(0), upgrade, 'scenarios/found/chunk-in-a-clog.yaml'];
    const { stdout } = await lockstepHere(['check', ...files]);
    expect(stdout.match(/(?<=runs on ).*/g)).toEqual([
      'threads and sim',
      'threads, sim and nats',
      'nats with --upgrade-to',
      'threads (2 faults cannot happen there), sim and nats (4 faults cannot happen there)',
    ]);
  });

  it.each([
    'origin: { module: { path: absent.mjs } }',
    'origin: { nats: { url: "nats://127.0.0.1:1", stream: A, creds: absent.creds } }',
    'origin: { nats: { url: "nats://127.0.0.1:1", stream: A, tlsCa: absent.pem } }',
  ])('refuses a missing file: %s', async (origin) => {
    const { code, stderr } = await lockstepHere(['check', scenario('needs.yaml', origin)]);
    expect([code, stderr]).toEqual([64, expect.stringContaining('absent.')]);
  });

  it('accepts replay files of both formats', async () => {
    const files = ['credit-lost.json', 'chunk-in-a-clog.yaml'];
    const { code, stdout } = await lockstepHere([
      'check',
      ...files.map((file) => `scenarios/found/${file}`),
    ]);
    expect([code, stdout.match(/^valid/gm)?.length]).toEqual([0, 2]);
  });

  it('prints one line for each wrong file, and checks the others', async () => {
    const wrong = [
      scenario('key.yaml', `${ORIGIN}\nreplica: 3`),
      scenario('stream.yaml', 'streams: [{ config: { name: A, num_replicas: 5 } }]'),
      scenario('nowhere.yaml', `${ORIGIN}\nreplicas: 7\nfaults: [{ reload: leader, at: 1s }]`),
      'missing.yaml',
    ];
    const { code, stdout, stderr } = await lockstepHere(['check', ...wrong, 'tail-gap']);
    expect(code).toBe(64);
    expect(stdout).toMatch(/^valid: tail-gap: .*\n$/);
    expect(stderr.trimEnd().split('\n')).toEqual([
      expect.stringMatching(/key\.yaml:4.*did you mean replicas\?/),
      expect.stringMatching(/stream\.yaml:3.*5 replicas need as many servers/),
      expect.stringMatching(/nowhere\.yaml:5.*reload cannot happen on threads/),
      expect.stringMatching(/missing\.yaml: no such file/),
    ]);
  });
});
