/** `lockstep scenarios`: lists the scenarios that come with lockstep, or prints one of them. */
import type { Command } from 'commander';
import { PLAIN_CODES } from '../exit-codes.js';
import type { ScenariosFlags } from '../scenarios.js';
import { withHelp } from './help.js';

export function addScenariosCommand(program: Command): void {
  const command = program
    .command('scenarios')
    .summary('list the packaged scenarios, or print one')
    .description('list the scenarios that come with lockstep, or print one')
    .argument('[name]', 'the scenario to print')
    .option('--json', 'print the list as one line of JSON')
    .action(async (name: string | undefined, flags: ScenariosFlags) => {
      const { scenarios } = await import('../scenarios.js');
      process.stdout.write(scenarios(name, flags));
    });
  const examples = [
    ['start your own scenario from a built-in one', 'scenarios main-job > mine.yaml'],
  ] as const;
  withHelp(command, examples, PLAIN_CODES);
}
