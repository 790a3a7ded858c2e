/** Scenarios with `streams` on real servers, through the commands. The bugs are those of releases. */
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Json } from '../../../../src/base/json.js';
import { findServer } from '../../../../src/nats/servers/binary.js';
import type { Comparison } from '../../../../src/qualify/report/compare.js';
import type { StreamsSweepSummary } from '../../../../src/qualify/report/sweep.js';
import type { StreamsSummary } from '../../../../src/qualify/run.js';
import { untestedLines } from '../../../../src/report/untested.js';
import { CHANGED_BLOCKS, MIXED_WORK } from '../../../../src/qualify/untested.js';
import { lockstep, type Ended } from '../../../support/cli.js';
import { blockOf, shapeOf } from '../../../support/docs/blocks.js';
import { onServers } from '../../../support/nats/runs.js';

const WITH_8152 = process.env['LOCKSTEP_NATS_SERVER_2_14_0'];
const FIXED = process.env['LOCKSTEP_NATS_SERVER_2_14_1'];
const lacksVersions = !(WITH_8152 && FIXED) && process.env['LOCKSTEP_REQUIRE_NATS'] !== '1';
const ONE = [{ config: { name: 'S' } }];

const root = mkdtempSync(join(tmpdir(), 'lockstep-streams-'));
afterAll(() => rmSync(root, { recursive: true }));

function fileOf(text: string): string {
  const path = join(mkdtempSync(join(root, 'in-')), 'file');
  writeFileSync(path, text);
  return path;
}

function scenarioOf(fields: object): string {
  const plain = { version: 1, name: 'a test', servers: 1, duration: '1s', streams: ONE };
  return fileOf(JSON.stringify({ ...plain, ...fields }));
}

async function command(words: readonly string[]): Promise<Ended & { dir: string; json: unknown }> {
  const dir = mkdtempSync(join(root, 'out-'));
  const ended = await lockstep([...words, '--out-dir', dir, '--junit', join(dir, 'junit.xml')]);
  const isWritten = readdirSync(dir).includes('summary.json');
  const json: unknown = isWritten && JSON.parse(readFileSync(join(dir, 'summary.json'), 'utf8'));
  return { ...ended, dir, json };
}

/** A server behind a shell script, whose `$server` is the real one. */
function wrapped(script: string): string {
  const head = `#!/bin/sh\nserver='${findServer(process.env)!}'\n[ "$1" = --version ] && exec "$server" "$1"`;
  const path = fileOf(`${head}\n${script}\n`);
  chmodSync(path, 0o755);
  return path;
}

function run(scenario: string, ...flags: string[]): ReturnType<typeof command> {
  return command(['run', scenario, '--on', 'nats', ...flags]);
}

/** The streams in which a server was elected after its own upgrade, and before the third. */
function leadersBeforeLastUpgrade(dir: string): unknown[] {
  const lines = readFileSync(join(dir, 'events.ndjson'), 'utf8').trim().split('\n');
  const upgraded = new Set<unknown>();
  return lines.flatMap((line) => {
    const { kind, slot, stream, consumer } = JSON.parse(line) as Json;
    if (kind === 'fault') upgraded.add(slot);
    const isMixed = upgraded.has(slot) && upgraded.size < 3;
    return kind === 'leader' && consumer === null && isMixed ? [stream] : [];
  });
}

