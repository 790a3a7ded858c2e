/**
 * `lockstep merge`: combines the summaries of all shards of a sweep into one with a single verdict.
 */
import { renderSweep } from '../../sweep/report/text.js';
import { jsonLine } from '../../base/text.js';
import { readInput } from '../../io/input-file.js';
import { mergeShards } from '../../sweep/merge.js';
import { EXIT } from '../../run/types.js';
import type { SummaryFlags } from '../output-flags.js';
import { SweepFiles } from './files.js';

export interface MergeFlags extends SummaryFlags {
  readonly details?: boolean;
  readonly coverage?: boolean;
}

export async function merge(paths: readonly string[], flags: MergeFlags): Promise<number> {
  const summary = mergeShards(paths, readInput);
  using files = await SweepFiles.open(flags, paths);
  await files.ended(summary, null);
  process.stdout.write(flags.json === true ? jsonLine(summary) : renderSweep(summary, flags));
  return EXIT[summary.verdict];
}
