/**
 * A folder that a command writes to. It belongs to that command until it is closed. Files of an
 * earlier run are first moved to a folder inside it, `earlier-1` and so on. So files of different
 * runs never mix, and none is lost.
 */
import { copyFileSync, lstatSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { maxOf } from '../base/collections.js';
import { attempt, LockstepError, toErrorData } from '../base/errors.js';
import { Claim } from './directory-lock.js';
import { makeDirectory, removeIfEmpty, removeQuietly } from './directory.js';
import { DRIVER_FOLDERS, earlierFolder, EVENTS_FILE, isOurs, nthOfEarlier } from './layout.js';
import {
  cannotWrite,
  causeOf,
  checkName,
  isSameFile,
  OutputFile,
  placeOf,
  replaceFile,
  tryToOpen,
} from './output-file.js';

export interface OutputOptions {
  /** The option that named the folder, for errors and warnings: `--out-dir`. Null: none did. */
  readonly option: string | null;
  /** Files that will certainly be written. Whatever stands in their way is refused. */
  readonly writes?: readonly string[];
  /** Files that the command reads. They are not moved. */
  readonly reads?: readonly string[];
  /** Called once, with one line, if a write fails after the start. */
  readonly onWarning: (text: string) => void;
}

/** In the detail of an error: another running process holds the folder. */
const IN_USE = 'inUse';

interface Move {
  readonly from: string;
  readonly to: string;
}

export class OutputFolder implements Disposable {
  readonly path: string;
  readonly #options: OutputOptions;
  readonly #claim: Claim;
  readonly #made: readonly string[];
  readonly #moves: Move[] = [];
  readonly #files = new Map<string, OutputFile>();
  /** Paths of files that were written in one piece. */
  readonly #whole = new Set<string>();
  /** The folder for files of earlier runs. */
  readonly #aside: string;
  #hasFailed = false;

  private constructor(path: string, options: OutputOptions, made: readonly string[], claim: Claim) {
    this.path = path;
    this.#options = options;
    this.#made = made;
    this.#claim = claim;
    const last = maxOf([0, ...readdirSync(path).map((name) => nthOfEarlier(name) ?? 0)]);
    this.#aside = join(path, earlierFolder(last + 1));
  }

  /** Errors: usage, if the folder cannot be created or written to, or is in use. */
  static async open(path: string, options: OutputOptions): Promise<OutputFolder> {
    const { option, writes = [] } = options;
    checkName(option, path, 'folder');
    let folder: OutputFolder | null = null;
    try {
      const made = makeDirectory(path);
      folder = new OutputFolder(path, options, made, await claimed(option, path));
      for (const name of writes) checkPlace(join(path, name));
      await folder.#setEarlierAside();
      return folder;
    } catch (error) {
      folder?.discard();
      folder?.[Symbol.dispose]();
      throw cannotWrite(option, path, error);
    }
  }

  /** Opens the folder, or the next one that is not in use: `x`, `x-2`, `x-3`. Errors: usage. */
  static async openFree(path: string, options: OutputOptions): Promise<OutputFolder> {
    for (let nth = 1; ; nth++) {
      try {
        return await OutputFolder.open(nth === 1 ? path : `${path}-${nth}`, options);
      } catch (error) {
        if (toErrorData(error).detail?.[IN_USE] !== true) throw error;
      }
    }
  }

  /** Whether anything was written to the folder, or a write failed. */
  get isBegun(): boolean {
    const files = [...this.#files.values()];
    return this.#hasFailed || this.#whole.size > 0 || files.some(({ isBegun }) => isBegun);
  }

  /** A file that is written bit by bit. It exists from its first text on. */
  file(name: string): OutputFile {
    const known = this.#files.get(name);
    if (known !== undefined) return known;
    const file = new OutputFile(join(this.path, name), (error) => this.#failed(error));
    this.#files.set(name, file);
    return file;
  }

  /**
   * Writes a whole file, in place of one that this command wrote before. After a crash the file has
   * either the old text or the new one. Null: it was not written, or its text could not be made.
   */
  write(name: string, text: string | Uint8Array | (() => string)): string | null {
    const path = join(this.path, name);
    try {
      makeDirectory(this.path);
      const write = isOther(path) ? writeFileSync : replaceFile;
      write(path, typeof text === 'function' ? text() : text);
      this.#whole.add(path);
      return path;
    } catch (error) {
      this.#failed(error);
      return null;
    }
  }

  /** The command had no result: its files are removed, and earlier ones come back. */
  discard(): void {
    for (const file of this.#files.values()) {
      file[Symbol.dispose]();
      if (file.isBegun) this.#whole.add(file.path);
    }
    for (const path of this.#whole) if (isPlainFile(path)) removeQuietly(path);
    this.#files.clear();
    this.#whole.clear();
    for (const { from, to } of this.#moves.splice(0)) {
      try {
        makeDirectory(dirname(from));
        renameSync(to, from);
      } catch {
        // The file stays in the folder for earlier files.
      }
    }
    for (const driver of DRIVER_FOLDERS) removeIfEmpty(join(this.#aside, driver));
    removeIfEmpty(this.#aside);
  }

  [Symbol.dispose](): void {
    for (const file of this.#files.values()) file[Symbol.dispose]();
    this.#claim[Symbol.dispose]();
    for (const dir of this.#made.toReversed()) removeIfEmpty(dir);
  }

  #failed(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    const text = `cannot be written to any more (${causeOf(error)}); files there are not complete`;
    this.#options.onWarning(`${placeOf(this.#options.option, this.path)}: ${text}`);
  }

  async #setEarlierAside(): Promise<void> {
    const { option, reads = [], writes = [] } = this.#options;
    const isInput = (name: string): boolean =>
      !writes.includes(name) && reads.some((path) => isSameFile(path, join(this.path, name)));
    for (const name of readdirSync(this.path).filter(isOurs)) {
      if (!isInput(name)) this.#move(name);
    }
    for (const driver of DRIVER_FOLDERS) {
      const dir = join(this.path, driver);
      if (!isPlainFile(join(dir, EVENTS_FILE))) continue;
      const claim = await claimed(option, dir);
      try {
        for (const name of readdirSync(dir).filter(isOurs)) this.#move(join(driver, name));
      } finally {
        claim[Symbol.dispose]();
      }
      removeIfEmpty(dir);
    }
  }

  /** A link or a device is not from a run, so it stays. The target of a link is copied. */
  #move(name: string): void {
    const [from, to] = [join(this.path, name), join(this.#aside, name)];
    const isPlain = isPlainFile(from);
    if (!isPlain && statSync(from, { throwIfNoEntry: false })?.isFile() !== true) return;
    makeDirectory(dirname(to));
    if (!isPlain) return copyFileSync(from, to);
    renameSync(from, to);
    this.#moves.push({ from, to });
  }
}

/** Creates a folder and claims it. Errors: usage, if it is not writable or is in use. */
export async function claimFolder(option: string, dir: string): Promise<Claim> {
  try {
    makeDirectory(dir);
    return await claimed(option, dir);
  } catch (error) {
    throw cannotWrite(option, dir, error);
  }
}

/** Errors: usage, if another running process holds the folder. */
async function claimed(option: string | null, dir: string): Promise<Claim> {
  const claim = await Claim.take(dir);
  if (claim instanceof Claim) return claim;
  const text =
    claim.pid === process.pid
      ? 'another part of this command writes there; name another folder'
      : `in use by process ${claim.pid}; name another folder, or wait until it exits`;
  throw new LockstepError('usage', `${placeOf(option, dir)}: ${text}`, { [IN_USE]: true });
}

/** Anything but a plain file stays and is written through, so it must be writable. */
function checkPlace(path: string): void {
  if (!isPlainFile(path)) tryToOpen(path);
}

/** Whether the path exists but is not a plain file: a link, a device, a pipe. */
function isOther(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isFile() === false;
}

function isPlainFile(path: string): boolean {
  return attempt(() => lstatSync(path).isFile()) ?? false;
}