onServers('streams on servers', () => {
  it.skipIf(lacksVersions).concurrent(
    '2.14.0 has the bug of 8152, and 2.14.1 does not',
    async () => {
      const words = ['nats', 'compare', WITH_8152!, FIXED!, 'nats/refused-skip'];
      const { code, json, stdout, dir } = await command([
        ...words,
        '--runs',
        '1',
        '--max-runs',
        '1',
      ]);
      const report = 'replay-nats-refused-skip-old-1.html';
      const textOf = (name: string): string => readFileSync(join(dir, name), 'utf8');
      expect(textOf('report.html')).toContain(`{"text":"1 of 1 (stuck)","link":"${report}"}`);
      expect(textOf(report)).toContain('"servers":["nats-server 2.14.0"]');
      expect(textOf(report)).toContain('--nats-server 2.14.0');
      const cells = [
        { failed: 1, symptoms: ['stuck'], report },
        { held: 1, report: null },
      ];
      expect((json as Comparison).rows).toMatchObject([{ result: 'no worse', cells }]);
      expect(code).toBe(0);
      const shown = blockOf('README.md', 'no worse').split('\n').slice(1, 4);
      // One run cannot show that a version is better.
      const shapes = shapeOf(stdout.replace(/^no worse +nats/m, 'better nats'));
      expect(shapes.slice(1, 4)).toEqual(shapeOf(shown.join('\n')));
    },
  );

  it.concurrent('a mirror that was full for a moment shifts its sequences', async () => {
    // If two refused messages reach the mirror at once, it gets stuck instead.
    const flags = ['--on', 'nats', '--seeds', '3'];
    const { code, json } = await command(['sweep', 'nats/full-mirror', ...flags]);
    const { seeds, findings } = json as StreamsSweepSummary;
    expect(seeds.map(({ heldStreams }) => heldStreams)).toEqual([1, 1, 1]);
    expect(findings).toContainEqual(
      expect.objectContaining({ symptom: 'shifted', stream: 'MIRROR' }),
    );
    expect(code).toBe(1);
  });

  it.concurrent('a sweep shrinks a loss to its stream and fault, and keeps the evidence', async () => {
    const streams = [...ONE, { config: { name: 'OTHER' } }];
    const faults = [
      { reload: 'r1', at: '1ms' },
      { truncate: 'r1', stream: 'S', at: '1s', restartAfter: '10ms' },
    ];
    const scenario = scenarioOf({ streams, faults });
    const { code, json, dir } = await command([
      'sweep',
      scenario,
      '--on',
      'nats',
      '--seeds',
      '1',
      '--shrink',
    ]);
    const shrunk = { failed: 5, repeats: 5, isMinimal: true };
    const smallest = { streams: [{ name: 'S' }], faults: [{ kind: 'truncate' }] };
    const { findings } = json as StreamsSweepSummary;
    expect(findings).toMatchObject([{ symptom: 'lost', shrunk, run: smallest }]);
    expect(code).toBe(1);
    const name = 'lost-stream-1-replica-1';
    const read = (file: string): string => readFileSync(join(dir, file), 'utf8');
    expect(read(`replay-${name}.yaml`)).toMatch(/^# violated on nats-server \d/);
    expect(read(`log-${name}-n1.txt`)).toContain('Starting nats-server');
    expect(read(`log-${name}-n1-config.txt`)).toContain('password: "***"');
    expect(read('junit.xml')).toContain('failures="1"');
  });

  it.skipIf(lacksVersions).concurrent(
    'a rolling upgrade restarts each server with the new binary',
    async () => {
      const flags = ['--nats-server', WITH_8152!, '--upgrade-to', FIXED!];
      const { json, dir } = await run('nats/rolling-upgrade', ...flags);
      const { verdict, faults, streams, endedOn, notTestedByStream } = json as StreamsSummary;
      expect(faults.map(({ server }) => server)).toEqual(['n1', 'n2', 'n3']);
      expect(endedOn).toEqual({ n1: '2.14.1', n2: '2.14.1', n3: '2.14.1' });
      expect(streams.map(({ servers }) => servers.length)).toEqual([3, 3, 1, 3, 3]);
      expect(verdict).toBe('held');
      // On a busy machine a leader may not last through its wait, so the servers' logs have to show it.
      const leaders = leadersBeforeLastUpgrade(dir);
      for (const name of ['ORDERS', 'MIRROR', 'LATEST', 'CACHE'])
        if (!notTestedByStream[name]!.includes(MIXED_WORK)) expect(leaders).toContain(name);
    },
  );

  it.skipIf(lacksVersions).concurrent.each([['run'], ['sweep', '--on', 'nats', '--seeds', '1']])(
    '%s warns of a second version that no fault starts',
    async (...words) => {
      const flags = ['--nats-server', WITH_8152!, '--upgrade-to', FIXED!];
      const { code, stderr } = await command([...words, scenarioOf({}), ...flags]);
      expect([code, stderr]).toEqual([0, expect.stringContaining('no fault is an upgrade')]);
    },
  );

  it.concurrent('an empty origin with first_seq gets a message before its copy needs one', async () => {
    const streams = [
      { config: { name: 'S', first_seq: 1_000 } },
      { config: { name: 'ALL', sources: [{ name: 'S' }] } },
    ];
    const { code, stdout } = await run(scenarioOf({ streams }));
    expect([code, stdout]).toEqual([0, expect.stringContaining('2 of 2 passed')]);
  });

  it.concurrent('a stream in memory promises nothing beyond its only server', async () => {
    const streams = [...ONE, { config: { name: 'M', storage: 'memory' } }];
    const faults = [{ stop: 'r1', at: '500ms' }];
    const { code, json } = await run(
      scenarioOf({ streams, faults, expect: { stallAtMost: '5s' } }),
    );
    const verdicts = (json as StreamsSummary).streams.map(({ verdict }) => verdict);
    expect([code, verdicts]).toEqual([2, ['held', 'inconclusive']]);
  });

  it.concurrent('a mirror need not hold what expired while it was blocked', async () => {
    const streams = [
      { config: { name: 'S', max_age: 5e9 }, publish: { size: 200 } },
      { config: { name: 'M', mirror: { name: 'S' }, max_msg_size: 100 } },
    ];
    const { json } = await run(scenarioOf({ streams, duration: '8s' }));
    const [, mirror] = (json as StreamsSummary).streams;
    expect(mirror!.symptom).toBeNull();
    if (mirror!.verdict === 'held') expect(mirror!.removedByLimits).toBeGreaterThan(0);
  });

  it.concurrent('a stream that takes only small messages after a restart is unavailable', async () => {
    const smaller = wrapped(
      `mkdir "$2.started" 2>/dev/null || echo 'max_payload: 2KB' >> "$2"; exec "$server" "$@"`,
    );
    const scenario = scenarioOf({
      streams: [{ config: { name: 'S' }, publish: { size: [16, '4KiB'], rate: 100 } }],
      faults: [{ stop: 'r1', at: '1s', restartAfter: '1ms' }],
      expect: { stallAtMost: '5s' },
    });
    const { json, dir } = await run(scenario, '--nats-server', smaller);
    const reasons = [expect.stringContaining('a message of 4,096 bytes')];
    expect(json).toMatchObject({
      verdict: 'stalled',
      streams: [{ symptom: 'unavailable', reasons }],
    });
    const stacks = readdirSync(dir).find((name) => name.endsWith('-n1-stacks.txt'));
    expect(readFileSync(join(dir, stacks!), 'utf8')).toMatch(/^goroutine \d+/);
  });

  it.concurrent('a fault meets only the streams that have a copy on its server', async () => {
    const faults = ['r1', 'r2', 'r3'].map((reload) => ({ reload, stream: 'S', at: '1ms' }));
    const { code, json } = await run(scenarioOf({ servers: 3, faults }));
    const summary = json as StreamsSummary;
    expect(summary.faults.flatMap(({ met }) => met)).toEqual(['S']);
    expect([code, summary.reasons.length]).toEqual([4, 2]);
  });

  it.concurrent.each([
    ['a fault', { stop: 'r1', at: '500ms', restartAfter: '1ms' }],
    ['a run at its end', { update: { max_msgs: 1e6 }, at: '500ms' }],
  ])('a crash during the orderly stop of %s is a finding', async (_, fault) => {
    const trap = `trap 'kill -9 $child; echo "panic: planted"; exit 2' TERM`;
    const crashing = wrapped(`${trap}\n"$server" "$@" & child=$!\nwait $child`);
    const { code, stdout } = await run(scenarioOf({ faults: [fault] }), '--nats-server', crashing);
    expect([code, stdout]).toEqual([1, expect.stringContaining('panic: planted')]);
  });

  it.concurrent('so is a server that hangs when it starts again', async () => {
    const hanging = wrapped(
      '[ -e "$0.started" ] && exec sleep 600\ntouch "$0.started"\nexec "$server" "$@"',
    );
    const faults = [{ kill: 'r1', at: '500ms', restartAfter: '1ms' }];
    const { code, stdout } = await run(
      scenarioOf({ faults, timeLimit: '8m' }),
      '--nats-server',
      hanging,
    );
    expect([code, stdout]).toEqual([1, expect.stringContaining('n1 does not start within 60 s')]);
  });

  it.concurrent('so is an exit with code 0 that nobody asked for', async () => {
    const trap = `trap 'kill -9 $child; echo "gives up"; exit 0' HUP`;
    const quitting = wrapped(`${trap}\n"$server" "$@" & child=$!\nwait $child`);
    const faults = [{ reload: 'r1', at: '500ms' }];
    const { code, stdout } = await run(scenarioOf({ faults }), '--nats-server', quitting);
    expect([code, stdout]).toEqual([1, expect.stringContaining('gives up')]);
  });

  it.concurrent.each([
    ['refuses its whole load', { streams: [{ config: { name: 'S', max_msg_size: 100 } }] }, 2],
    [
      'has no replica to step down to',
      { servers: 3, faults: [{ stepDown: 'leader', at: '1ms' }], timeLimit: '80s' },
      4,
    ],
    ['is updated to what it was', { faults: [{ update: { num_replicas: 1 }, at: '1ms' }] }, 4],
  ])('a stream that %s does not pass', async (_, fields, code) => {
    expect((await run(scenarioOf(fields))).code).toBe(code);
  });

  it.concurrent.each([
    ['max_byts: 1', '', /file:5: streams\[0\]: nats-server .* S[:;] .*\n$/],
    [
      '',
      'ack_polcy: all',
      /file:8: streams\[0\]\.consumers\[1\]: .* the consumer b of S[:;] .*\n$/,
    ],
  ])('a key that the server does not know has its line: %s%s', async (own, consumer, line) => {
    const head = 'version: 1\nname: a\nservers: 1\nstreams:';
    const consumers = `    consumers:\n      - a\n      - config: { name: b, ${consumer} }`;
    const { code, stderr } = await run(
      fileOf(`${head}\n  - config: { name: S, ${own} }\n${consumers}`),
    );
    expect([code, stderr]).toEqual([64, expect.stringMatching(line)]);
  });

  it.concurrent('a run that its time limit ends does not pass', async () => {
    const { code } = await run(scenarioOf({ duration: '1m' }), '--time-limit', '1s');
    expect(code).toBe(2);
  });

  it.concurrent('a run fills no further block beyond the limit of its servers', async () => {
    const config = fileOf('jetstream { max_file_store: 14MB }');
    const { code, json } = await run(scenarioOf({ fillBlocks: 1 }), '--config', config);
    expect((json as StreamsSummary).notTestedByStream['S']).toContain(CHANGED_BLOCKS);
    expect(code).toBe(0);
  });

  it.concurrent('a run fills blocks, names what it did not test, and writes the report of its events', async () => {
    const faults = [{ stop: 'r1', at: '1ms' }];
    const { code, dir, json, stdout } = await run(scenarioOf({ fillBlocks: 2, faults }));
    const { blocks, notTested } = json as StreamsSummary;
    const line = untestedLines(notTested).at(-1)!;
    expect([blocks, stdout.trimEnd().split('\n').at(-1)]).toEqual([{ S: 2 }, line]);
    expect(readFileSync(join(dir, 'junit.xml'), 'utf8')).toContain(line);
    const page = readFileSync(join(dir, 'report.html'), 'utf8');
    expect([code, page]).toEqual([0, expect.stringContaining('"kind":"stop","slot":"n1"')]);
    expect(page).toContain(line);
    expect((await lockstep(['report', dir, '--out', '-'])).stdout).toBe(page);
  });

  it.concurrent.each([
    [{ streams: [{ config: { name: 'S', max_mgs: 5 } }] }, /streams\[0\]: nats-server .*max_mgs/],
    [{ faults: [{ update: { storage: 'memory' }, at: '1ms' }] }, /faults\[0\]: .*storage type/],
  ])("%j gives the server's reason and exit 64", async (fields, reason) => {
    const { code, stderr } = await run(scenarioOf(fields), '--quiet');
    expect([code, stderr.trimEnd().split('\n')]).toEqual([64, [expect.stringMatching(reason)]]);
  });

  it.concurrent("a server's configuration applies, apart from its users and its ports", async () => {
    const lines = [
      'max_payload: 5000',
      'authorization { user: a, password: b }',
      'websocket { port: 1 }',
      'jetstream { limits { max_request_batch: 50 } }',
    ];
    const streams = [
      { config: { name: 'S' }, publish: { size: [16, 8_000] }, consumers: ['books'] },
    ];
    const { json } = await run(scenarioOf({ streams }), '--config', fileOf(lines.join('\n')));
    const [stream] = (json as StreamsSummary).streams;
    const reasons = [expect.stringContaining('no message of 8,000 bytes')];
    expect(stream).toMatchObject({ verdict: 'inconclusive', reasons });
    const refused = await run(scenarioOf({}), '--quiet', '--config', fileOf('max_paylod: 100'));
    expect([refused.code, refused.stderr]).toEqual([64, expect.stringContaining('max_paylod')]);
  });
});
