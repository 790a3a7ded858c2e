/** `lockstep bench`: measures a cluster and prints each figure as soon as it is known. */
import { Option, type Command } from 'commander';
import type { BenchFlags } from '../bench/request.js';
import { addConnectionFlags } from '../connection-flags.js';
import { BENCH_CODES } from '../exit-codes.js';
import { withHelp, type Example } from './help.js';
import { addOutputFlags, startOutputGroup } from '../output-flags.js';

const EXAMPLES: readonly Example[] = [
  ['measure a cluster of worker threads, within a minute', 'bench'],
  ['five replicas, messages of 1 KiB', 'bench --replicas 5 --size 1KiB'],
  ['the same work and the same faults on real servers, in turns', 'bench --beside nats-server'],
  ['your own cluster, with streams that are removed', 'bench --on nats --cluster nats://a:4222'],
  ['how fast a scenario of yours runs', 'bench a.yaml'],
  ['did anything become slower', 'bench --compare before/bench.json'],
  ['more runs, for figures that are to be quoted', 'bench --thorough --out-dir figures'],
];

export function addBenchCommand(program: Command): void {
  const command = program
    .command('bench')
    .description('measure throughput, and what a fault costs')
    .argument('[scenario]', 'measures this one; a file, or a name that lockstep scenarios lists')
    .optionsGroup('Workload:')
    .option(
      '--on <driver>',
      'threads; nats: real servers; sim: how fast virtual time is',
      'threads',
    )
    .addOption(
      new Option('--beside <program>', 'the same on real servers, in turns').choices([
        'nats-server',
      ]),
    )
    .option('--replicas <n>', '1, 3, 5 or 7; default 3')
    .option('--size <bytes>', 'of a message: 128 (default) or 64KiB')
    .option('--messages <n>', 'mirrored as fast as possible; default 1,000,000, fewer on servers')
    .option(
      '--rate <n>',
      'messages a second during faults (default 1,000); with --cluster also a limit',
    )
    .option('--skip <encoding>', 'of a gap: entries or range; default both')
    .optionsGroup('Measurements:')
    .option(
      '--runs <n>',
      'of each measurement; default 3, fewer on servers, more if --compare needs them',
    )
    .option('--only <name>', 'one measurement, such as mirror, commit or kill')
    .option('--compare <file>', 'the bench.json of an earlier run: says what became slower')
    .option('--thorough', 'more messages and seven runs that take turns: some minutes')
    .option('--quick', 'one short run of each: shows that everything runs, not how fast');
  startOutputGroup(command)
    .option('--json', 'print the figures as JSON alone')
    .option('--out-dir <dir>', 'the folder for bench.json and the HTML report');
  withHelp(command, EXAMPLES, BENCH_CODES);
  addOutputFlags(command)
    .optionsGroup('Your own cluster:')
    .option('--cluster [url]', 'on nats: an existing cluster; without a url that of -s')
    .option('--allow-faults', 'with --cluster: allow step-downs of the leaders of its own streams')
    .option('--cluster-name <name>', 'with --cluster: its name, which confirms --allow-faults');
  addConnectionFlags(command).action(async (scenario: string | undefined, flags: BenchFlags) => {
    const { bench } = await import('../bench/bench.js');
    process.exitCode = await bench(scenario, flags);
  });
}
