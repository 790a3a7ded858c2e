/**
 * Describes a failed seed to the author of the test: what failed and where, the smallest run that
 * still fails, the commands to repeat it, and the files.
 */
import type { Hasher } from '../base/hasher.js';
import { canShrink, writeReplay } from '../kit/replay-files.js';
import { scenarioFile } from '../kit/scenario-file.js';
import { printable } from '../base/text.js';
import type { ReadFile } from '../scenario/parse.js';
import type { Scenario } from '../scenario/schema.js';
import type { SeedFailure } from '../verdict/sweep.js';
import type { TestFolder } from './test-folder.js';

export interface Finding {
  readonly lines: readonly string[];
  /** Files that show the failure. */
  readonly paths: readonly string[];
  /** The command that plays the smallest failing run outside of a test; null: there is none. */
  readonly replay: string | null;
}

export interface FindingOptions {
  readonly hasher: Hasher;
  readonly readFile: ReadFile;
  /** Milliseconds; null: no shrinking. */
  readonly shrinkMs: number | null;
  /** The folder for its files. */
  readonly folder: TestFolder;
}

/** @param failing  the failing scenario, including its seed */
export async function findingOf(
  failing: Scenario,
  failure: SeedFailure,
  { hasher, readFile, shrinkMs, folder }: FindingOptions,
): Promise<Finding> {
  const written = canShrink(failure)
    ? await writeReplay(failing, {
        ...{ hasher, readFile, folder: folder.output },
        shrink: { limitMs: shrinkMs ?? 0 },
      })
    : null;
  if (written === null) return { lines: [], paths: [], replay: null };
  const { paths, command, scenario, shrunk } = written;
  const found = `${shrunk}: ${printable(written.failure.text)}`;
  const script = scenarioFile(scenario, []).trimEnd().split('\n');
  const lines = [
    ...(shrinkMs === null ? [] : [found]),
    ...script.map((line) => `  ${printable(line)}`),
  ];
  return { lines, paths, replay: command };
}
