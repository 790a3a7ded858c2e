/** `lockstep init`: writes sample tests and a CI workflow. */
import type { Command } from 'commander';
import { PLAIN_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';

export function addInitCommand(program: Command): void {
  const command = program
    .command('init')
    .summary('write sample tests and a CI workflow')
    .description('write a scenario, a service, their tests and a CI workflow; overwrites nothing')
    .action(async () => {
      const { init } = await import('../init/init.js');
      init();
    });
  withHelp(command, [['in the folder of package.json', 'init']], PLAIN_CODES);
}
