/** The flags for the servers that a command starts. cli/qualify/servers.ts reads them. */
import type { Command } from 'commander';

export const CONFIG_FLAG = [
  '--config <file>',
  'a nats.conf, whose limits and JetStream settings every server gets',
] as const;

export function addServerFlags(command: Command): Command {
  return command
    .optionsGroup('Servers that lockstep starts:')
    .option('--nats-server <server>', 'on nats: a path, or a version from lockstep nats install')
    .option('--upgrade-to <server>', 'on nats: the same for the fault upgrade')
    .option(CONFIG_FLAG[0], `on nats: ${CONFIG_FLAG[1]}`);
}
