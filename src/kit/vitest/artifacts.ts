/** Records runs that failed in a test as vitest artifacts, so that reporters show and keep them. */
import { resolve } from 'node:path';
import { recordArtifact, type TestContext } from 'vitest';

const runKey: unique symbol = Symbol('lockstep:run');

/** How to repeat a run that failed in a test. */
export interface FailedRun {
  driver: string;
  seed: number;
  /** The command. */
  replay: string;
}

interface RunArtifact extends FailedRun {
  type: 'lockstep:run';
  attachments: { contentType: string; path: string }[];
}

declare module 'vitest' {
  interface TestArtifactRegistry {
    [runKey]: RunArtifact;
  }
}

/**
 * @param paths  files to keep with the test. vitest reads them relative to its project, so they are
 * made absolute.
 */
export async function recordRun(
  task: TestContext['task'],
  run: FailedRun,
  paths: readonly string[],
): Promise<void> {
  const attachments = paths.map((path) => ({ contentType: typeOf(path), path: resolve(path) }));
  await recordArtifact(task, { type: 'lockstep:run', ...run, attachments });
}

function typeOf(path: string): string {
  if (path.endsWith('.ndjson')) return 'application/x-ndjson';
  if (path.endsWith('.html')) return 'text/html';
  return path.endsWith('.json') ? 'application/json' : 'application/yaml';
}
