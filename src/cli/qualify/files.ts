/** The files of a command that runs `streams`: its summary, and the evidence of each finding. */
import { basename, join } from 'node:path';
import { stringify } from 'yaml';
import { serverText } from '../../base/server-summary.js';
import { jsonFile, printable } from '../../base/text.js';
import {
  ARTIFACTS_DIR,
  EVENTS_FILE,
  PAGE_FILE,
  replayName,
  SUMMARY_FILE,
} from '../../io/layout.js';
import type { OutputFile } from '../../io/output-file.js';
import { OutputFolder } from '../../io/output-folder.js';
import { commandLine } from '../../io/program.js';
import { findingsOf } from '../../qualify/findings.js';
import { eventsOf } from '../../qualify/report/pages.js';
import type { StreamsRun } from '../../qualify/run.js';
import { renderPage } from '../../report/html/document.js';
import type { IndexData } from '../../report/html/index-types.js';
import { writeEvents } from '../../report/timed-events.js';
import type { TimedEvent } from '../../run/events.js';
import type { ServerSetup } from '../../testbed/testbed.js';
import { wordsOf } from '../flag-rules.js';
import { junitFile } from '../junit-file.js';
import type { SummaryFlags } from '../output-flags.js';
import { warn } from '../warn.js';
import { givenServerFlags, replayFlags, type ServerFlags } from './servers.js';

type Flags = SummaryFlags & ServerFlags;

/** A file name has up to 255 bytes. */
const LABEL_MAX = 150;

export interface KeptRun {
  /** The command that runs it again. */
  readonly replay: string;
  /** The name of its HTML report in the folder; null: it could not be written. */
  readonly report: string | null;
}

export class EvidenceFiles implements Disposable {
  readonly #folder: OutputFolder;
  readonly #junit: OutputFile | null;
  readonly #flags: Flags;
  /** Whether a run was kept. */
  hasRuns = false;

  private constructor(folder: OutputFolder, junit: OutputFile | null, flags: Flags) {
    this.#folder = folder;
    this.#junit = junit;
    this.#flags = flags;
  }

  /**
   * Real servers do not repeat a run, so evidence is kept even without `--out-dir`.
   *
   * @param command  names the folder in that case
   * Errors: usage, before anything is run, if something is not writable.
   */
  static async open(
    flags: Flags,
    command: string,
    reads: readonly string[],
  ): Promise<EvidenceFiles> {
    const { outDir } = flags;
    const options = { writes: [SUMMARY_FILE, EVENTS_FILE, PAGE_FILE], reads, onWarning: warn };
    const folder = await (outDir === undefined
      ? OutputFolder.openFree(join(ARTIFACTS_DIR, command), { ...options, option: null })
      : OutputFolder.open(outDir, { ...options, option: '--out-dir' }));
    try {
      return new EvidenceFiles(folder, junitFile(flags, { reads, outDir }), flags);
    } catch (error) {
      folder.discard();
      folder[Symbol.dispose]();
      throw error;
    }
  }

  get path(): string {
    return this.#folder.path;
  }

  /** As `keepScenario`, with the run's events and HTML report under the same name. */
  keep(label: string, run: StreamsRun, setup: ServerSetup): KeptRun {
    const replay = this.keepScenario(label, run, setup);
    const name = `${nameOf(label, run)}.ndjson`;
    const { page } = writeEvents(this.#folder, eventsOf(run, replay), name);
    return { replay, report: page && basename(page) };
  }

  /** Writes a run's scenario and its servers' files. Returns the command that runs it again. */
  keepScenario(label: string, run: StreamsRun, setup: ServerSetup): string {
    const { plan, summary, serverFiles } = run;
    this.hasRuns = true;
    const name = nameOf(label, run);
    const flags = givenServerFlags(replayFlags(this.#flags, setup, summary));
    const words = wordsOf({ '--on': 'nats', ...flags });
    const replay = commandLine(['run', join(this.path, `${name}.yaml`), ...words]);
    const comments = [
      `${summary.verdict} on ${serverText(summary)}`,
      ...findingsOf(summary).map(({ stream, text }) => `${stream ?? 'server'}: ${text}`),
      `replay: ${replay}`,
    ];
    const header = comments.map((line) => `# ${printable(line)}\n`).join('');
    const scenario = stringify(plan.scenario, { aliasDuplicateObjects: false });
    this.#folder.write(`${name}.yaml`, `${header}${scenario}`);
    for (const [server, text] of serverFiles)
      this.#folder.write(`${name.replace(/^replay/, 'log')}-${server}.txt`, text);
    return replay;
  }

  /**
   * The summary and the HTML report are written if the user named a folder, or beside a run that
   * was kept. Returns the path of the report; null: there is none.
   *
   * @param report  the events of a single run, or the page that leads to the kept runs
   */
  finish(summary: object, junit: () => string, report: TimedEvent[] | IndexData): string | null {
    this.#junit?.write(junit());
    if (!this.hasRuns && this.#flags.outDir === undefined) return null;
    this.#folder.write(SUMMARY_FILE, jsonFile(summary));
    return Array.isArray(report)
      ? writeEvents(this.#folder, report).page
      : this.#folder.write(PAGE_FILE, () => renderPage(report));
  }

  [Symbol.dispose](): void {
    this.#junit?.[Symbol.dispose]();
    if (!this.#folder.isBegun) this.#folder.discard();
    this.#folder[Symbol.dispose]();
  }
}

function nameOf(label: string, { plan }: StreamsRun): string {
  return replayName(label.slice(0, LABEL_MAX), plan.seed);
}
