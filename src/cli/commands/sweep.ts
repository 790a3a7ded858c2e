/** `lockstep sweep`: runs many seeds in virtual time on several cores. */
import { Option, type Command } from 'commander';
import { TIMING_NAMES } from '../../scenario/timings.js';
import { FOCUSES } from '../../drivers/sim/swarm/focus.js';
import { addConnectionFlags, VIA } from '../connection-flags.js';
import { VERDICT_CODES } from '../exit-codes.js';
import { collect } from '../flag-rules.js';
import { withHelp, type Example } from './help.js';
import { addOutputFlags, startOutputGroup } from '../output-flags.js';
import { addServerFlags } from '../server-flags.js';
import type { SweepFlags } from '../sweep/request.js';
import { withoutVariable } from '../variables.js';

const EXAMPLES: readonly Example[] = [
  ['a thousand random clusters and faults', 'sweep --seeds 1000'],
  ['as many seeds of a scenario as fit into a minute', 'sweep a.yaml --time-limit 1m'],
  ['shrink the failed seeds and write replay files', 'sweep --seeds 1000 --shrink'],
  ['random streams and faults on real servers', 'sweep --on nats --time-limit 15m'],
  ['simulate on all machines that run lockstep worker', 'sweep --seeds 1e6 --via nats://host:4222'],
  ['new seeds all night; the next sweep checks the failures first', 'sweep --for 8h --keep farm'],
  ['the third of sixteen shards, for CI', 'sweep --seeds 16000 --shard 3/16 --out-dir shard-3'],
];

export function addSweepCommand(program: Command): void {
  const command = program
    .command('sweep')
    .summary('run many seeds, and shrink the failures')
    .description('run many seeds in the simulator, or on real servers, and shrink the failures')
    .argument(
      '[scenario]',
      'as for lockstep run; without one, each seed generates a cluster and its faults',
    )
    .optionsGroup('Seeds:')
    .option('--seeds <n>', 'how many seeds; or give --time-limit or --until-plateau')
    .option('--seed <first>', 'the first seed', '1')
    .option('--time-limit <duration>', 'stop after this long; without --seeds, run as many as fit')
    .option('--until-plateau <n>', 'stop when this many seeds in a row add no coverage')
    .option('--shard <i/n>', 'run one part of the seeds: 3/16 is the third of sixteen')
    .option('--cores <n>', 'threads, or on nats 2 to 10 clusters for each; default: all cores')
    .option('--clusters <n>', 'on nats: run this many clusters at a time, in place of --cores')
    .option('--scaling', 'measure the same seeds on one core first');
  addRunFlags(command)
    .optionsGroup('Failures:')
    .option('--keep-going', 'continue after a failed seed')
    .option('--shrink', 'shrink the first failed seeds and write replay files')
    .option('--shrink-limit <duration>', 'time for each seed; default 30s; on nats 10m for all')
    .option('--for <duration>', 'run new seeds for this long; needs --keep')
    .option('--keep <dir>', 'keep one replay of each broken property there, and check them first');
  startOutputGroup(command)
    .option('--details', 'print the coverage by role and phase, and the faults by kind')
    .option('--coverage', 'print how often each fault was injected in each phase')
    .option('--json', 'print only the summary')
    .option('--junit <file>', 'write a JUnit report to this file')
    .option('--out-dir <dir>', 'the folder for the summary and the files of failed seeds')
    .action(async (scenario: string | undefined, flags: SweepFlags) => {
      if (flags.on === 'nats') {
        const { sweepOnNats } = await import('../qualify/sweep.js');
        process.exitCode = await sweepOnNats(scenario, flags, command);
        return;
      }
      const { sweep } = await import('../sweep/sweep.js');
      process.exitCode = await sweep(scenario, flags, command);
    });
  addConnectionFlags(addServerFlags(addOutputFlags(command)), VIA);
  withHelp(command, EXAMPLES, VERDICT_CODES);
}

function addRunFlags(command: Command): Command {
  const on = new Option('--on <driver>', 'the simulator (default) or real servers');
  return command
    .optionsGroup('Each run:')
    .addOption(withoutVariable(on.choices(['sim', 'nats'])))
    .addOption(
      new Option('--focus <what>', 'the focus of generated runs; default: random').choices(FOCUSES),
    )
    .addOption(
      new Option('--conditions <which>', 'links and disks of a scenario; default: calm').choices([
        'calm',
        'drawn',
      ]),
    )
    .addOption(
      new Option('--timing <server>', 'with a scenario: use the timeouts of a server').choices(
        TIMING_NAMES,
      ),
    )
    .option('--beyond-quorum', 'allow faults beyond what the cluster tolerates')
    .option(
      '--must-hit <cell>',
      'require a role:phase:fault, such as leader:skipping:kill (repeatable)',
      collect,
    )
    .option('--check-determinism', 'run every seed twice to check determinism');
}
