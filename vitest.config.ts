/**
 * The folder of a test decides when it runs. `npm test` runs the first two, in under two minutes on
 * two cores. `npm run test:all` and CI run them all.
 *
 *     test/unit                 mirrors src; needs no server and about a second a file
 *     test/integration/smoke    the main job and its step-down, on real threads
 *     test/integration/threads  clusters of worker threads, one file at a time
 *     test/integration/nats     real nats-servers
 *     test/integration/*        anything else that takes seconds: many seeds, pools, processes
 *     test/e2e                  the built command, the manual and the examples, as users run them
 *
 * Shared code is in test/support, data in test/fixtures, and programs are in test/tools.
 *
 * Unit tests load `src` itself. The others get its build in `dist`, which Node loads directly: vitest
 * turns each use of an import into a call, and that slows the simulator down.
 *
 * Test files share one process and its modules, so a test must restore any variable, working folder
 * or clock that it changes.
 */
import { fileURLToPath } from 'node:url';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';

/** Builds first, so that tests start current commands and workers. */
const BUILD = 'test/support/build.ts';
/** Prints why suites of real servers are skipped, if they are. */
const SKIP_NOTE = 'test/support/nats/skip-note.ts';

const TO_BUILD = {
  find: /^(\.\.\/)+src\//,
  replacement: fileURLToPath(new URL('dist/src/', import.meta.url)),
};
const BUILT = /\/dist\/src\//;

/** Far more than any test needs, even on a slow machine. They only end a test that hangs. */
const SHORT_LIMIT_MS = 120_000;
const LONG_LIMIT_MS = 600_000;
/** `expect.poll` ends before its test does, to report the last value. */
const POLL_LIMIT_MS = 100_000;

export default defineConfig({
  test: {
    globalSetup: BUILD,
    maxWorkers: '100%',
    projects: [
      project('unit', 0, { include: testsIn('unit'), testTimeout: SHORT_LIMIT_MS }),
      project('smoke', 1, { include: testsIn('integration/smoke'), fileParallelism: false }),
      project('integration', 2, {
        include: testsIn('integration'),
        exclude: testsIn('integration/{smoke,threads,nats}'),
      }),
      project('e2e', 2, { include: testsIn('e2e'), globalSetup: SKIP_NOTE }),
      project('threads', 3, { include: testsIn('integration/threads'), fileParallelism: false }),
      project('examples', 4, { include: ['examples/*.test.ts'] }),
      project('nats', 5, {
        include: testsIn('integration/nats'),
        globalSetup: SKIP_NOTE,
        fileParallelism: false,
      }),
    ],
  },
});

function testsIn(folder: string): string[] {
  return [`test/${folder}/**/*.test.ts`];
}

/** Projects with the same `groupOrder` run at the same time. */
function project(
  name: string,
  groupOrder: number,
  options: TestProjectInlineConfiguration['test'],
): TestProjectInlineConfiguration {
  return {
    resolve: { alias: name === 'unit' ? [] : [TO_BUILD] },
    test: {
      name,
      server: { deps: { external: [BUILT] } },
      sequence: { groupOrder },
      isolate: false,
      testTimeout: LONG_LIMIT_MS,
      hookTimeout: LONG_LIMIT_MS,
      expect: { poll: { timeout: POLL_LIMIT_MS } },
      ...options,
    },
  };
}
