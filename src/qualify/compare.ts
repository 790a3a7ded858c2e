/** Runs the same scenarios on two versions of nats-server, and through the upgrade between them. */
import { slotsOf } from '../base/member.js';
import type { ServerSetup } from '../testbed/testbed.js';
import { emptyCell, type Cell, type CellRun, type CellRunner } from './cells.js';
import { subjectOf } from './findings.js';
import { planExplicit, type StreamsPlan } from './plan.js';
import type { StreamsRun } from './run.js';
import type { StreamFault } from './schema.js';
import {
  assess,
  hasFailed,
  PAIRS_AFTER_FAILURE,
  type Assessment,
  type Outcome,
  type Pair,
} from './significance.js';
import type { Rules } from './significance.js';

export type RowResult = Assessment['result'] | 'fails' | 'holds';

export interface Row {
  readonly name: string;
  /**
   * The old version and the new one. In a row with a `way`: the old version, restarted in place of
   * each upgrade, and that way.
   */
  readonly cells: readonly [Cell, Cell];
  /** False: the first cell runs only if the second has failed. */
  readonly runsBoth: boolean;
  /** To the new version, or back to the old one. */
  readonly way?: 'upgrade' | 'rollback';
  readonly planOf: (seed: number) => StreamsPlan;
}

export interface ComparedScenario extends Pick<Row, 'name' | 'planOf' | 'runsBoth'> {
  /** Its streams also go through a rolling upgrade. */
  readonly isUpgraded: boolean;
}

export interface CompareOptions extends Pick<Rules, 'maxRuns'> {
  /** Each scenario first runs with these on each setup. */
  readonly seeds: readonly number[];
  readonly runner: Pick<CellRunner, 'add'>;
  readonly signal: AbortSignal;
  /** Called with the first failed run of each cell. Returns the name of its report. */
  readonly onFailure: (row: Row, run: StreamsRun, setup: ServerSetup) => string | null;
}

/** A scenario with the fault `upgrade` has a row for each direction. */
export function rowsOf(
  scenarios: readonly ComparedScenario[],
  { binary: old, upgradeTo: next, sealed }: ServerSetup & { readonly upgradeTo: string },
): Row[] {
  const cell = (binary: string, upgradeTo?: string): Cell =>
    emptyCell({ binary, upgradeTo, sealed });
  const bothWays = (name: string, planOf: Row['planOf']): Row[] => [
    {
      name: `${name}: upgrade`,
      way: 'upgrade',
      planOf,
      runsBoth: false,
      cells: [cell(old, old), cell(old, next)],
    },
    {
      name: `${name}: rollback`,
      way: 'rollback',
      planOf,
      runsBoth: false,
      cells: [cell(old, old), cell(next, old)],
    },
  ];
  return scenarios.flatMap(({ name, planOf, runsBoth, isUpgraded }) => {
    if (planOf(1).faults.some(({ action }) => action.kind === 'upgrade'))
      return bothWays(name, planOf);
    const row: Row = { name, planOf, runsBoth, cells: [cell(old), cell(next)] };
    return isUpgraded
      ? [row, ...bothWays(name, (seed) => withRollingUpgrade(planOf(seed)))]
      : [row];
  });
}

/** Fills the cells. Errors: usage, if both versions refuse a scenario. */
export async function compare(rows: readonly Row[], options: CompareOptions): Promise<void> {
  const { runner, maxRuns, onFailure } = options;
  const refused = new AbortController();
  const signal = AbortSignal.any([options.signal, refused.signal]);
  const fill = async (row: Row): Promise<void> => {
    const { planOf, way, runsBoth, cells } = row;
    const [old, next] = cells;
    const add = (cell: Cell, seeds: readonly number[]): Promise<void> => {
      // No command runs an upgrade to the same version again, so such a run is not kept.
      const keep = (run: StreamsRun): string | null =>
        way !== undefined && cell === old ? null : onFailure(row, run, cell.setup);
      return runner.add(cell, { planOf, seeds, onFailure: keep }, signal);
    };
    let { seeds } = options;
    if (!runsBoth) {
      await add(next, seeds);
      const failed = next.runs.map(outcomeOf).filter(hasFailed);
      if (failed.length === 0) return;
      // These pairs are needed in any case, so they do not wait for the first ones.
      const length = Math.min(maxRuns, PAIRS_AFTER_FAILURE) - seeds.length;
      const more = Array.from({ length }, (_, at) => failed[at % failed.length]!.seed);
      await Promise.all([add(old, [...seeds, ...more]), add(next, more)]);
      seeds = assessRow(row, { rows: rows.length, maxRuns }).more;
    }
    while (seeds.length > 0 && !signal.aborted) {
      await Promise.all([add(old, seeds), add(next, seeds)]);
      if (old.refusal !== null && next.refusal !== null) refused.abort(next.refusal);
      seeds = assessRow(row, { rows: rows.length, maxRuns }).more;
    }
  };
  await Promise.all(rows.map(fill));
  refused.signal.throwIfAborted();
}

export function assessRow(
  { cells: [old, next], way, runsBoth }: Row,
  rules: Rules,
): Omit<Assessment, 'result'> & { readonly result: RowResult } {
  const outcomes = next.runs.map(outcomeOf);
  if (!runsBoth && !outcomes.some(hasFailed)) {
    const holds = outcomes.length > 0 && !outcomes.some(({ hasGap }) => hasGap);
    return { result: holds ? 'holds' : 'undecided', suspect: null, more: [] };
  }
  const pairs = old.runs.flatMap((run, at): Pair[] =>
    outcomes[at] === undefined ? [] : [[outcomeOf(run), outcomes[at]]],
  );
  const assessment = assess(pairs, rules);
  return way !== undefined && assessment.result === 'worse'
    ? { ...assessment, result: 'fails' }
    : assessment;
}

export function outcomeOf({ seed, findings, gap }: CellRun): Outcome {
  const amounts = new Map<string, number>();
  for (const finding of findings) {
    const key = `${finding.symptom} on ${subjectOf(finding)}`;
    amounts.set(key, (amounts.get(key) ?? 0) + finding.amount);
    for (const part of finding.parts ?? []) amounts.set(`${key} (${part})`, 1);
  }
  return { seed, amounts, hasGap: gap !== null };
}

/** The same streams, with one server after the other upgraded in place of the faults. */
function withRollingUpgrade(plan: StreamsPlan): StreamsPlan {
  const faults = slotsOf(plan.servers).map((slot, at): StreamFault => {
    return { id: slot, upgrade: slot, ...(at === 0 ? { at: '2s' } : { after: `r${at}` }) };
  });
  return { ...planExplicit({ ...plan.scenario, faults }, true), streams: plan.streams };
}
