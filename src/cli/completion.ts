/** `lockstep completion`: the suggestions of a shell when a user presses the tab key. */
import { readdirSync } from 'node:fs';
import { extname } from 'node:path';
import type { Command, Option } from 'commander';
import { TEST_DRIVERS } from '../drivers/driver-names.js';
import { allNames, EXTENSIONS } from './packaged.js';
import { FLAG_WORDS } from './flag-choices.js';

/** Values of flags that are not declared to commander as choices. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  ...FLAG_WORDS,
  '--on': TEST_DRIVERS,
  '--replicas': ['1', '3', '5', '7'],
};
const TAKE_FILES = ['run', 'check', 'sweep', 'bench'];
const TAKE_SCENARIOS = [...TAKE_FILES, 'scenarios'];

export type Shell = 'bash' | 'zsh' | 'fish';

export interface Candidate {
  readonly name: string;
  readonly description?: string;
}

/** Prints the script that makes a shell call `completion-server`. */
export async function completionScript(shell: Shell): Promise<string> {
  const { default: tabtab } = await import('@pnpm/tabtab');
  return await tabtab.getCompletionScript({ name: 'lockstep', completer: 'lockstep', shell });
}

/** Answers a completion script, which passes the current line in the environment. */
export async function complete(program: Command): Promise<void> {
  const { default: tabtab } = await import('@pnpm/tabtab');
  const shell = tabtab.getShellFromEnv(process.env);
  const [, ...words] = tabtab.parseEnv(process.env).partial.trimStart().split(/\s+/);
  const found = candidates(program, words);
  if (found.length > 0) tabtab.log([...found], shell);
  // If nothing is printed, Bash completes files by itself.
  else if (shell !== 'bash') tabtab.logFiles();
}

/**
 * Suggestions for the last word. Empty: complete a file name.
 *
 * @param words  those after the program's name; the last one is being typed and may be empty
 */
export function candidates(program: Command, words: readonly string[]): Candidate[] {
  const typed = words.at(-1) ?? '';
  const before = words.slice(0, -1);
  const command = before.reduce((at, word) => childOf(at, word) ?? at, program);
  const option = command.options.find((each) => isValueOf(each, before.at(-1)));
  const beginning = ({ name }: Candidate): boolean => name.startsWith(typed);
  if (option !== undefined) return valuesOf(option).filter(beginning);
  if (typed.startsWith('-')) return flagsOf(command).filter(beginning);
  const children = command.createHelp().visibleCommands(command);
  const names = children.map((each) => ({
    name: each.name(),
    description: each.description(),
  }));
  const scenarios = TAKE_SCENARIOS.includes(command.name()) ? allNames() : [];
  const ours = [...names, ...scenarios.map((name) => ({ name }))].filter(beginning);
  // Without names of lockstep the shell completes files by itself.
  if (ours.length === 0 || !TAKE_FILES.includes(command.name())) return ours;
  return [...filesHere().filter(beginning), ...ours];
}

/** Files of the current folder that may be scenarios. */
function filesHere(): Candidate[] {
  const files = readdirSync('.').filter((file) => EXTENSIONS.includes(extname(file).toLowerCase()));
  return files.sort().map((name) => ({ name }));
}

function childOf(command: Command, word: string): Command | undefined {
  return command.commands.find((each) => each.name() === word);
}

function isValueOf({ long, short, required }: Option, flag: string | undefined): boolean {
  return required && flag !== undefined && (flag === long || flag === short);
}

function valuesOf({ argChoices, long }: Option): Candidate[] {
  return (argChoices ?? VALUES[long ?? ''] ?? []).map((name) => ({ name }));
}

function flagsOf(command: Command): Candidate[] {
  return command
    .createHelp()
    .visibleOptions(command)
    .flatMap(({ long, description }) =>
      long === undefined || long === null ? [] : [{ name: long, description }],
    );
}
