/**
 * Tests, and how long they may take. `npm test` plays the fast tests, which together
 * take a minute on two cores. `npm run test:all` plays every test, and CI does.
 *
 * Where a new test belongs:
 *
 * - It needs at most a process or a few threads: the folder of test/ with the name of its source.
 * - It plays clusters of threads: test/threads. One file at a time has the cores to itself.
 * - It needs real nats-servers for more than a moment: one of the folders in SERVERS.
 * - It takes more than a second of processor time: `it(title, { tags: 'slow' }, ...)`, and beside it
 *   a smaller one that shows the same fault, without the tag.
 *
 * A test waits for a state, never for a time, and asserts no speed: it passes on a machine that is
 * four times slower and busy with something else. Test files share one process and its modules, so
 * a test must restore any variable, working folder or clock that it changes.
 */
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';

const THREADS = suites('threads');
const SERVERS = suites('nats-driver', 'servers');

/** Builds first, so that tests start current commands and workers. */
const BUILD = 'test/build.ts';
/** Prints why suites of real servers are skipped, if they are. */
const SKIP_NOTE = 'test/nats/setup.ts';

/** Far more than any test needs, even on a slow machine. It only ends a test that hangs. */
const LIMIT_MS = 120_000;
const TAGS = [
  { name: 'slow', description: 'left out by `npm test`', timeout: 5 * LIMIT_MS, priority: 1 },
];
/** `expect.poll` ends before its test does, to report the last value. */
const POLLS = { poll: { timeout: (5 * LIMIT_MS) / 6 } };
const EACH = {
  ...{ isolate: false, tags: TAGS },
  ...{ testTimeout: LIMIT_MS, hookTimeout: LIMIT_MS, expect: POLLS },
};

export default defineConfig({
  test: {
    globalSetup: BUILD,
    maxWorkers: '100%',
    projects: [
      project('parallel', {
        include: ['test/**/*.test.ts'],
        exclude: [...THREADS, ...SERVERS],
        globalSetup: SKIP_NOTE,
        sequence: { groupOrder: 0 },
      }),
      project('threads', {
        include: THREADS,
        fileParallelism: false,
        sequence: { groupOrder: 1 },
      }),
      project('examples', {
        include: ['examples/*.test.ts'],
        sequence: { groupOrder: 2 },
      }),
      project('servers', {
        include: SERVERS,
        globalSetup: SKIP_NOTE,
        fileParallelism: false,
        testTimeout: 5 * LIMIT_MS,
        sequence: { groupOrder: 3 },
      }),
    ],
  },
});

function suites(...folders: string[]): string[] {
  return folders.map((folder) => `test/${folder}/**/*.test.ts`);
}

function project(
  name: string,
  test: TestProjectInlineConfiguration['test'],
): TestProjectInlineConfiguration {
  return { test: { ...EACH, name, ...test } };
}
