/** `lockstep nats scenario` on a folder of descriptions. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseSource } from '../../../src/io/source.js';
import { planStreams } from '../../../src/qualify/plan.js';
import { untestedOf, untestedTexts } from '../../../src/qualify/untested.js';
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
        consumers: [{ name: 'mail', untested: ['ack_policy'] }],
        workloads: ['compareAndSet', 'deletes', 'lifecycle'],
      },
      { config: { name: 'B' }, workloads: [] },
    ],
  ]);
  expect(stdout).toMatch(/^# left out: A: mirror: B is a copy itself/);
  expect(stdout).not.toContain('private');
});

it('takes the origin of a named copy and each lasting consumer, and a pass names the rest', async () => {
  const consumers = [
    { name: 'daily', inactive_threshold: 86_400e9 },
    { name: 'brief', inactive_threshold: 5e9 },
    { durable_name: 'JS_SRC_1', sourcing: true },
    { durable_name: 'idle', filter_subject: 'other' },
  ].map((config) => ({ stream_name: 'JOBS', config }));
  const copy = { config: { name: 'COPY', mirror: { name: 'JOBS' } } };
  const { stdout } = await describing([JOBS, copy, ...consumers], 'COPY');
  const plan = planStreams(parseSource(stdout, 'ours.yaml'), {
    readFile: () => '',
    canUpgrade: false,
  });
  expect(plan.streams).toMatchObject([
    { config: { subjects: ['jobs.*'] }, consumers: [{ name: 'daily' }] },
    { config: { name: 'COPY' } },
  ]);
  const texts = untestedTexts(untestedOf(plan, { faults: [], streams: [], blocks: {} }, new Map()));
  expect(texts[0]).toBe('idle of JOBS (left out of the scenario)');
});

it.each<[object[], string[], string]>([
  [[], [], 'has no .json file; save the output of nats stream info'],
  [[{}], [], '0.json names no stream'],
  [[MAIL], [], 'no file describes the stream of'],
  [[JOBS, JOBS], [], '1.json describes the same stream as '],
  [
    [JOBS, { config: { name: 'HITS', sealed: true } }],
    ['JOBS', 'HITS'],
    'HITS: lockstep cannot test it',
  ],
  [[JOBS], ['NONE'], 'a stream of the folder'],
  [[JOBS], ['--context', 'prod'], 'not with --folder'],
])('%j with %j is refused', async (files, words, text) => {
  const { code, stderr } = await describing(files, ...words);
  expect([code, stderr]).toEqual([64, expect.stringContaining(text)]);
});
