/** `lockstep nats`: installs a nats-server, and starts a temporary cluster for experiments. */
import type { Command } from 'commander';
import { DEFAULT_VERSION } from '../../nats/servers/cache.js';
import { INSTALL_CODES, SERVERS_CODES } from '../exit-codes.js';
import type { InstallFlags } from '../nats-install.js';
import type { UpFlags } from '../nats-up.js';
import { withHelp } from './help.js';

export function addNatsCommand(program: Command): void {
  const nats = program.command('nats').description('real nats-servers on this machine');
  addInstallCommand(nats);
  addUpCommand(nats);
}

function addInstallCommand(nats: Command): void {
  const command = nats
    .command('install')
    .description('put a nats-server into the cache that commands and tests use')
    .argument('[version]', 'a release of nats-server', DEFAULT_VERSION)
    .option('--download-url <url>', 'a mirror of the official releases')
    .option('--go', 'build it with Go instead of downloading a release')
    .action(async (version: string, flags: InstallFlags) => {
      const { natsInstall } = await import('../nats-install.js');
      process.exitCode = await natsInstall(version, flags);
    });
  const examples = [
    ['the official release, checked against its SHA-256', 'nats install'],
    ['another version, built from source', 'nats install 2.14.0 --go'],
  ] as const;
  withHelp(command, examples, INSTALL_CODES);
}

function addUpCommand(nats: Command): void {
  const command = nats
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
