/**
 * How a user starts this program again in the same folder. Printed commands start with it, so that
 * they can be pasted: `npx lockstep`, `lockstep` or `node dist/src/cli/main.js`.
 */
import { existsSync } from 'node:fs';
import { basename, delimiter, dirname, join, relative } from 'node:path';
import { quoted } from '../base/text.js';
import { isSameFile } from './output-file.js';
import { packagePath } from './package.js';

/** How this process was started. */
export interface Start {
  /** The script that Node was started with. Links are not resolved. */
  readonly script: string;
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
}

const BIN = 'lockstep';
const PACKAGE_BINS = join('node_modules', '.bin');

/** A command of this program, quoted for a shell. */
export function commandLine(words: readonly string[]): string {
  const start = { script: process.argv[1] ?? '', cwd: process.cwd(), env: process.env };
  return [...programWords(start), ...words].map(quoted).join(' ');
}

export function programWords({ script, cwd, env }: Start): string[] {
  const isBin = basename(script) === BIN;
  if (isUnderPnpm(env) && isInstalledFor(cwd)) return [...execWords(env), BIN];
  if (isBin && env['npm_command'] === 'exec') return ['npx', ...packageFlags(env), BIN];
  if (isInstalledFor(cwd)) return ['npx', BIN];
  if (isBin) return isOnPath(env['PATH'] ?? '') ? [BIN] : [script];
  const main = packagePath('dist/src/cli/main.js');
  const near = relative(cwd, main);
  return ['node', near.startsWith('..') ? main : near];
}

/** The words that start a program of the project's packages, with the user's package manager. */
export function execWords(env: Start['env']): string[] {
  return isUnderPnpm(env) ? ['pnpm', 'exec'] : ['npx'];
}

function isUnderPnpm(env: Start['env']): boolean {
  return env['npm_config_user_agent']?.startsWith('pnpm/') === true;
}

/**
 * Repeats the packages given in `npx --package=FILE lockstep`. Without them npx would ask the
 * registry.
 */
function packageFlags(env: Start['env']): string[] {
  const given = (env['npm_config_package'] ?? '').split(/\s*\n\s*/).filter((name) => name !== '');
  // Without --yes npx asks before it installs, and fails if there is no terminal to answer.
  return given.length === 0 ? [] : ['--yes', ...given.map((name) => `--package=${name}`)];
}

/** Whether npx finds this same package from a folder. */
function isInstalledFor(folder: string): boolean {
  const bin = join(folder, PACKAGE_BINS, BIN);
  if (existsSync(bin) || existsSync(`${bin}.cmd`)) {
    return isSameFile(join(folder, 'node_modules', 'lockstep'), packagePath());
  }
  const parent = dirname(folder);
  return parent !== folder && isInstalledFor(parent);
}

/**
 * Whether `lockstep` on the user's PATH is this program. npm adds its own folders to the PATH of
 * what it starts; a user's shell lacks them.
 */
function isOnPath(path: string): boolean {
  const own = packagePath('dist/src/cli/main.js');
  const folders = path.split(delimiter).filter((folder) => !folder.endsWith(PACKAGE_BINS));
  const first = folders.map((folder) => join(folder, BIN)).find((file) => existsSync(file));
  return first !== undefined && isSameFile(first, own);
}
