/** The first steps: printed if the program is called without arguments, and in its `--help`. */
import { Command, Help } from 'commander';
import { commandLine } from '../io/program.js';
import { table } from '../base/text.js';

const FIRST: readonly (readonly [words: string, what: string])[] = [
  ['run', 'run the demo: a step-down, a freeze, a kill'],
  ['run FILE', 'run your scenario'],
  ['init', 'write sample tests of a cluster and of a service'],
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

/** Call it after adding the commands, or they would inherit this layout. */
export function addProgramHelp(program: Command): void {
  program.configureHelp({ formatHelp }).addHelpText('before', firstSteps);
}

/** Lists `nats install` and the like in place of `nats`, by their names alone. */
function formatHelp(program: Command, helper: Help): string {
  const rows = helper.visibleCommands(program).flatMap((command) => {
    if (command.commands.length === 0) return [rowOf(command, command.name(), command)];
    return command.commands.map((child) =>
      rowOf(child, `${command.name()} ${child.name()}`, command),
    );
  });
  const layout = Object.assign(new Help(), helper, { visibleCommands: () => rows });
  return Help.prototype.formatHelp.call(layout, program, layout);
}

function rowOf(command: Command, name: string, grouped: Command): Command {
  return new Command()
    .name(name)
    .description(command.summary() || command.description())
    .helpGroup(grouped.helpGroup());
}

function firstSteps(): string {
  const rows = [
    [`  ${commandLine(['run'])}`, 'run the demo; it needs no server'],
    [`  ${commandLine(['init'])}`, 'start to test your own service with vitest'],
  ];
  return ['First steps:', ...table(rows), ''].join('\n');
}
