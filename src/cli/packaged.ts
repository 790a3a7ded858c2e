/** The scenarios that come with lockstep and are run by name. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { attempt, LockstepError } from '../base/errors.js';
import { plain } from '../base/one-line.js';
import { namesIn } from '../io/directory.js';
import { packagePath } from '../io/package.js';
import { STANDARD_INPUT } from '../io/source.js';
import { meant, nearest } from '../io/usage-errors.js';

/** Of scenario files. */
export const EXTENSIONS: readonly string[] = ['.yaml', '.yml', '.json'];

export const MAIN_JOB = 'main-job';

/** The scenarios with an `origin`: the main job first, then the others in alphabetical order. */
export function packagedNames(): string[] {
  return [MAIN_JOB, ...scenariosIn('scenarios').filter((name) => name !== MAIN_JOB)];
}

/** The scenarios with `streams`, which show bugs of real servers: `nats/full-mirror`. */
export function recipeNames(): string[] {
  return scenariosIn('scenarios/nats').map((name) => `nats/${name}`);
}

export function allNames(): string[] {
  return [...packagedNames(), ...recipeNames()];
}

export function packagedFile(name: string): string {
  return packagePath(`scenarios/${name}.yaml`);
}

function scenariosIn(folder: string): string[] {
  return readdirSync(packagePath(folder))
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => file.slice(0, -'.yaml'.length))
    .sort();
}

export interface ScenarioFile {
  /** The file to read. */
  readonly path: string;
  /**
   * Which scenario is run, if the word matches both a user's file and a scenario of lockstep.
   */
  readonly note: string | null;
}

/**
 * Finds the file for a word: a file with that path, otherwise the scenario of lockstep with that
 * name. Errors: usage, if there is neither.
 *
 * @param usable  the scenarios of lockstep that an error may suggest
 */
export function scenarioFile(word: string, usable: readonly string[] = allNames()): ScenarioFile {
  const isPackaged = allNames().includes(word);
  if (isFile(word)) {
    const other = `lockstep scenarios ${word} prints the one that comes with lockstep`;
    return { path: word, note: isPackaged ? `running your file ./${word}; ${other}` : null };
  }
  if (isPackaged) {
    const own = EXTENSIONS.map((extension) => `./${word}${extension}`).find(isFile);
    const note = `running the scenario ${word} that comes with lockstep; your file is ${own ?? ''}`;
    return { path: packagedFile(word), note: own === undefined ? null : note };
  }
  // For other problems with the path, reading the file reports the error.
  if (word === '' || word === STANDARD_INPUT || !isMissing(word)) return { path: word, note: null };
  throw new LockstepError('usage', `scenario: ${plain(word)}: no such file${hint(word, usable)}`);
}

/** Suggests a similar file in the same folder, or a scenario of lockstep. */
function hint(word: string, names: readonly string[]): string {
  const folder = dirname(word);
  const files = namesIn(folder).filter((file) => EXTENSIONS.includes(extname(file)));
  const near = nearest(
    word,
    files.map((file) => join(folder, file)),
  );
  return near === '' ? nearestName(word, names) : near;
}

/** Suggests a scenario of lockstep. Folders are ignored, so `kill-all` finds `nats/kill-all`. */
export function nearestName(word: string, names: readonly string[]): string {
  const short = names.map((name) => basename(name));
  const near = meant(basename(word, extname(word)), short);
  return near === undefined ? '' : `; did you mean ${names[short.indexOf(near)]!}?`;
}

function isFile(path: string): boolean {
  return existsSync(path) && !statSync(path).isDirectory();
}

function isMissing(path: string): boolean {
  return attempt(() => statSync(path, { throwIfNoEntry: false })) === undefined;
}
