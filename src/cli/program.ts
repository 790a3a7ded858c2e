/** The commands of lockstep. */
import { Command, Help, type Option } from 'commander';
import { LockstepError } from '../base/errors.js';
import { version } from '../io/version.js';
import { addBenchCommand } from './commands/bench.js';
import { addCheckCommand } from './commands/check.js';
import { addCompletionCommand } from './commands/completion.js';
import { PLAIN_CODES } from './exit-codes.js';
import { withHelp } from './commands/help.js';
import { addInitCommand } from './commands/init.js';
import { addMergeCommand } from './commands/merge.js';
import { addNatsCommand } from './commands/nats.js';
import { refuseTwice } from './flag-rules.js';
import { addProgramHelp } from './overview.js';
import { addReplayCommand } from './commands/replay.js';
import { addReportCommand } from './commands/report.js';
import { addRunCommand } from './commands/run.js';
import { addScenariosCommand } from './commands/scenarios.js';
import { addSweepCommand } from './commands/sweep.js';
import { takeVariables, variableFor } from './variables.js';
import { addVerifyCommand } from './commands/verify.js';
import { addWorkerCommand } from './commands/worker.js';

/** commander prints no errors here: it throws them. Subcommands inherit this. */
export function newProgram(): Command {
  const program: Command = new Command('lockstep')
    .version(version(), '-V, --version', 'print the version')
    .description('fault injection for Raft replicas that mirror a stream, and for NATS JetStream')
    // Otherwise `--version 2.14.0` after a command would print lockstep's version and exit with 0.
    .enablePositionalOptions()
    .exitOverride((error) => {
      throw error.code === 'commander.unknownCommand' ? (misplaced(program) ?? error) : error;
    })
    .configureHelp({ optionDescription: describedOption })
    .configureOutput({ writeErr: () => undefined });
  program.commandsGroup('Run replicas and inject faults:');
  addRunCommand(program);
  addBenchCommand(program);
  addScenariosCommand(program);
  addCheckCommand(program);
  addReportCommand(program);
  program.commandsGroup('Search for failures:');
  addSweepCommand(program);
  addReplayCommand(program);
  addMergeCommand(program);
  addWorkerCommand(program);
  program.commandsGroup('Test real NATS servers:');
  addVerifyCommand(program);
  addNatsCommand(program);
  program.commandsGroup('Set up a project:');
  addInitCommand(program);
  addSchemaCommand(program);
  addCompletionCommand(program);
  addProgramHelp(program.helpCommand('help [command]', 'print the help of a command'));
  refuseTwice(program);
  return program.hook('preAction', (_, command) => takeVariables(command, process.env));
}

/** The error for a command that was typed without its parent, such as `compare`. */
function misplaced({ args: [word], commands }: Command): LockstepError | null {
  const parent = commands.find((each) => each.commands.some((child) => child.name() === word));
  if (word === undefined || parent === undefined) return null;
  const text = `unknown command '${word}'; did you mean ${parent.name()} ${word}?`;
  return new LockstepError('usage', text);
}

/** commander's description of an option, with the name of its environment variable. */
function describedOption(option: Option): string {
  const text = new Help().optionDescription(option);
  const name = variableFor(option);
  return name === undefined ? text : `${text} (LOCKSTEP_${name})`;
}

function addSchemaCommand(program: Command): void {
  const command = program
    .command('schema')
    .description('print the JSON Schema of scenario files')
    .option('--streams', 'that of scenarios with streams, for real servers')
    .action(async ({ streams }: { readonly streams?: boolean }) => {
      const schema =
        streams === true
          ? (await import('../qualify/schema.js')).streamsJsonSchema()
          : (await import('../scenario/json-schema.js')).scenarioJsonSchema();
      process.stdout.write(`${JSON.stringify(schema, null, 2)}\n`);
    });
  const example = 'for editors: # yaml-language-server: $schema=lockstep.schema.json';
  withHelp(command, [[example, 'schema > lockstep.schema.json']], PLAIN_CODES);
}
