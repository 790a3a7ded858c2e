/** Runs scenarios again and again on given servers, and collects the results of each setup. */
import { pushAll } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import type { ServerSetup } from '../testbed/testbed.js';
import { Admission, type Clusters } from './admission.js';
import type { Created } from './defaults.js';
import { findingsOf, type Finding } from './findings.js';
import type { StreamsPlan } from './plan.js';
import { gapOf, runStreams, type StreamsRun } from './run.js';
import type { RunOptions } from './runner.js';
import type { Untested } from './untested.js';

export interface CellRun {
  readonly seed: number;
  readonly findings: readonly Finding[];
  /** Why it proves less than it should, apart from its findings; null: it does not. */
  readonly gap: string | null;
  /** The streams that it did not leave inconclusive. If a fault did not happen, only those with a symptom. */
  readonly decided: readonly string[];
  readonly untested: Untested;
}

/** The runs of one scenario on one setup. */
export interface Cell extends Pick<RunOptions, 'compared'> {
  readonly setup: ServerSetup;
  /** In the order of their seeds. */
  readonly runs: CellRun[];
  /** What its servers created in them, before any upgrade. */
  readonly created: Created[];
  /** The HTML report of its first failed run; null: there is none. */
  report: string | null;
  /** The error with which its servers refused the scenario; null: they did not. */
  refusal: unknown;
}

export interface Planned {
  readonly cell: Cell;
  readonly planOf: (seed: number) => StreamsPlan;
  readonly seed: number;
  /** Called with a failed run while the cell has no report. Returns the name of one. */
  readonly onFailure: (run: StreamsRun) => string | null;
}

export function emptyCell(setup: ServerSetup): Cell {
  return { setup, runs: [], created: [], report: null, refusal: null };
}

export class CellRunner {
  /** Counts of runs. */
  planned = 0;
  ended = 0;
  readonly #admission: Admission;

  constructor(clusters: Clusters) {
    this.#admission = new Admission(clusters);
  }

  /** Starts the runs in this order, and adds each to its cell, or none at all after the signal. */
  async add(planned: readonly Planned[], signal: AbortSignal): Promise<void> {
    this.planned += planned.length;
    const runs = await Promise.all(
      planned.map((each) =>
        this.#admission.run(() => (signal.aborted ? null : this.#run(each, signal))),
      ),
    );
    if (!signal.aborted) for (const [at, { cell }] of planned.entries()) cell.runs.push(runs[at]!);
  }

  async #run({ cell, planOf, seed, onFailure }: Planned, signal: AbortSignal): Promise<CellRun> {
    const { setup, compared } = cell;
    const run = await runStreams(planOf(seed), { setup, compared, signal }).catch(
      (error: unknown) => void (cell.refusal = error),
    );
    this.ended++;
    if (run === undefined) {
      const gap = toErrorData(cell.refusal).message;
      return { seed, findings: [], gap, decided: [], untested: new Map() };
    }
    const { summary, untested } = run;
    pushAll(cell.created, run.created);
    const findings = findingsOf(summary);
    if (findings.length > 0) cell.report ??= onFailure(run);
    const isOpen = summary.verdict !== 'held' && findings.length === 0;
    const gap = gapOf(summary) ?? (isOpen ? summary.verdict : null);
    const isWhole = summary.faults.every(({ status }) => status === 'installed');
    const decided = summary.streams.filter(({ verdict, symptom }) =>
      isWhole ? verdict !== 'inconclusive' : symptom !== null,
    );
    return { seed, findings, gap, decided: decided.map(({ name }) => name), untested };
  }
}
