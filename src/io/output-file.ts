/**
 * One file that a command writes. If the file cannot be written, the command is refused before it
 * starts. A write that fails later is reported once, and the command continues without the file.
 */
import {
  closeSync,
  existsSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt, LockstepError, toErrorData } from '../base/errors.js';
import { makeDirectory, removeIfEmpty, removeQuietly } from './directory.js';
import { partOf } from './layout.js';

/** As the name of an output, this means standard output. */
export const STANDARD_OUTPUT = '-';

/** Errors: usage, naming the option and the file. */
export function checkWritable(option: string, path: string): void {
  checkName(option, path, 'file');
  try {
    tryToOpen(path);
  } catch (error) {
    throw cannotWrite(option, path, error);
  }
}

/**
 * As `checkWritable`, for an `OutputFile`, which creates missing folders. The check leaves none.
 * Errors: usage.
 */
export function checkOutputFile(option: string, path: string): void {
  let made: string[] = [];
  try {
    made = makeDirectory(dirname(path));
    checkWritable(option, path);
  } catch (error) {
    throw cannotWrite(option, path, error);
  } finally {
    for (const dir of made.reverse()) removeIfEmpty(dir);
  }
}

/**
 * Refuses an empty name, which an unset variable of a shell leaves, and standard output, where the
 * result is printed. Errors: usage.
 */
export function checkName(option: string | null, path: string, what: 'file' | 'folder'): void {
  if (path === '') throw new LockstepError('usage', `${option ?? what}: no ${what} is named`);
  if (path !== STANDARD_OUTPUT) return;
  const text = `the result goes to standard output; name a ${what}`;
  throw new LockstepError('usage', `${placeOf(option, path)}: ${text}`);
}

/** Whether both paths lead to one existing file. */
export function isSameFile(path: string, other: string): boolean {
  return attempt(() => realpathSync(path) === realpathSync(other)) ?? false;
}

/** The path without links. The file and its folders may be missing. */
export function realPlace(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPlace(dirname(path)), basename(path));
}

/** Throws the file system's error. A file that did not exist before is removed again. */
export function tryToOpen(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  // Opening a pipe would wait for its reader.
  if (stats?.isFIFO() === true) return;
  closeSync(openSync(path, 'a'));
  // If the path is a link to a missing file, that file was just created.
  if (stats === undefined) rmSync(realpathSync(path));
}

/**
 * After a crash the file has its old text or the new one. Throws the file system's error.
 *
 * @param flush  also after a power failure
 */
export function replaceFile(path: string, text: string | Uint8Array, flush = false): void {
  try {
    writeFileSync(partOf(path), text, { flush });
    renameSync(partOf(path), path);
  } finally {
    removeQuietly(partOf(path));
  }
}

export function cannotWrite(option: string | null, path: string, error: unknown): LockstepError {
  if (error instanceof LockstepError) return error;
  const text = `${placeOf(option, path)}: cannot be written to (${causeOf(error)})`;
  return new LockstepError('usage', text);
}

/** A path as shown in errors, after the option that named it. */
export function placeOf(option: string | null, path: string): string {
  return option === null ? path : `${option}: ${path}`;
}

/**
 * The error without the failed system call, which nobody typed: `ENOSPC: no space left on device`.
 */
export function causeOf(error: unknown): string {
  const { message } = toErrorData(error);
  return message.replace(/, [a-z]+( '.*)?$/s, '');
}

export class OutputFile implements Disposable {
  readonly path: string;
  readonly #onFailure: (error: unknown) => void;
  #file: number | null = null;
  #isBegun = false;
  #isClosed = false;
  #hasFailed = false;

  /** @param onFailure  called once, with the file system's error */
  constructor(path: string, onFailure: (error: unknown) => void) {
    this.path = path;
    this.#onFailure = onFailure;
  }

  /** Whether the file was opened, which removes its old content. */
  get isBegun(): boolean {
    return this.#isBegun;
  }

  /** Adds to the file. The first text replaces the old content. False: the text was not written. */
  write(text: string): boolean {
    if (this.#isClosed) return false;
    return this.#try(() => {
      this.#file ??= this.#open();
      writeFileSync(this.#file, text);
    });
  }

  /** Closes the file. Later texts are not written. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    const file = this.#file;
    if (file !== null) this.#try(() => closeSync(file));
    this.#file = null;
  }

  /** Creates the folder if it was removed after the check. */
  #open(): number {
    makeDirectory(dirname(this.path));
    const file = openSync(this.path, 'w');
    this.#isBegun = true;
    return file;
  }

  #try(step: () => void): boolean {
    if (this.#hasFailed) return false;
    try {
      step();
      return true;
    } catch (error) {
      this.#hasFailed = true;
      this.#onFailure(error);
      return false;
    }
  }
}
