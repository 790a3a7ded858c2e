/** Writes a run's files for `--out-dir`: every event as it happens, and the summary. */
import { join } from 'node:path';
import { jsonFile } from '../../base/text.js';
import { EVENTS_FILE, PAGE_FILE, SUMMARY_FILE } from '../../io/layout.js';
import { OutputFolder } from '../../io/output-folder.js';
import { EventLog, loggedScenario, type LoggedEnd } from '../../report/event-log.js';
import type { DriverName, Plan } from '../../scenario/types.js';
import { warn } from '../warn.js';

const FILES = [EVENTS_FILE, SUMMARY_FILE, PAGE_FILE];

/**
 * The folders of a run: a single one, or one for each driver inside it. All are claimed before
 * anything runs.
 */
export class RunFolders implements Disposable {
  readonly #folders: OutputFolder[] = [];
  readonly #files = new Map<DriverName, RunFiles>();

  /**
   * @param reads  the scenario file, which may be in the folder
   * @param more  other files that the command writes there
   *
   * Errors: usage, if a folder is not writable or is in use.
   */
  static async open(
    dir: string,
    plan: Plan,
    drivers: readonly DriverName[],
    reads: readonly string[],
    more: readonly string[] = [],
  ): Promise<RunFolders> {
    const folders = new RunFolders();
    const options = { option: '--out-dir', reads, onWarning: warn };
    const isShared = drivers.length > 1;
    try {
      if (isShared) folders.#folders.push(await OutputFolder.open(dir, options));
      for (const driver of drivers) {
        const path = isShared ? join(dir, driver) : dir;
        const folder = await OutputFolder.open(path, { ...options, writes: [...FILES, ...more] });
        folders.#folders.push(folder);
        folders.#files.set(driver, new RunFiles(folder, loggedScenario(plan, driver)));
      }
      return folders;
    } catch (error) {
      folders[Symbol.dispose]();
      throw error;
    }
  }

  of(driver: DriverName): RunFiles {
    return this.#files.get(driver)!;
  }

  /** If the run did not start, the folder stays unchanged. */
  [Symbol.dispose](): void {
    const isBegun = this.#folders.some((folder) => folder.isBegun);
    for (const folder of this.#folders.toReversed()) {
      if (!isBegun) folder.discard();
      folder[Symbol.dispose]();
    }
  }
}

/** The files of one driver. */
export class RunFiles extends EventLog {
  readonly #serverFiles = new Map<string, string>();

  /** Takes a server's log or configuration. It is written unless the run passes. */
  readonly serverFile = (name: string, text: string): void => {
    this.#serverFiles.set(name, text);
  };

  /** Ends the events, and writes the summary and the HTML report. */
  finish(end: LoggedEnd, summary: object = end.summary): void {
    this.ended(end);
    this.folder.write(SUMMARY_FILE, jsonFile(summary));
    this.writePage();
    if (end.summary.verdict === 'held') return;
    for (const [name, text] of this.#serverFiles) this.folder.write(`log-${name}.txt`, text);
  }
}
