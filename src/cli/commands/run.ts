/** `lockstep run`: applies flags to a scenario, runs it and prints a report or a summary. */
import type { Command } from 'commander';
import { addConnectionFlags } from '../connection-flags.js';
import { VERDICT_CODES } from '../exit-codes.js';
import { collect } from '../flag-rules.js';
import { withHelp, type Example } from './help.js';
import { addOutputFlags, startOutputGroup } from '../output-flags.js';
import type { RunFlags } from '../run/plan.js';
import { addServerFlags } from '../server-flags.js';

const EXAMPLES: readonly Example[] = [
  ['run the demo: a step-down in the middle of a skip, a freeze, a kill', 'run'],
  ['run your scenario on worker threads, then in the simulator', 'run a.yaml --on threads,sim'],
  ['run a built-in scenario', 'run tail-gap'],
  [
    'step the leader down in the middle of a gap of 25,000',
    'run --origin synthetic:messages=1e5,gap=4e4+25000 --fault stepDown=leader,when=skipped:1e4',
  ],
  ['show a bug of an older server', 'run nats/refused-skip --nats-server 2.14.0'],
  ['mirror the stream of a real server', 'run --origin nats://localhost:4222/ORDERS'],
];

export function addRunCommand(program: Command): void {
  const command = program
    .command('run')
    .summary('run a scenario once; without one, the demo')
    .description('run a scenario once and compare every replica with the origin')
    .argument(
      '[scenario]',
      'a YAML file, - for standard input, or a name that lockstep scenarios lists',
    )
    .optionsGroup('Scenario:')
    .option(
      '--on <drivers>',
      'threads, sim or nats; several with commas; a scenario with streams selects nats',
      'threads',
    )
    .option(
      '--origin <source>',
      'synthetic:messages=1e6,gap=40000+25000, nats-gaps:FILE,info=FILE or nats://HOST/STREAM',
    )
    .option('--fault <line>', 'stepDown=leader,when=skipped:10000 (repeatable)', collect)
    .option('--seed <n>', 'seed of timeouts and of the synthetic content')
    .option('--time-limit <duration>', 'stop as inconclusive after this long; default 10m')
    .option('--beyond-quorum', 'allow faults beyond what the cluster tolerates')
    .optionsGroup('Replicas:')
    .option('--replicas <n>', '1, 3, 5 or 7')
    .option('--skip <encoding>', 'how a gap is skipped: entries or range')
    .option(
      '--election <mode>',
      'what starts elections: conductor (the main thread), timers or both',
    )
    .option('--time-scale <scale>', "scales the mirror's timeouts; upstream is 1, default 0.05")
    .option('--timing <server>', 'on sim: use the timeouts of a server (nats-2.15)');
  startOutputGroup(command)
    .option('--details', 'print the leaders, the events and the state of each replica')
    .option('--json', 'print only the summary')
    .option('--junit <file>', 'write a JUnit report to this file')
    .option('--out-dir <dir>', 'the folder for the events, the summary and the HTML report');
  addOutputFlags(command)
    .optionsGroup('Journals on disk:')
    .option('--dir <dir>', 'on threads: the folder for the journals of the replicas')
    .option('--resume', 'with --dir: continue from the journals of an earlier run')
    .option(
      '--replace <slots>',
      'with --resume: discard the journals of these replicas, such as r2',
    )
    .option('--sync <mode>', 'with --dir: always (default), 50ms or never');
  addServerFlags(command)
    .optionsGroup('Your own cluster:')
    .option('--cluster [url]', 'on nats: an existing cluster; without a url that of -s')
    .option('--allow-faults', 'with --cluster: allow faults on it')
    .option('--cluster-name <name>', 'with --cluster: its name, which confirms --allow-faults');
  withHelp(command, EXAMPLES, VERDICT_CODES);
  addConnectionFlags(command).action(async (scenario: string | undefined, flags: RunFlags) => {
    const { run } = await import('../run/run.js');
    process.exitCode = await run(scenario, flags, command.getOptionValueSource('on') !== 'default');
  });
}
