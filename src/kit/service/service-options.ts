/** The options of a service, and what is wrong with them. */
import { existsSync } from 'node:fs';
import { parsePositiveDuration } from '../../base/units.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';
import type { Within } from '../../testbed/until.js';
import type { Command, ServiceFunction } from './program.js';

type Variables = Readonly<Record<string, string | number | undefined>>;

/** The options of `nats.service()`. */
export interface ServiceOptions extends Within {
  /**
   * Used in errors and for the log's file name. Default: the name of the file that the command
   * runs. Services with the same name, or without one but started in the same way, are instances of
   * one service.
   */
  readonly name?: string;
  /**
   * Environment variables in addition to those of the test. NATS_URL contains the URLs of all
   * servers, separated by commas, unless it is set here.
   */
  readonly env?: Variables | ((urls: readonly string[]) => Variables);
  /** The working directory of the service. Default: that of the test. */
  readonly cwd?: string;
  /**
   * When the service is ready: its log contains this text, or the function returns true. Default:
   * once it is connected to a server, and listens on its port from `nats.http()`.
   */
  readonly ready?: string | RegExp | (() => boolean | Promise<boolean>);
  /**
   * Whether the service is restarted when it exits by itself. Otherwise that fails the test.
   * Default: only after a fault of the search or of `nats.arm()`.
   */
  readonly supervised?: boolean;
  /** A shutdown that takes longer fails the test. In a search the default is 5s. */
  readonly stopWithin?: string;
}

/** The name is that of a file, too. */
const NAME = /^[\p{L}\p{N}][\p{L}\p{N} ._-]{0,99}$/u;

/** Errors: usage. */
export function checkService(options: ServiceOptions): void {
  checkKeys('service', options, [
    'name',
    'env',
    'cwd',
    'ready',
    'within',
    'supervised',
    'stopWithin',
  ]);
  const { name, cwd, ready, supervised = false, stopWithin } = options;
  if (typeof supervised !== 'boolean')
    throw refusal('service: supervised', supervised, 'true or false');
  if (stopWithin !== undefined) parsePositiveDuration('service: stopWithin', stopWithin);
  checkName('service: name', name);
  if (cwd !== undefined && !existsSync(cwd)) {
    throw refusal('service: cwd', cwd, 'an existing folder');
  }
  const isReady =
    ready instanceof RegExp || ['undefined', 'string', 'function'].includes(typeof ready);
  if (!isReady) throw refusal('service: ready', ready, 'a text of the log, or a function');
}

/** Errors: usage. */
export function checkName(where: string, name: string | undefined): void {
  if (name !== undefined && !NAME.test(name))
    throw refusal(where, name, 'a name of letters, digits, spaces, dots and dashes');
}

/** The stem, or `stem-2` and so on if that is taken. */
export function freeName(stem: string, taken: ReadonlySet<string>): string {
  let name = stem;
  for (let nth = 2; taken.has(name); nth++) name = `${stem}-${nth}`;
  return name;
}

/** Each instance has URLs of its own, so these stand in for them. */
const ANY_URLS = ['1', '2', '3', '4', '5'].map((port) => `nats://127.0.0.1:${port}`);

/** Equal for the instances of one service. One program may play several roles. */
export function roleOf(
  program: Command | ServiceFunction,
  { name, env, cwd }: ServiceOptions,
): string {
  return name ?? JSON.stringify([program, typeof env === 'function' ? env(ANY_URLS) : env, cwd]);
}
