/** Runs the same scenarios on two versions of nats-server, and through the upgrade between them. */
import { slotsOf } from '../base/member.js';
import { createPrng } from '../base/prng.js';
import type { ServerSetup } from '../testbed/testbed.js';
import { emptyCell, type Cell, type CellRun, type CellRunner, type Planned } from './cells.js';
import { survivesRestart } from './config.js';
import { subjectOf, type Finding } from './findings.js';
import { seedsToRepeat, steadyIncidents, type SteadyIncident } from './incidents.js';
import { planExplicit, type StreamsPlan } from './plan.js';
import type { StreamsRun } from './run.js';
import type { StreamFault } from './schema.js';
import {
  assess,
  hasFailed,
  LARGER,
  PAIRS_AFTER_FAILURE,
  type Assessment,
  type Outcome,
  type Pair,
} from './significance.js';
import type { Rules } from './significance.js';

export type RowResult = Assessment['result'] | 'fails' | 'holds';

export const AGAINST: readonly RowResult[] = ['worse', 'fails'];

export interface Row {
  readonly name: string;
  /**
   * The old version and the new one. In a row with a `way`: the old version, restarted in place of
   * each upgrade, and that way.
   */
  readonly cells: readonly [Cell, Cell];
  /** False: the first cell runs only if the second has failed, or has a steady incident. */
  readonly runsBoth: boolean;
  /** To the new version, or back to the old one. */
  readonly way?: 'upgrade' | 'rollback';
  readonly planOf: (seed: number) => StreamsPlan;
}

type PairedRun = CellRun & Pick<Outcome, 'isPartial'>;

interface RowAssessment extends Omit<Assessment, 'result'> {
  readonly result: RowResult;
  /** Those that alone keep the row from passing. */
  readonly incidents: readonly SteadyIncident[];
}

/** With the number of seeds that each row begins with. */
type RowRules = Omit<Rules, 'apart'> & { readonly runs: number };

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
  const cell = (binary: string, upgradeTo?: string): Cell => ({
    ...emptyCell({ binary, upgradeTo, sealed }),
    compared: [old, next],
  });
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
    const survives = planOf(1).streams.some(({ config }) => survivesRestart(config));
    return isUpgraded && survives
      ? [row, ...bothWays(name, (seed) => withRollingUpgrade(planOf(seed)))]
      : [row];
  });
}

/** Fills the cells. Errors: usage, if both versions refuse a scenario. */
export async function compare(rows: readonly Row[], options: CompareOptions): Promise<void> {
  const { runner, maxRuns, onFailure } = options;
  const refused = new AbortController();
  const signal = AbortSignal.any([options.signal, refused.signal]);
  const rules = { rows: rows.length, maxRuns, runs: options.seeds.length };
  const fill = async (row: Row): Promise<void> => {
    const { planOf, way, runsBoth, cells } = row;
    const [old, next] = cells;
    const prng = createPrng(options.seeds[0]!).fork(row.name);
    const runOf = (cell: Cell, seed: number): Planned => {
      // No command runs an upgrade to the same version again, so such a run is not kept.
      const keep = (run: StreamsRun): string | null =>
        way !== undefined && cell === old ? null : onFailure(row, run, cell.setup);
      return { cell, planOf, seed, onFailure: keep };
    };
    const pairOf = (seed: number): Planned[] =>
      (prng.chance('order', 1, 2) ? cells : cells.toReversed()).map((cell) => runOf(cell, seed));
    let { seeds } = options;
    if (!runsBoth) {
      await runner.add(
        seeds.map((seed) => runOf(next, seed)),
        signal,
      );
      const failed = next.runs.map(outcomeOf).filter(hasFailed);
      if (failed.length === 0 && assessRow(row, rules).incidents.length === 0) return;
      // After a failure these pairs are needed in any case, so they do not wait for the first ones.
      const length = failed.length === 0 ? 0 : Math.min(maxRuns, PAIRS_AFTER_FAILURE);
      const more = Array.from({ length }, (_, at) => failed[at % failed.length]!.seed);
      await runner.add([...seeds.map((seed) => runOf(old, seed)), ...more.flatMap(pairOf)], signal);
      seeds = assessRow(row, rules).more;
    }
    while (seeds.length > 0 && !signal.aborted) {
      await runner.add(seeds.flatMap(pairOf), signal);
      if (old.refusal !== null && next.refusal !== null) refused.abort(next.refusal);
      seeds = assessRow(row, rules).more;
    }
  };
  await Promise.all(rows.map(fill));
  refused.signal.throwIfAborted();
}

