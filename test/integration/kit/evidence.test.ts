/** What is left of tests that fail, as a run of vitest over `failing/` shows it. */
import { execFile } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { startCluster } from '../../../src/kit/cluster/cluster.js';
import { Evidence, eventLines } from '../../../src/kit/vitest/evidence.js';
import { addLines, nextErrorOf } from '../../../src/kit/vitest/test-error.js';

interface Report {
  readonly testResults: readonly {
    readonly name: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

const FAILING = 'test/support/vitest/failing';
const dir = mkdtempSync(join(tmpdir(), 'lockstep-failing-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** Runs them with `dir` as the current folder, and gives the text of each error by its test. */
async function failures(): Promise<ReadonlyMap<string, readonly string[]>> {
  const { VITEST: _, ...environment } = process.env;
  const config = [`--root=${resolve('.')}`, `--config=${FAILING}/vitest.config.ts`];
  const words = [resolve('node_modules/vitest/vitest.mjs'), 'run', ...config, '--reporter=json'];
  const stdout = await new Promise<string>((done) => {
    const options = { cwd: dir, env: environment, maxBuffer: 64 << 20 };
    execFile(process.execPath, words, options, (_error, text) => done(text));
  });
  const { testResults } = JSON.parse(stdout.slice(stdout.indexOf('{'))) as Report;
  return new Map(
    testResults.flatMap(({ name, assertionResults }) =>
      assertionResults.map(({ fullName, failureMessages }) => [
        `${name.endsWith('one.fails.ts') ? 'one' : 'other'}: ${fullName}`,
        failureMessages,
      ]),
    ),
  );
}

function kindsIn(path: string): string[] {
  const lines = readFileSync(join(dir, path), 'utf8').trimEnd().split('\n');
  return lines.map((line) => (JSON.parse(line) as { kind: string }).kind);
}

describe('vitest: evidence of tests that fail', () => {
  let errors: ReadonlyMap<string, readonly string[]>;
  beforeAll(async () => {
    copyFileSync('scenarios/a3-one-deleted.yaml', join(dir, 'ten.yaml'));
    errors = await failures();
  });
  const pathsIn = (text: string): string[] =>
    [...text.matchAll(/^events: (.+)$/gm)].map(([, path]) => path!);

  it.each([
    ['one', 'a cluster a step-down', 'a-step-down'],
    ['other', 'a cluster a step-down', 'a-step-down'],
    ['one', 'a cluster another expectation', 'another-expectation'],
    ['one', 'a cluster its time is up', 'its-time-is-up'],
    ['one', 'a cluster its time is up before it stands', 'its-time-is-up-before-it-stands'],
    ['one', 'ten.yaml on sim', 'ten-yaml-on-sim'],
  ])('%s: %s: seed, command and events', (file, name, folder) => {
    const texts = errors.get(`${file}: ${name}`)!;
    for (const [at, text] of texts.entries()) {
      const again = at === 0 ? '' : `-retry-${at}`;
      expect(text).toMatch(/^on sim, seed 1\b/m);
      expect(text).toContain(
        `\nreplay: LOCKSTEP_SEED=1 LOCKSTEP_ON=sim npx vitest run ${FAILING}/${file}.fails.ts -t '^`,
      );
      const [path, ...more] = pathsIn(text);
      expect(more).toEqual([]);
      expect(path).toMatch(
        new RegExp(`^\\.lockstep/${folder}-[0-9a-f]{8}${again}/events\\.ndjson$`),
      );
      const kinds = kindsIn(path!);
      expect([kinds[0], kinds[1], kinds.at(-1)]).toEqual(['run', 'config', 'summary']);
    }
  });

  it('a time-out names the wait that it cut short', () => {
    const [text] = errors.get('one: a cluster its time is up')!;
    expect(text).toContain('\npass was still waiting when the test ended\non sim, seed 1\n');
  });

  it('each try has its own files; a passing try leaves none', () => {
    expect(errors.get('one: a cluster another expectation')).toHaveLength(2);
    expect(errors.get('one: a cluster passes')).toEqual([]);
    expect(readdirSync(join(dir, '.lockstep'))).toHaveLength(7);
  });

  it('a fault that the test injects is among the events', () => {
    const [text] = errors.get('one: a cluster a step-down')!;
    expect(kindsIn(pathsIn(text!)[0]!)).toContain('fault');
  });
});

describe('vitest: evidence', () => {
  it('of one run: its events, and the lines that name it', async ({ task }) => {
    const cluster = await startCluster({ on: 'sim', origin: { synthetic: { messages: 5 } } });
    const before = process.cwd();
    process.chdir(dir);
    try {
      await cluster.caughtUp();
      await cluster.close();
      const lines = await eventLines(cluster, task);
      expect(lines).toEqual([
        expect.stringMatching(/^events: \.lockstep\/of-one-run-its-events-[a-z-]+-[0-9a-f]{8}\//),
        expect.stringMatching(/^report: .*\/report\.html$/),
      ]);
      const kinds = kindsIn(lines[0]!.slice('events: '.length));
      expect([kinds[0], kinds[1], kinds.at(-1)]).toEqual(['run', 'config', 'summary']);
      expect(await eventLines(cluster, task)).toEqual(lines);
    } finally {
      process.chdir(before);
    }
  });

  it('a folder that cannot be written: a line that says so', async () => {
    const before = process.cwd();
    const other = join(dir, 'other');
    mkdirSync(other);
    writeFileSync(join(other, '.lockstep'), '');
    process.chdir(other);
    try {
      const evidence = await Evidence.open(undefined);
      evidence.event({ kind: 'firstDelivery', atMs: 0 });
      const text = /^events: not complete: \.lockstep\S+: cannot be written to \(ENOTDIR.+\)$/;
      expect(evidence.lines).toEqual([expect.stringMatching(text)]);
      evidence.close(false);
    } finally {
      process.chdir(before);
    }
  });

  it('a remark of several lines is not added to an error that has it', () => {
    const message = 'shop ended with code 1; its log ends with:\n  | ready\n  | no database';
    const error = { message };
    addLines(error, [message]);
    expect(error).toEqual({ message });
  });

  it('lines go with the first error that is new, for every reporter', () => {
    const errors = [{ message: 'of an earlier try' }];
    const task = { result: { errors } } as unknown as TestContext['task'];
    const next = nextErrorOf(task);
    expect(next()).toBe(undefined);
    // As vitest makes that of a time-out: its stack has another text.
    const stack = 'Error: STACK_TRACE_ERROR\n    at test (a.ts:1:2)';
    errors.push({ message: 'timed out\non sim, seed 3: held', stack } as (typeof errors)[0]);
    addLines(next()!, ['on sim, seed 3', 'replay: again', 'events: there']);
    const message = 'timed out\non sim, seed 3: held\nreplay: again\nevents: there';
    expect(next()).toEqual({ message, stack: `Error: ${message}\n    at test (a.ts:1:2)` });
  });
});
