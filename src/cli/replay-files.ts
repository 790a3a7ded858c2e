/** Reads the file to replay, and writes the results for `--out-dir`. */
import { EVENTS_FILE, PAGE_FILE, SUMMARY_FILE, TRANSCRIPT_FILE } from '../files/layout.js';
import { OutputFolder } from '../files/output-folder.js';
import { playersOf } from '../kit/drivers.js';
import { drawnEnd, EventLog, loggedScenario, type LoggedRun } from '../kit/event-log.js';
import { commandLine } from '../kit/program.js';
import type { ClusterEvent } from '../scenario/driver.js';
import { readInput } from '../scenario/input-file.js';
import { readText } from '../scenario/source.js';
import { refuseLive } from '../scenario/origins.js';
import { planScenario, scenarioSource } from '../scenario/parse.js';
import { simDriver } from '../sim/driver.js';
import { parseReplay } from '../sim/replay/first-format.js';
import { ofScenario, type Replayable, type Replayed } from '../sim/replay/replay.js';
import { renderLine } from '../sim/replay/transcript.js';
import { warn } from './warn.js';

const FILES = [EVENTS_FILE, TRANSCRIPT_FILE, SUMMARY_FILE, PAGE_FILE];

/** A replay file of the first release is JSON, too, but lacks this field of a scenario. */
const SCENARIO = /(?:^|[{,])\s*["']?version["']?\s*:\s*1\b/m;

export interface ReplayInput {
  readonly of: Replayable;
  readonly logged: LoggedRun;
}

/** Reads a replay file or a scenario. Errors: usage, in one line. */
export function readReplay(path: string): ReplayInput {
  const text = readText('replay', path, readInput);
  if (/^\s*\{/.test(text) && !SCENARIO.test(text)) {
    const { scenario, expected } = parseReplay(text, path);
    const plan = planScenario(scenario, path, readInput);
    return { of: { ...ofScenario(plan), expected }, logged: loggedScenario(plan, 'sim') };
  }
  const { raw, where } = scenarioSource(path, (name) => (name === path ? text : readInput(name)));
  const players = playersOf([simDriver], 'use lockstep run --on');
  const plan = planScenario(raw, where, readInput, { players });
  refuseLive('sim', plan);
  return { of: ofScenario(plan), logged: loggedScenario(plan, 'sim') };
}

/** The command that plays the file again. */
export function replayAgain(path: string, until: string | null): string {
  return commandLine(['replay', path, ...(until === null ? [] : ['--until', until])]);
}

export class ReplayFiles implements Disposable {
  readonly #folder: OutputFolder;
  readonly #log: EventLog;
  readonly #path: string;

  private constructor(folder: OutputFolder, path: string, logged: LoggedRun) {
    this.#folder = folder;
    this.#path = path;
    this.#log = new EventLog(folder.file(EVENTS_FILE), logged);
  }

  /** Errors: usage, if the folder is not writable or is in use. */
  static async open(dir: string, path: string, logged: LoggedRun): Promise<ReplayFiles> {
    const options = { option: '--out-dir', writes: FILES, reads: [path], onWarning: warn };
    return new ReplayFiles(await OutputFolder.open(dir, options), path, logged);
  }

  /**
   * With `--until` the events are known only after the whole run was played, so they are written at
   * the end.
   */
  onEvent(until: string | null): ((event: ClusterEvent) => void) | undefined {
    return until === null ? this.#log.event : undefined;
  }

  ended({ summary, lines, events }: Replayed): void {
    const { verdict, until } = summary;
    if (until !== null) events.forEach(this.#log.event);
    this.#log.ended(drawnEnd(summary, verdict, replayAgain(this.#path, until)));
    this.#folder.write(TRANSCRIPT_FILE, lines.map((line) => `${renderLine(line)}\n`).join(''));
    this.#folder.write(SUMMARY_FILE, `${JSON.stringify(summary, null, 2)}\n`);
    this.#folder.write(PAGE_FILE, () => this.#log.page());
  }

  [Symbol.dispose](): void {
    if (!this.#folder.isBegun) this.#folder.discard();
    this.#folder[Symbol.dispose]();
  }
}
