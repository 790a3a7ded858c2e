/** A short overview, printed if the program is called without arguments. */
import { commandLine } from '../io/program.js';
import { table } from '../base/text.js';

const FIRST: readonly (readonly [words: string, what: string])[] = [
  ['run', 'run the demo: a step-down, a freeze, a kill'],
  ['run FILE', 'run your scenario'],
  ['init', 'write a scenario, a test and a CI workflow'],
  ['sweep --seeds 100', 'simulate many random clusters and faults'],
  ['bench', 'measure throughput, and what a fault costs'],
  ['verify STREAM', 'compare a NATS mirror with its origin'],
  ['nats install', 'download a nats-server'],
  ['nats compare OLD NEW', 'test two versions of nats-server and the upgrade'],
  ['nats up', 'start real nats-servers for a while'],
];

export function overview(): string {
  const program = commandLine([]);
  const rows = FIRST.map(([words, what]) => [`  ${program} ${words}`, what]);
  return [
    'lockstep mirrors a stream into a cluster, breaks the cluster and checks every replica.',
    '',
    ...table(rows),
    '',
    `${program} --help lists all commands; COMMAND --help has examples and exit codes.`,
    '',
  ].join('\n');
}
