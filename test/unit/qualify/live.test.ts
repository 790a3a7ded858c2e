/** `lockstep nats scenario` on a folder of descriptions. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseSource } from '../../../src/io/source.js';
import { planStreams } from '../../../src/qualify/plan.js';
import { lockstepHere } from '../../support/cli.js';

const JOBS = { config: { name: 'JOBS', subjects: ['jobs.*'], description: 'private' } };
const MAIL = { stream_name: 'JOBS', config: { durable_name: 'mail', ack_policy: 'none' } };

function describing(files: readonly object[], ...words: string[]): ReturnType<typeof lockstepHere> {
  const folder = mkdtempSync(join(tmpdir(), 'lockstep-infos-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [at, file] of files.entries())
    writeFileSync(join(folder, `${at}.json`), JSON.stringify(file));
  return lockstepHere(['nats', 'scenario', '--folder', folder, ...words]);
}

it('gives each stream its consumers and workloads, and names what it leaves out', async () => {
  const copies = [
    { config: { name: 'A', mirror: { name: 'B' } } },
    { config: { name: 'B', sources: [{ name: 'JOBS', opt_start_seq: 5 }] } },
  ];
  const { code, stdout } = await describing([MAIL, JOBS, ...copies]);
  const options = { readFile: () => '', canUpgrade: false };
  const { streams } = planStreams(parseSource(stdout, 'ours.yaml'), options);
  expect([code, streams]).toMatchObject([
    0,
    [
      {
        config: { name: 'JOBS' },
        consumers: [{ name: 'mail', replaced: ['ack_policy'] }],
        workloads: ['compareAndSet', 'deletes', 'lifecycle'],
      },
      { config: { name: 'B' }, workloads: [] },
    ],
  ]);
  expect(stdout).toMatch(/^# left out: A: mirror: B is a copy itself/);
  expect(stdout).not.toContain('private');
});

it.each<[object[], string[], string]>([
  [[], [], 'has no .json file; save the output of nats stream info'],
  [[{}], [], '0.json names no stream'],
  [[MAIL], [], 'no file describes the stream of'],
  [[JOBS, JOBS], [], 'the same stream as another file'],
  [[JOBS], ['NONE'], 'a stream of the folder'],
  [[JOBS], ['--context', 'prod'], 'not with --folder'],
])('%j with %j is refused', async (files, words, text) => {
  const { code, stderr } = await describing(files, ...words);
  expect([code, stderr]).toEqual([64, expect.stringContaining(text)]);
});
