/** `lockstep worker`: runs seeds for sweeps that were started on other machines. */
import type { Command } from 'commander';
import { addConnectionFlags, VIA } from '../connection-flags.js';
import { WORKER_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';
import { addOutputFlags, startOutputGroup } from '../output-flags.js';
import type { WorkerFlags } from '../sweep/worker.js';

export function addWorkerCommand(program: Command): void {
  const command = program
    .command('worker')
    .summary('run the seeds of sweeps from other machines')
    .description('run seeds of sweeps that were started with --via, on any number of machines')
    .optionsGroup('Work:')
    .option('--cores <n>', 'threads; default: all cores')
    .option('--idle <duration>', 'exit after this long without work; default: never')
    .option('--list', 'print the progress of each sweep, and run nothing')
    .option('--cancel <id>', 'remove a sweep that --list shows, with its results');
  startOutputGroup(command)
    .option('--json', 'print the list as JSON')
    .action(async (flags: WorkerFlags) => {
      const { worker } = await import('../sweep/worker.js');
      await worker(flags);
    });
  const examples = [
    ['take seeds until Ctrl-C', 'worker --via nats://host:4222'],
    ['for a job that ends by itself', 'worker --via nats://host:4222 --idle 5m'],
    ['progress of all sweeps', 'worker --via nats://host:4222 --list'],
  ] as const;
  withHelp(addConnectionFlags(addOutputFlags(command), VIA), examples, WORKER_CODES);
}
