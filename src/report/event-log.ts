/**
 * Writes the event stream of one run to a file while the run lasts: first `run` and `config`, then
 * the driver's events, and last the result.
 */
import { EVENTS_FILE, pageFileOf } from '../io/layout.js';
import type { OutputFolder } from '../io/output-folder.js';
import { renderPage } from './html/document.js';
import { ReportBuilder } from './html/report-builder.js';
import type { ClusterEvent } from '../run/driver.js';
import type { PlayResult } from '../run/play.js';
import type { DriverName, Plan } from '../scenario/types.js';
import {
  bodyOf,
  encodeEvent,
  type DrawnSummary,
  type FaultKinds,
  type RunEventBody,
} from '../run/events.js';
import type { Verdict } from '../run/types.js';
import { version } from '../io/version.js';
import type { SeedReport } from '../run/seed-report.js';

/** The facts about a run that its log records before the first event. */
export interface LoggedRun {
  readonly name: string;
  readonly driver: DriverName;
  readonly plan: Plan;
  /** The kinds of all faults, including those added during the run. */
  readonly faults: FaultKinds;
}

/** A scenario on one driver. */
export function loggedScenario(plan: Plan, driver: DriverName): LoggedRun {
  const faults = new Map(plan.faults.map(({ id, action }) => [id, action.kind]));
  return { name: plan.name, driver, plan, faults };
}

/** The end of a log. A generated run has no list of differences; its failure describes one. */
export interface LoggedEnd {
  readonly summary: PlayResult['summary'] | DrawnSummary;
  readonly reasons: PlayResult['reasons'];
  readonly differences: PlayResult['differences'];
  readonly stallFromMs?: PlayResult['stallFromMs'];
}

/** The end of a generated run. */
export function drawnEnd(
  { seed, failure, simulatedMs }: Pick<SeedReport, 'seed' | 'failure' | 'simulatedMs'>,
  verdict: Verdict,
  replay: string,
): LoggedEnd {
  const { property, text } = failure ?? {};
  const reasons =
    failure === null ? [] : [{ verdict: failure.verdict, text: `${property}: ${text}` }];
  const elapsedMs = simulatedMs;
  const summary = { schema: 1, verdict, driver: 'sim', seed, elapsedMs, reasons, replay } as const;
  return { summary, reasons, differences: [] };
}

export class EventLog {
  readonly folder: OutputFolder;
  readonly #builder = new ReportBuilder();
  readonly #name: string;
  readonly #run: LoggedRun;
  #isBegun = false;
  #isEnded = false;
  #lastMs = 0;

  /** @param name  of the file; the HTML report is written beside it */
  constructor(folder: OutputFolder, run: LoggedRun, name = EVENTS_FILE) {
    this.folder = folder;
    this.#name = name;
    this.#run = run;
  }

  readonly event = (event: ClusterEvent): void => {
    // Events of members that are being closed do not belong to the run.
    if (this.#isEnded) return;
    this.#lastMs = event.atMs;
    const body = bodyOf(event, this.#run.faults);
    if (body !== null) this.#write(event.atMs, body);
  };

  ended({ summary, reasons, differences, stallFromMs = null }: LoggedEnd): void {
    if (this.#isEnded) return;
    for (const { kind, replica, seq, text } of differences) {
      this.#write(this.#lastMs, { kind: 'violation', property: kind, slot: replica, seq, text });
    }
    const stall = summary.verdict === 'stalled' && stallFromMs !== null && { stallFromMs };
    this.#write(this.#lastMs, { kind: 'summary', summary, reasons, ...stall });
    this.#isEnded = true;
  }

  /** Writes the HTML report of all events so far. Returns its path; null: it was not written. */
  writePage(): string | null {
    return this.folder.write(pageFileOf(this.#name), () => renderPage(this.#builder.build()));
  }

  #begin(): void {
    this.#isBegun = true;
    const { name, driver, plan } = this.#run;
    this.#write(0, { kind: 'run', name, driver, seed: plan.seed, version: version() });
    this.#write(0, { kind: 'config', plan });
  }

  #write(atMs: number, body: RunEventBody): void {
    if (!this.#isBegun) this.#begin();
    this.folder.file(this.#name).write(`${encodeEvent(atMs, body)}\n`);
    this.#builder.take({ ...body, at: atMs });
  }
}
