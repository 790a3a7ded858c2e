/** How much a command prints, and whether it uses colours. */
import { Option, type Command } from 'commander';
import type { Environment } from '../io/environment.js';
import type { StatusStream } from './status-line.js';

export interface OutputFlags {
  readonly color?: 'auto' | 'always' | 'never';
  readonly quiet?: boolean;
}

/** Prints nothing and is not a terminal. */
const SILENT: StatusStream = { isTTY: false, columns: 0, write: () => true };

/** Lists the next options, and --help itself, under one heading. */
export function startOutputGroup(command: Command): Command {
  return command.optionsGroup('Output:').helpOption(true);
}

export function addOutputFlags(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--color <when>',
        'default auto: follows NO_COLOR, FORCE_COLOR and the terminal',
      ).choices(['auto', 'always', 'never']),
    )
    .option('-q, --quiet', 'print only the result: no progress, no notes, no tables');
}

/** Flags of the commands that end with a summary. */
export interface SummaryFlags extends OutputFlags {
  readonly json?: boolean;
  readonly junit?: string;
  readonly outDir?: string;
}

/** The stream for a command's progress. Errors are always printed. */
export function statusStream({ quiet }: OutputFlags): StatusStream {
  return quiet === true ? SILENT : process.stderr;
}

/** An empty variable counts as unset. FORCE_COLOR takes precedence over NO_COLOR, as in Node. */
export function hasColor(
  { color = 'auto' }: OutputFlags,
  stream: { readonly isTTY?: boolean },
  environment: Environment,
): boolean {
  if (color !== 'auto') return color === 'always';
  const forced = environment['FORCE_COLOR'] ?? '';
  if (forced !== '') return forced !== '0' && forced !== 'false';
  const isOff = (environment['NO_COLOR'] ?? '') !== '' || environment['TERM'] === 'dumb';
  return !isOff && stream.isTTY === true;
}
