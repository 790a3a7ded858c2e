/** `lockstep nats`: installs, lists, compares and starts nats-servers, and describes live streams. */
import { Option, type Command } from 'commander';
import { DEFAULT_VERSION } from '../../nats/servers/cache.js';
import { addConnectionFlags } from '../connection-flags.js';
import {
  COMPARE_CODES,
  INSTALL_CODES,
  PLAIN_CODES,
  SCENARIO_CODES,
  SERVERS_CODES,
} from '../exit-codes.js';
import type { InstallFlags } from '../nats-install.js';
import type { ListFlags } from '../nats-list.js';
import type { UpFlags } from '../nats-up.js';
import { addOutputFlags } from '../output-flags.js';
import type { CompareFlags } from '../qualify/compare.js';
import type { ScenarioFlags } from '../qualify/live.js';
import { CONFIG_FLAG } from '../server-flags.js';
import { withHelp } from './help.js';

export function addNatsCommand(program: Command): void {
  const nats = program.command('nats').description('real nats-servers on this machine');
  addInstallCommand(nats);
  addListCommand(nats);
  addScenarioCommand(nats);
  addCompareCommand(nats);
  addUpCommand(nats);
}

function addScenarioCommand(nats: Command): void {
  const command = nats
    .command('scenario')
    .summary('describe your live streams as a scenario')
    .description('print a scenario with the streams and consumers of a cluster; reads no message')
    .argument('[streams...]', 'their names; default: all of the account')
    .option('--folder <dir>', 'read the JSON of nats stream info and nats consumer info from there')
    .action(async (names: string[], flags: ScenarioFlags) => {
      const { natsScenario } = await import('../qualify/live.js');
      process.stdout.write(await natsScenario(names, flags));
    });
  withHelp(
    command,
    [['two streams, with their consumers', 'nats scenario ORDERS JOBS --context prod']],
    SCENARIO_CODES,
  );
  addConnectionFlags(command, ['-s, --server <url>', 'nats://host:4222 of the streams (NATS_URL)']);
}

function addCompareCommand(nats: Command): void {
  const command = nats
    .command('compare')
    .summary('test two versions of nats-server, and the upgrade')
    .description('run scenarios on two versions, and through the rolling upgrade between them')
    .argument('<old>', 'the path of a nats-server, or a version from lockstep nats install')
    .argument('<new>', 'the same for the version to compare with it')
    .argument('[scenarios...]', 'files with streams; default: the recipes that come with lockstep')
    .option('--runs <n>', 'runs of each scenario on each version', '3')
    .option('--max-runs <n>', 'repeat a scenario up to this many runs; default 20, or twice --runs')
    .option('--seed <first>', 'the seed of the first run', '1')
    .option('--cores <n>', '2 to 10 clusters run at a time for each; default: all cores')
    .option('--clusters <n>', 'run this many clusters at a time, in place of --cores')
    .option(...CONFIG_FLAG)
    .option('--json', 'print only the summary')
    .option('--junit <file>', 'write a JUnit report to this file')
    .option('--out-dir <dir>', 'the folder for the summary, the HTML report and failed runs')
    .action(async (old: string, next: string, scenarios: string[], flags: CompareFlags) => {
      const { natsCompare } = await import('../qualify/compare.js');
      process.exitCode = await natsCompare([old, next], scenarios, flags);
    });
  const examples = [
    ['the recipes for known bugs', 'nats compare 2.14.0 2.15.2'],
    [
      'your own streams and server configuration',
      'nats compare 2.14.0 2.15.2 ours.yaml --config nats.conf',
    ],
  ] as const;
  withHelp(addOutputFlags(command), examples, COMPARE_CODES);
}

function addInstallCommand(nats: Command): void {
  const command = nats
    .command('install')
    .summary('download a nats-server')
    .description('put a nats-server into the cache that commands and tests use')
    .argument('[version]', 'a release of nats-server, or latest', DEFAULT_VERSION)
    .option('--default', 'use it wherever a command or a test names no server')
    .option('--download-url <url>', 'a mirror of the official releases')
    .option('--go', 'build it with Go instead of downloading a release')
    .addOption(new Option('--version [version]').hideHelp())
    .action(async (version: string, flags: InstallFlags) => {
      const { natsInstall } = await import('../nats-install.js');
      process.exitCode = await natsInstall(version, flags);
    });
  const examples = [
    ['the official release, checked against its SHA-256', 'nats install'],
    ['an old version to compare with, built from source', 'nats install 2.14.0 --go'],
    ['the newest release, for all tests', 'nats install latest --default'],
  ] as const;
  withHelp(command, examples, INSTALL_CODES);
}

function addListCommand(nats: Command): void {
  const command = nats
    .command('list')
    .description('list the installed servers, and mark the one in use')
    .option('--json', 'print the list as one line of JSON')
    .action(async (flags: ListFlags) => {
      const { natsList } = await import('../nats-list.js');
      process.stdout.write(await natsList(flags));
    });
  withHelp(command, [['which version do my tests use', 'nats list']], PLAIN_CODES);
}

function addUpCommand(nats: Command): void {
  const command = nats
    .command('up')
    .summary('start a throw-away cluster')
    .description('start a throw-away cluster with JetStream; Ctrl-C stops and removes it')
    .option('--servers <n>', '1, 3 or 5', '3')
    .option('--for <duration>', 'stop after this long')
    .option('--nats-server <server>', 'a path, or a version from lockstep nats install')
    .option('--config <file>', 'a nats.conf, whose accounts, TLS and limits every server gets')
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
