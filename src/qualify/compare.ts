/** Runs the same scenarios on two versions of nats-server, and through the upgrade between them. */
import pLimit from 'p-limit';
import { toErrorData } from '../base/errors.js';
import { slotsOf } from '../base/member.js';
import type { ServerSetup } from '../testbed/testbed.js';
import { findingsOf, type Finding } from './findings.js';
import { planExplicit, type StreamsPlan } from './plan.js';
import { gapOf, runStreams, type StreamsRun } from './run.js';
import type { StreamFault } from './schema.js';

export type RowResult =
  'worse' | 'better' | 'fails on both' | 'holds on both' | 'fails' | 'holds' | 'undecided';

/** The runs of one scenario on one setup. */
export interface Cell {
  readonly setup: ServerSetup;
  held: number;
  failed: number;
  readonly findings: Finding[];
  /** Why runs neither passed nor failed, one line for each. */
  readonly gaps: string[];
  /** The HTML report of its first failed run; null: there is none. */
  report: string | null;
}

export interface Row {
  readonly name: string;
  /** The old version and the new one, or else the one way from either to the other. */
  readonly cells: readonly [Cell, Cell] | readonly [Cell];
  /** For a row with one cell: to the new version, or back to the old one. */
  readonly way?: 'upgrade' | 'rollback';
  readonly planOf: (seed: number) => StreamsPlan;
}

export interface ComparedScenario extends Pick<Row, 'name' | 'planOf'> {
  /** Its streams also go through a rolling upgrade. */
  readonly isUpgraded: boolean;
}

export interface CompareOptions {
  /** How often each scenario runs on each setup. */
  readonly runs: number;
  readonly clusters: number;
  readonly signal: AbortSignal;
  /** Called with the first failed run of each cell. Returns the name of its report. */
  readonly onFailure: (row: Row, run: StreamsRun, setup: ServerSetup) => string | null;
}

export function emptyCell(setup: ServerSetup): Cell {
  return { setup, held: 0, failed: 0, findings: [], gaps: [], report: null };
}

/** A scenario with the fault `upgrade` has a row for each direction. */
export function rowsOf(
  scenarios: readonly ComparedScenario[],
  { binary: old, upgradeTo: next, sealed }: ServerSetup & { readonly upgradeTo: string },
): Row[] {
  const cell = (binary: string, upgradeTo?: string): Cell =>
    emptyCell({ binary, upgradeTo, sealed });
  const bothWays = (name: string, planOf: Row['planOf']): Row[] => [
    { name: `${name}: upgrade`, way: 'upgrade', planOf, cells: [cell(old, next)] },
    { name: `${name}: rollback`, way: 'rollback', planOf, cells: [cell(next, old)] },
  ];
  return scenarios.flatMap(({ name, planOf, isUpgraded }) => {
    if (planOf(1).faults.some(({ action }) => action.kind === 'upgrade'))
      return bothWays(name, planOf);
    const row: Row = { name, planOf, cells: [cell(old), cell(next)] };
    return isUpgraded
      ? [row, ...bothWays(name, (seed) => withRollingUpgrade(planOf(seed)))]
      : [row];
  });
}

/** Fills the cells. Errors: usage, if both versions refuse a scenario. */
export async function compare(rows: readonly Row[], options: CompareOptions): Promise<void> {
  const { runs, clusters, onFailure } = options;
  const refused = new AbortController();
  const refusing = new Set<Cell>();
  const signal = AbortSignal.any([options.signal, refused.signal]);
  const runOnce = async (row: Row, cell: Cell, seed: number): Promise<void> => {
    if (signal.aborted) return;
    const run = await runStreams(row.planOf(seed), { setup: cell.setup, signal }).catch(
      (error: unknown) => {
        refusing.add(cell);
        cell.gaps.push(toErrorData(error).message);
        if (row.cells.length === 2 && row.cells.every((each) => refusing.has(each)))
          refused.abort(error);
        return null;
      },
    );
    if (run === null || signal.aborted) return;
    const findings = findingsOf(run.summary);
    for (const finding of findings) cell.findings.push(finding);
    if (run.summary.verdict === 'held') cell.held++;
    else if (findings.length === 0) cell.gaps.push(gapOf(run.summary) ?? run.summary.verdict);
    else if (++cell.failed === 1) cell.report = onFailure(row, run, cell.setup);
  };
  const limit = pLimit(clusters);
  const seeds = Array.from({ length: runs }, (_, at) => at + 1);
  await Promise.all(
    seeds.flatMap((seed) =>
      rows.flatMap((row) => row.cells.map((cell) => limit(runOnce, row, cell, seed))),
    ),
  );
  refused.signal.throwIfAborted();
}

/** A symptom that a stream shows only on the new version is worse, whatever fails on both. */
export function resultOf({ cells }: Pick<Row, 'cells'>, runs: number): RowResult {
  if (cells.some(({ held, failed }) => failed === 0 && held < runs)) return 'undecided';
  const [old, next] = cells;
  if (next === undefined) return old.failed > 0 ? 'fails' : 'holds';
  const isKnown = ({ stream, symptom }: Finding): boolean =>
    old.findings.some((finding) => finding.stream === stream && finding.symptom === symptom);
  if (!next.findings.every(isKnown)) return 'worse';
  if (next.failed > 0) return 'fails on both';
  return old.failed > 0 ? 'better' : 'holds on both';
}

/** The same streams, with one server after the other upgraded in place of the faults. */
function withRollingUpgrade({ scenario, servers }: StreamsPlan): StreamsPlan {
  const faults = slotsOf(servers).map((slot, at): StreamFault => {
    return { id: slot, upgrade: slot, ...(at === 0 ? { at: '2s' } : { after: `r${at}` }) };
  });
  return planExplicit({ ...scenario, faults }, true);
}
