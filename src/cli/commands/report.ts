/** `lockstep report`: writes the HTML report for a file of events, even from an earlier release. */
import type { Command } from 'commander';
import { PLAIN_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';

export function addReportCommand(program: Command): void {
  const command = program
    .command('report')
    .description('write the HTML report of a run from its events')
    .argument('<file>', 'events.ndjson or another file of events, or the folder of a run')
    .option(
      '--out <file>',
      'the output file, or - for standard output; default: next to the events',
    )
    .action(async (path: string, { out }: { readonly out?: string }) => {
      const { report } = await import('../report.js');
      await report(path, out);
    });
  withHelp(
    command,
    [['the report of a run that was killed', 'report out/events.ndjson']],
    PLAIN_CODES,
  );
}
