/** `lockstep verify`: compares a mirror with its origin. */
import { CommanderError, Option, type Command } from 'commander';
import { unknown, VERIFY_FORMATS } from '../../verify/report/formats.js';
import { ALREADY_PRINTED, NAGIOS_UNKNOWN, VERIFY_CODES } from '../exit-codes.js';
import { withHelp } from './help.js';
import { addOutputFlags, startOutputGroup } from '../output-flags.js';
import type { VerifyFlags } from '../verify/verify.js';
import { addConnectionFlags } from '../connection-flags.js';

const NAGIOS_CODES = '  With --format nagios: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN.';

export function addVerifyCommand(program: Command): void {
  const command = program
    .command('verify')
    .summary('compare a live mirror with its origin')
    .description('compare a stream with its origin or its sources; changes no stream')
    .argument(
      '<stream>',
      'a mirror or a stream with sources; with --replicas any replicated stream',
    )
    .optionsGroup('Streams:')
    .option('--replicas', 'read every replica and compare them with each other')
    .option('--origin <name>', 'the origin of a promoted mirror, or the one source to compare')
    .option('--origin-context <name>', 'a natscli context that reaches the origin')
    .option(
      '--sys-context <name>',
      'a natscli context of the system account, to get the counts of each server',
    )
    .optionsGroup('Reading:')
    .addOption(
      new Option('--depth <depth>', 'how much to read; a stream with sources defaults to full')
        .choices(['state', 'sample', 'full'])
        .default('state'),
    )
    .option('--from <seq>', 'the first sequence to compare')
    .option('--to <seq>', "the last sequence to compare; default: the mirror's last")
    .option('--rate <size>', 'bytes per second to read from each stream; 0 for no limit', '10MiB')
    .option(
      '--resume <file>',
      'continue an earlier comparison; written if one ends early, removed once complete',
    )
    .addOption(new Option('--seed <location>').hideHelp())
    .option('--watch <duration>', 'repeat the comparison after this long');
  startOutputGroup(command)
    .addOption(
      new Option('--format <format>', 'the output format')
        .choices([...VERIFY_FORMATS])
        .default('text'),
    )
    .option('--strict', 'exit 1 also for differences that are explained')
    .option('--junit <file>', 'write a JUnit report to this file')
    .option('--dry-run', 'print the planned requests, and compare nothing')
    .option(
      '--permissions',
      'print the required permissions; without --origin, ORIGIN is a placeholder',
    );
  const examples = [
    ['compare a mirror with its origin', 'verify M_ORDERS -s nats://localhost:4222'],
    ['compare every message', 'verify M_ORDERS --depth full'],
    ['compare the replicas of any stream', 'verify ORDERS --replicas'],
  ] as const;
  withHelp(addOutputFlags(command), examples, VERIFY_CODES);
  command.addHelpText('after', NAGIOS_CODES);
  addConnectionFlags(command, ['-s, --server <url>', 'nats://host:4222 of the stream (NATS_URL)'])
    .exitOverride((error) => {
      const { format } = command.opts<VerifyFlags>();
      if (error.exitCode === 0 || format !== 'nagios') throw error;
      process.stdout.write(unknown(format, 'verify', error.message.replace(/^error: /, '')));
      throw new CommanderError(NAGIOS_UNKNOWN, ALREADY_PRINTED, '');
    })
    .action(async (stream: string, given: Omit<VerifyFlags, 'hasDepth'>) => {
      const flags = { ...given, hasDepth: command.getOptionValueSource('depth') === 'cli' };
      const { verify } = await import('../verify/verify.js');
      process.exitCode = await verify(stream, flags);
    });
}
