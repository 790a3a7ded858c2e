/** `lockstep completion`: prints the completion script of a shell. */
import { Argument, type Command } from 'commander';
import type { Shell } from '../completion.js';
import { PLAIN_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';

const SHELLS: readonly Shell[] = ['bash', 'zsh', 'fish'];

export function addCompletionCommand(program: Command): void {
  const command = program
    .command('completion')
    .summary('print the completion script of a shell')
    .description('print the completion script of a shell, for a lockstep on the PATH')
    .addArgument(new Argument('<shell>', 'the shell to complete in').choices(SHELLS))
    .action(async (shell: Shell) => {
      const { completionScript } = await import('../completion.js');
      process.stdout.write(await completionScript(shell));
    });
  const examples = [
    ['in ~/.bashrc', 'completion bash >> ~/.bashrc'],
    ['in ~/.zshrc, after compinit', 'completion zsh >> ~/.zshrc'],
    ['for fish', 'completion fish > ~/.config/fish/completions/lockstep.fish'],
  ] as const;
  withHelp(command, examples, PLAIN_CODES);
  program
    .command('completion-server', { hidden: true })
    .argument('[words...]')
    .action(async () => {
      const { complete } = await import('../completion.js');
      await complete(program);
    });
}
