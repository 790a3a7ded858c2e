/** Runs a service: a command in a process, or a function of a module in a thread. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ruleError } from '../../base/errors.js';
import { OwnedProcess } from '../../nats/servers/owned-process.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import { OwnedThread } from './owned-thread.js';
import type { Command, ServiceFunction } from './program.js';

/** A process or a thread. */
export type Running = OwnedProcess | OwnedThread;

export interface RunPlace {
  readonly urls: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string | undefined;
  /** The path of the log. */
  readonly log: string;
  /** Applied to each word of a command. */
  readonly rewrite: (text: string) => string;
}

/** With this trap the shell outlives SIGTERM until its command ends, and passes on the exit code. */
const WAIT_ON_SIGTERM = `trap 'exit $?' TERM; `;

/** Errors: usage. */
export function run(program: Command | ServiceFunction, place: RunPlace): Running {
  const { urls, env, cwd, log, rewrite } = place;
  if (isCommand(program)) {
    const [file, ...args] =
      typeof program === 'string' ? ['/bin/sh', '-c', WAIT_ON_SIGTERM + program] : program;
    if (file === undefined || program === '') throw refusal('service', program, 'a command');
    const folder = cwd === undefined ? {} : { cwd };
    return new OwnedProcess(file, args.map(String).map(rewrite), log, {
      env,
      withChildren: true,
      ...folder,
    });
  }
  const module = moduleOf(program);
  if (cwd !== undefined) throw ruleError('service: cwd', 'a thread has none: use a command');
  return new OwnedThread({ module, name: program.function ?? 'default', urls }, log, env);
}

/** The name of the file that a program runs: `projector` for `node dist/projector.js --fast`. */
export function nameOf(program: Command | ServiceFunction): string {
  if (!isCommand(program)) return nameOf([moduleOf(program)]);
  const words = typeof program === 'string' ? program.split(/\s+/) : program;
  const [file] = words.flatMap((word) => /([\w-]+)\.[cm]?[jt]sx?$/.exec(word)?.[1] ?? []);
  const name =
    file ??
    words[0]
      ?.split('/')
      .at(-1)
      ?.replaceAll(/[^\w-]/g, '');
  return name === undefined || name === '' ? 'service' : name;
}

export function isCommand(program: Command | ServiceFunction): program is Command {
  return typeof program === 'string' || Array.isArray(program);
}

/** Errors: usage. */
function moduleOf(program: ServiceFunction): string {
  if (typeof program !== 'object' || program === null) {
    throw refusal('service', program, 'a command, or { module, function }');
  }
  checkKeys('service', program, ['module', 'function']);
  const { module, function: name } = program;
  const isText = typeof module === 'string';
  if (!isText && !((module as unknown) instanceof URL)) {
    throw refusal('service: module', module, 'the path of a module');
  }
  if (name !== undefined && typeof name !== 'string') {
    throw refusal('service: function', name, 'the name of a function that the module exports');
  }
  const path = isText && !module.startsWith('file:') ? resolve(module) : fileURLToPath(module);
  if (existsSync(path)) return path;
  throw refusal('service: module', isText ? module : path, 'an existing file');
}
