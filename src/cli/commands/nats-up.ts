/** `lockstep nats up`: starts a temporary cluster of nats-servers for experiments. */
import type { Command } from 'commander';
import { SERVERS_CODES } from '../exit-codes.js';
import type { UpFlags } from '../nats-up.js';
import { withHelp } from './help.js';

export function addNatsCommand(program: Command): void {
  const command = program
    .command('nats')
    .description('real nats-servers on this machine')
    .command('up')
    .description('start a throw-away cluster with JetStream; Ctrl-C stops and removes it')
    .option('--servers <n>', '1, 3 or 5', '3')
    .option('--for <duration>', 'stop after this long')
    .option('--config <file>', "lines for every server's configuration: accounts, users, TLS")
    .option('--json', 'print where the servers are as one line of JSON')
    .action(async (flags: UpFlags) => {
      const { natsUp } = await import('../nats-up.js');
      process.exitCode = await natsUp(flags);
    });
  const examples = [
    ['three servers for ten minutes', 'nats up --for 10m'],
    ['one server with users of your own', 'nats up --servers 1 --config users.conf'],
  ] as const;
  withHelp(command, examples, SERVERS_CODES);
}
