/** Writes the files of a sweep: a JUnit report, its summary, and files for failed seeds. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { loadHasher } from '../../base/hasher.js';
import { toErrorData } from '../../base/errors.js';
import { jsonFile, printable } from '../../base/text.js';
import { pageFileOf, seedEventsFile, SUMMARY_FILE } from '../../io/layout.js';
import type { OutputFile } from '../../io/output-file.js';
import { OutputFolder } from '../../io/output-folder.js';
import { withReplays } from '../../sweep/replay/replay-files.js';
import { logSeed } from '../../sweep/seed-log.js';
import type { SweepSubject } from '../../sweep/seeds.js';
import type { SweepSummary } from '../../sweep/summary.js';
import { junitFile } from '../junit-file.js';
import { statusStream, type SummaryFlags } from '../output-flags.js';
import type { StatusStream } from '../status-line.js';
import type { SweepShrink } from './request.js';
import { warn } from '../warn.js';

/** Events are kept only for the first few failed seeds of a sweep. */
const EVENT_FILES_MAX = 10;
/** If a sweep is killed, its summary is at most this old. */
const SAVE_EVERY_MS = 1_000;
/** The folder of replay files if the user named none. */
const SHRUNK_DIR = '.lockstep';

export class SweepFiles implements Disposable {
  readonly #junit: OutputFile | null;
  readonly #folder: OutputFolder | null;
  readonly #reads: readonly string[];
  readonly #status: StatusStream;
  #saving: NodeJS.Timeout | undefined;

  private constructor(
    junit: OutputFile | null,
    folder: OutputFolder | null,
    reads: readonly string[],
    status: StatusStream,
  ) {
    this.#junit = junit;
    this.#folder = folder;
    this.#reads = reads;
    this.#status = status;
  }

  /**
   * @param reads  files of the command, which may be in the folder
   *
   * Errors: usage, before anything is run, if something is not writable.
   */
  static async open(flags: SummaryFlags, reads: readonly string[]): Promise<SweepFiles> {
    const { outDir } = flags;
    const options = { option: '--out-dir', writes: [SUMMARY_FILE], reads, onWarning: warn };
    const folder = outDir === undefined ? null : await OutputFolder.open(outDir, options);
    try {
      // The report may be in the folder, so the folder is opened first.
      const report = junitFile(flags, { reads, outDir });
      return new SweepFiles(report, folder, reads, statusStream(flags));
    } catch (error) {
      folder?.discard();
      folder?.[Symbol.dispose]();
      throw error;
    }
  }

  /** Saves the summary after a failure, because a sweep may take days. */
  readonly onFailure = (soFar: () => SweepSummary): void => {
    if (this.#folder === null) return;
    this.#saving ??= setTimeout(() => {
      this.#saving = undefined;
      this.#save(soFar());
    }, SAVE_EVERY_MS).unref();
  };

  /** Shrinks failed seeds. Their replay commands then run the written files. */
  async shrunk(
    summary: SweepSummary,
    shrink: SweepShrink,
    status: StatusStream,
  ): Promise<SweepSummary> {
    if (summary.failed.length === 0) return summary;
    const folder = this.#folder ?? (await folderOfShrunk(this.#reads));
    try {
      return await withReplays(summary, { ...shrink, folder }, (line) => {
        status.write(`${line}\n`);
      });
    } finally {
      if (folder !== this.#folder) folder?.[Symbol.dispose]();
    }
  }

  /** @param subject  null: there is nothing to run again */
  async ended(summary: SweepSummary, subject: SweepSubject | null): Promise<void> {
    if (this.#junit !== null) {
      const { junitOf } = await import('../../sweep/report/junit.js');
      this.#junit.write(junitOf(summary));
    }
    // A pending save has older data and would overwrite this summary.
    clearTimeout(this.#saving);
    this.#save(summary);
    const folder = this.#folder;
    if (folder === null || subject === null) return;
    const hasher = await loadHasher();
    // Seeds that made lockstep itself fail are skipped, because they might end this process as
    // well.
    const played = summary.failed.filter(({ verdict }) => verdict !== 'harness');
    for (const { seed, replay } of played.slice(0, EVENT_FILES_MAX)) {
      const name = seedEventsFile(seed);
      await logSeed(subject, seed, { hasher, folder, name, replay });
      const page = join(folder.path, pageFileOf(name));
      // A write that failed has printed its own warning.
      if (existsSync(page)) this.#status.write(`report of seed ${seed}: ${printable(page)}\n`);
    }
  }

  #save(summary: SweepSummary): void {
    this.#folder?.write(SUMMARY_FILE, jsonFile(summary));
  }

  /** If the sweep wrote nothing, the folder stays unchanged. */
  [Symbol.dispose](): void {
    clearTimeout(this.#saving);
    this.#junit?.[Symbol.dispose]();
    const folder = this.#folder;
    if (folder?.isBegun === false) folder.discard();
    folder?.[Symbol.dispose]();
  }
}

/**
 * The default folder for shrunk seeds. Null if it is not writable: then the seeds are replayed by
 * number.
 */
async function folderOfShrunk(reads: readonly string[]): Promise<OutputFolder | null> {
  try {
    return await OutputFolder.openFree(SHRUNK_DIR, { option: '--shrink', reads, onWarning: warn });
  } catch (error) {
    warn(toErrorData(error).message);
    return null;
  }
}
