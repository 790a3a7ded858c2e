/** The JUnit report for `--junit`. */
import { basename, dirname, join } from 'node:path';
import { LockstepError } from '../base/errors.js';
import { DRIVER_FOLDERS, isOurs } from '../io/layout.js';
import {
  cannotWrite,
  checkOutputFile,
  isSameFile,
  OutputFile,
  realPlace,
} from '../io/output-file.js';
import { shownPath } from '../io/source.js';
import type { SummaryFlags } from './output-flags.js';
import { warn } from './warn.js';

export type JunitFlags = Pick<SummaryFlags, 'junit'>;

/** The other files that the command reads and writes. */
export interface OtherFiles {
  readonly reads?: readonly string[];
  /** The folder of --out-dir, which exists. */
  readonly outDir?: string | undefined;
  /** The file of --resume. */
  readonly resume?: string | undefined;
}

/**
 * Null: no report was requested. Errors: usage, before anything starts, if the file cannot be
 * written, or if the command uses it for something else.
 */
export function junitFile(flags: JunitFlags, others: OtherFiles = {}): OutputFile | null {
  const { junit } = flags;
  if (junit === undefined) return null;
  const { reads = [], outDir, resume } = others;
  if (reads.some((path) => isSameFile(path, junit))) throw taken(junit, 'is read by this command');
  checkOutputFile('--junit', junit);
  const place = realPlace(junit);
  if (outDir !== undefined && isKeptIn(outDir, place)) {
    throw taken(junit, 'has the name of a file of --out-dir');
  }
  if (resume !== undefined && realPlace(resume) === place)
    throw taken(junit, 'is the file of --resume');
  return checkedJunitFile(flags);
}

/** Whether lockstep itself keeps a file of that name in the folder, or in that of a driver. */
function isKeptIn(outDir: string, place: string): boolean {
  const folder = realPlace(outDir);
  const folders = [folder, ...DRIVER_FOLDERS.map((driver) => join(folder, driver))];
  return folders.includes(dirname(place)) && isOurs(basename(place).toLowerCase());
}

function taken(junit: string, why: string): LockstepError {
  return new LockstepError('usage', `--junit: ${shownPath(junit)} ${why}; name another file`);
}

/**
 * For a command that checked the file before it started. From then on a failure is only a warning.
 */
export function checkedJunitFile({ junit }: JunitFlags): OutputFile | null {
  if (junit === undefined) return null;
  return new OutputFile(junit, (error) => {
    warn(cannotWrite('--junit', junit, error).message);
  });
}
