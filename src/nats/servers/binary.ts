/**
 * Finds a nats-server by the word that names it: a version that `lockstep nats install` has stored,
 * a path, or both as `2.15.2=/usr/bin/nats-server`.
 */
import { execFile } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { attempt, LockstepError, ruleError, toErrorData } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import type { Environment } from '../../io/environment.js';
import { isSameFile } from '../../io/output-file.js';
import { lacksPosix, requirePosix } from '../../io/platform.js';
import { commandLine } from '../../io/program.js';
import { refuseIfEnded } from '../../io/waits.js';
import { BINARY, cacheFolder, CURRENT, versionIn } from './cache.js';

export const SERVER_VARIABLE = 'LOCKSTEP_NATS_SERVER';
const VERSION_WITHIN_MS = 10_000;

/** Looks at LOCKSTEP_NATS_SERVER, then on the PATH, then in the cache; null: there is none. */
export function findServer(env: Environment): string | null {
  const named = env[SERVER_VARIABLE] ?? '';
  if (named !== '') return placesOf(named, env).find(isExecutable) ?? null;
  const folders = (env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  const cache = cacheFolder(env);
  if (cache !== null) folders.push(join(cache, CURRENT));
  return folders.map((folder) => join(folder, BINARY)).find(isExecutable) ?? null;
}

/** Returns why no server can be started here; null: one can. */
export function lacksServer(env: Environment): string | null {
  const unsupported = lacksPosix('starting a nats-server');
  if (unsupported !== null) return unsupported;
  if (findServer(env) !== null) return null;
  const named = env[SERVER_VARIABLE] ?? '';
  if (named !== '') return `${SERVER_VARIABLE}: ${whyMissing(named, '')}`;
  const install = commandLine(['nats', 'install']);
  return `there is no nats-server: run \`${install}\`, put one on the PATH, or set ${SERVER_VARIABLE}`;
}

/** The path of the server that `findServer` finds. Errors: those of `binaryOf`. */
export async function defaultBinary(): Promise<string> {
  const lack = lacksServer(process.env);
  if (lack !== null) throw new LockstepError('usage', lack);
  const named = process.env[SERVER_VARIABLE] ?? '';
  return named === '' ? findServer(process.env)! : await binaryOf(SERVER_VARIABLE, named);
}

/**
 * The path of the server that a word names.
 *
 * Errors: usage, also if the program has another version than the word says.
 */
export async function binaryOf(where: string, word: string): Promise<string> {
  requirePosix('starting a nats-server');
  const found = placesOf(word, process.env).find(isExecutable);
  const advice = '; give the path of a nats-server, or a version such as 2.15.2';
  if (found === undefined) throw ruleError(where, whyMissing(word, advice));
  const { version, path } = partsOf(word);
  const actual = version === undefined || path === undefined ? version : await versionOf(found);
  if (actual === version) return resolve(found);
  const install = commandLine(['nats', 'install', version!]);
  throw ruleError(where, `${plain(found)} is ${actual!}, not ${version!}; run \`${install}\``);
}

/** The word for a replay command. It means the same version after the default server has changed. */
export function binaryWord(binary: string, version: string): string {
  const isInstalled = placesOf(version, process.env).some((path) => isSameFile(path, binary));
  return isInstalled ? version : `${version}=${binary}`;
}

/** `2.15.2`. Errors: usage, if the binary prints no version; interrupted. */
export async function versionOf(binary: string, signal?: AbortSignal): Promise<string> {
  const output = await promisify(execFile)(binary, ['--version'], {
    signal,
    timeout: VERSION_WITHIN_MS,
  })
    .then(({ stdout }) => stdout.trim())
    .catch((error: unknown) => toErrorData(error).message);
  refuseIfEnded(signal);
  const version = /^nats-server: v(\d+\.\d+\.\d+\S*)$/.exec(output)?.[1];
  if (version !== undefined) return version;
  const text = `${plain(binary)} is not a nats-server: --version says "${plain(output)}"`;
  throw new LockstepError('usage', text);
}

function isExecutable(path: string): boolean {
  return attempt(() => accessSync(path, constants.X_OK)) !== null && statSync(path).isFile();
}

function partsOf(word: string): { version: string | undefined; path: string | undefined } {
  const [head = '', ...rest] = word.split('=');
  const version = versionIn(head);
  if (version === undefined) return { version, path: word };
  return { version, path: rest.length === 0 ? undefined : rest.join('=') };
}

/** The installed version stands in for a missing path, so that a replay works on another machine. */
function placesOf(word: string, env: Environment): string[] {
  const { version, path = word } = partsOf(word);
  const cache = cacheFolder(env);
  const installed = version === undefined || cache === null ? [] : [join(cache, version, BINARY)];
  const given = [path, join(path, BINARY)];
  return path === word ? [...installed, ...given] : [...given, ...installed];
}

function whyMissing(word: string, advice: string): string {
  const { version } = partsOf(word);
  if (version === undefined) return `${plain(word)} is not a program${advice}`;
  return `${plain(word)} is not installed; run \`${commandLine(['nats', 'install', version])}\``;
}
