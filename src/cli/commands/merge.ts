/**
 * `lockstep merge`: combines the summaries of all shards of a sweep into one with a single verdict.
 */
import type { Command } from 'commander';
import { VERDICT_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';
import { addOutputFlags } from '../output-flags.js';
import type { MergeFlags } from '../sweep/merge.js';

export function addMergeCommand(program: Command): void {
  const command = program
    .command('merge')
    .summary('combine the shards of a sweep')
    .description('combine the summaries of the shards of a sweep')
    .argument('<file...>', 'the summaries of all shards (JSON); - for standard input')
    .option('--details', 'print the coverage by role and phase, and the faults by kind')
    .option('--coverage', 'print how often each fault was injected in each phase')
    .option('--json', 'print only the summary')
    .option('--junit <file>', 'write a JUnit report to this file')
    .option('--out-dir <dir>', 'write the summary to this folder')
    .action(async (paths: string[], flags: MergeFlags) => {
      const { merge } = await import('../sweep/merge.js');
      process.exitCode = await merge(paths, flags);
    });
  const example = ['one verdict of all shards', 'merge shard-*/summary.json'] as const;
  withHelp(addOutputFlags(command), [example], VERDICT_CODES);
}
