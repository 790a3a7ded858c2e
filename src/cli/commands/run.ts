/** `lockstep run`: applies flags to a scenario, plays it and prints a report or a summary. */
import type { Command } from 'commander';
import { addConnectionFlags } from '../connection-flags.js';
import { VERDICT_CODES } from '../exit-codes.js';
import { collect } from '../flag-rules.js';
import { withHelp, type Example } from './help.js';
import { addOutputFlags } from '../output-flags.js';
import type { RunFlags } from '../run/plan.js';

const EXAMPLES: readonly Example[] = [
  ['play the main job: a step-down in the middle of a skip, a freeze, a kill', 'run'],
  [
    'play a scenario of yours on worker threads, then in virtual time',
    'run a.yaml --on threads,sim',
  ],
  ['play one that comes with lockstep', 'run tail-gap'],
  [
    'step the leader down in the middle of a gap of 25,000',
    'run --origin synthetic:messages=1e5,gap=4e4+25000 --fault stepDown=leader,when=skipped:1e4',
  ],
  ['mirror the stream of a real server', 'run --origin nats://localhost:4222/ORDERS'],
];

export function addRunCommand(program: Command): void {
  const command = program
    .command('run')
    .description('play a scenario once and judge what every replica ends with')
    .argument(
      '[scenario]',
      'a YAML file, - for standard input, or a name that lockstep scenarios lists',
    )
    .option('--on <drivers>', 'threads, sim or nats; several with commas', 'threads')
    .option(
      '--origin <source>',
      'synthetic:messages=1e6,gap=40000+25000, nats-gaps:FILE,info=FILE or nats://HOST/STREAM',
    )
    .option('--replicas <n>', '1, 3, 5 or 7')
    .option('--skip <encoding>', 'entries or range')
    .option('--fault <line>', 'stepDown=leader,when=skipped:10000 (repeatable)', collect)
    .option('--seed <n>', 'seed of timeouts and of the synthetic content')
    .option('--election <mode>', 'conductor, timers or both')
    .option('--time-scale <scale>', "of the mirror's constants; upstream is 1, default 0.05")
    .option('--timing <server>', "on sim: a server's constants (nats-2.15), not lockstep's own")
    .option('--time-limit <duration>', 'end the run after this long, inconclusive; default 10m')
    .option('--beyond-quorum', 'allow faults beyond what the cluster tolerates')
    .option('--cluster [url]', 'on nats: an existing cluster; without a url that of -s')
    .option('--allow-faults', 'with --cluster: allow faults on it')
    .option('--cluster-name <name>', 'with --cluster: its name, which confirms --allow-faults')
    .option('--details', 'print who led, what happened, and what each replica holds')
    .option('--dir <dir>', 'on threads: keep the journals of the replicas there')
    .option('--resume', 'with --dir: continue from the journals of an earlier run')
    .option('--replace <slots>', 'with --resume: give up these journals, as in r2')
    .option('--sync <mode>', 'with --dir: always (default), 50ms or never')
    .option('--json', 'print the summary alone')
    .option('--junit <file>', 'write a JUnit report there')
    .option('--out-dir <dir>', 'keep events, summary and HTML report there');
  withHelp(command, EXAMPLES, VERDICT_CODES);
  addOutputFlags(command);
  addConnectionFlags(command).action(async (scenario: string | undefined, flags: RunFlags) => {
    const { run } = await import('../run/run.js');
    process.exitCode = await run(scenario, flags);
  });
}
