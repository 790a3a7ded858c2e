/** `lockstep check`: validates files without running them. */
import type { Command } from 'commander';
import { CHECK_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';

export function addCheckCommand(program: Command): void {
  const command = program
    .command('check')
    .summary('validate scenario files without running them')
    .description(
      'validate scenario files, and list the drivers that can run each. It needs no server, ' +
        'so a stream configuration that only nats-server rejects is found by lockstep run.',
    )
    .argument('<scenario...>', 'as for lockstep run, or a replay file')
    .action(async (words: string[]) => {
      const { check } = await import('../check.js');
      process.exitCode = check(words);
    });
  withHelp(command, [['every scenario in a folder', 'check faults/*.yaml']], CHECK_CODES);
}