export function assessRow(row: Row, rules: RowRules): RowAssessment {
  const assessment = assessSymptoms(row, rules);
  const passes = ![...AGAINST, 'undecided'].includes(assessment.result);
  const incidents = passes ? steadyIncidents(row.cells) : [];
  if (incidents.length === 0) return { ...assessment, incidents };
  const pairs = row.cells[1].runs.length - (row.runsBoth ? 0 : rules.runs);
  const more = seedsToRepeat(incidents, pairs, rules.maxRuns);
  return { result: 'undecided', suspect: null, more, incidents };
}

function assessSymptoms(row: Row, rules: RowRules): Omit<RowAssessment, 'incidents'> {
  const { cells, way, runsBoth } = row;
  const outcomes = cells[1].runs.map(outcomeOf);
  if (!runsBoth && !outcomes.some(hasFailed)) {
    const holds = outcomes.length > 0 && !outcomes.some(({ hasGap }) => hasGap);
    return { result: holds ? 'holds' : 'undecided', suspect: null, more: [] };
  }
  const pairs = pairsOf(row).map(([old, next]): Pair => [outcomeOf(old), outcomeOf(next)]);
  const assessment = assess(pairs, { ...rules, apart: runsBoth ? 0 : rules.runs });
  return way !== undefined && assessment.result === 'worse'
    ? { ...assessment, result: 'fails' }
    : assessment;
}

/**
 * A finding has nothing to be compared with if the other run left its stream undecided, or for a crash
 * all its streams. That is a gap, unless a failure cut that run short, and its version shows the same in another run:
 * with that seed if it has decided the stream with it, and otherwise in a pair in which both show it.
 */
export function pairsOf({ cells: [old, next] }: Row): [old: PairedRun, next: PairedRun][] {
  const beside = (at: number, own: Cell, { runs }: Cell): PairedRun => {
    const run = own.runs[at]!;
    const isMatched = (finding: Finding): boolean => {
      if (!isCutShort(runs[at]!)) return false;
      const repeats = runs.filter((other) => other.seed === run.seed && decides(other, finding));
      const shared = runs.filter((_, nth) => own.runs[nth]?.findings.some(isLike(finding)));
      return (repeats.length > 0 ? repeats : shared).some((other) => covers(other, finding));
    };
    const findings = run.findings.filter((each) => decides(runs[at]!, each));
    const alone = run.findings.find((each) => !findings.includes(each) && !isMatched(each));
    const gap =
      alone && `${alone.symptom} on ${subjectOf(alone)}, which the other version left undecided`;
    return {
      ...run,
      findings,
      gap: run.gap ?? gap ?? null,
      isPartial: findings.length < run.findings.length,
    };
  };
  return old.runs
    .slice(0, next.runs.length)
    .map((_, at) => [beside(at, old, next), beside(at, next, old)]);
}

/**
 * By a crash, or by the symptom of an origin. A run with a doubt or without a fault decides a stream
 * only if that fails, so such runs would make their version seem to fail always.
 */
function isCutShort({ gap, findings }: CellRun): boolean {
  return gap === null || findings.some(({ stream }) => stream === null);
}

function decides(run: CellRun, finding: Finding): boolean {
  if (finding.stream !== null) return run.decided.includes(finding.stream);
  return run.decided.length > 0 || covers(run, finding);
}

/** Whether a run shows a finding too, with amounts that are not smaller. */
function covers(run: CellRun, finding: Finding): boolean {
  const { amounts } = outcomeOf(run);
  const own = outcomeOf({ ...run, findings: [finding] }).amounts;
  return [...own].every(([key, amount]) => amount < LARGER * (amounts.get(key) ?? 0));
}

function isLike(finding: Finding): (other: Finding) => boolean {
  return (other) => other.symptom === finding.symptom && subjectOf(other) === subjectOf(finding);
}

export function outcomeOf({ seed, findings, gap, isPartial = false }: PairedRun): Outcome {
  const amounts = new Map<string, number>();
  const add = (key: string, amount: number): unknown =>
    amounts.set(key, (amounts.get(key) ?? 0) + amount);
  for (const finding of findings) {
    const key = `${finding.symptom} on ${subjectOf(finding)}`;
    add(key, finding.amount);
    for (const part of finding.parts ?? []) add(`${key} (${part})`, finding.amounts?.[part] ?? 1);
  }
  return { seed, amounts, hasGap: gap !== null, isPartial };
}

/** The same streams, with one server after the other upgraded in place of the faults. */
function withRollingUpgrade(plan: StreamsPlan): StreamsPlan {
  const faults = slotsOf(plan.servers).map((slot, at): StreamFault => {
    return { id: slot, upgrade: slot, ...(at === 0 ? { at: '2s' } : { after: `r${at}` }) };
  });
  return { ...planExplicit({ ...plan.scenario, faults }, true), streams: plan.streams };
}
