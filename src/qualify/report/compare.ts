/** A comparison of two versions as data, for a terminal and as a JUnit report. */
import { groupBy, maxOf, sumOf } from '../../base/collections.js';
import { changeLines, type ConfigChanges } from '../../base/config-changes.js';
import { counted, duration, grouped, listed, printed, section, table } from '../../base/text.js';
import { junitCase, renderJunit, type JunitProblem } from '../../io/junit-suite.js';
import { untestedLines } from '../../report/untested.js';
import type { Cell } from '../cells.js';
import { AGAINST, assessRow, outcomeOf, pairsOf, type Row, type RowResult } from '../compare.js';
import { changedDefaults, defaultLines, type ChangedDefault, type Created } from '../defaults.js';
import { hasIncident, type SteadyIncident } from '../incidents.js';
import {
  INCIDENTS,
  namesText,
  notTestedOf,
  skippedTexts,
  untestedByAll,
  withFaultsOf,
  type NotTested,
  type Untested,
} from '../untested.js';

export interface CellSummary extends Pick<Cell, 'report'> {
  readonly held: number;
  readonly failed: number;
  /** Why runs neither passed nor failed, one line for each. */
  readonly gaps: readonly string[];
  readonly symptoms: readonly string[];
  /** The first finding; null: there was none. */
  readonly example: string | null;
  /** Each run, with the amount of each symptom, such as `lost on ORDERS`. */
  readonly outcomes: readonly {
    readonly seed: number;
    readonly amounts: Readonly<Record<string, number>>;
  }[];
}

export interface RowSummary extends Pick<Row, 'way'> {
  readonly name: string;
  readonly result: RowResult;
  /** What speaks against the new version, or why the row is undecided. */
  readonly reasons: readonly string[];
  readonly cells: readonly CellSummary[];
  /** For a `way` that failed or had a steady incident: the runs in which the old version restarts in place of each upgrade. */
  readonly restarts?: CellSummary;
}

/** What was not tested concerns the new version. */
export interface Comparison extends NotTested {
  readonly schema: 1;
  readonly result: 'no worse' | 'worse' | 'inconclusive';
  readonly old: string;
  readonly new: string;
  readonly config: ConfigChanges | null;
  /** Each row ran with this many seeds, from `seed` on. Some ran more often, up to `maxRuns` without those on one version alone. */
  readonly runs: number;
  readonly maxRuns: number;
  readonly seed: number;
  readonly rows: readonly RowSummary[];
  readonly changedDefaults: readonly ChangedDefault[];
  readonly elapsedMs: number;
}

export function comparisonOf(
  rows: readonly Row[],
  about: Pick<Comparison, 'old' | 'new' | 'config' | 'runs' | 'maxRuns' | 'seed' | 'elapsedMs'>,
): Comparison {
  const summaries = rows.map((row): RowSummary => {
    const { name, way } = row;
    const { result, suspect, incidents } = assessRow(row, { ...about, rows: rows.length });
    const [old, next] = [cellSummary(row.cells[0]), cellSummary(row.cells[1])];
    const pairs = pairsOf(row);
    const gaps = [...row.cells.flatMap(({ runs }) => runs), ...pairs.flat()].flatMap(
      ({ seed, gap }) => (gap === null ? [] : `seed ${seed}: ${gap}`),
    );
    const before = about.old === about.new ? `the old ${about.old}` : about.old;
    const against = way === undefined ? `on ${before}` : `with restarts of ${before}`;
    // What counts as level may still differ, so the reader gets it.
    const symptoms =
      result === 'fails on both' ? largerOf(next, old) : suspect === null ? [] : [suspect];
    const remark = result === 'fails on both' ? '; pair by pair it was not the worse one' : '';
    const ratesOf = (each: string): string =>
      `${rateText(next, each)}; ${against} ${rateText(old, each)}`;
    const differences = Array.from(
      groupBy(symptoms, ratesOf),
      ([rates, alike]) => `${listed(alike)} ${rates}${remark}`,
    );
    const { length: partial } = pairs.filter(([, run]) => run.isPartial);
    const uncompared = `in ${counted(partial, 'pair')}, a symptom had nothing to be compared with`;
    const reasons = [
      ...differences,
      ...incidentTexts(incidents, row, against),
      ...new Set(gaps),
      ...(partial > 0 && gaps.length === 0 ? [uncompared] : []),
    ];
    if (way === undefined) return { name, result, reasons, cells: [old, next] };
    return {
      name,
      way,
      result,
      reasons,
      cells: [next],
      ...(old.outcomes.length > 0 && { restarts: old }),
    };
  });
  const has = (results: readonly RowResult[]): boolean =>
    summaries.some(({ result }) => results.includes(result));
  const result = has(AGAINST) ? 'worse' : has(['undecided']) ? 'inconclusive' : 'no worse';
  const untestedIn = (own: readonly Row[]): Untested =>
    untestedByAll(own.flatMap(({ cells }) => cells[1].runs.map((run) => run.untested)));
  // The old version does a part of the work in an upgrade, so that counts only as a fault.
  const onNew = untestedIn(rows.filter(({ way }) => way === undefined));
  const untested = withFaultsOf(onNew, untestedIn(rows));
  const skipped = rows.flatMap((row) => skippedTexts(row.name, untestedIn([row]), untested));
  const hidden = summaries
    .filter(({ cells }) => cells.at(-1)!.symptoms.includes('crashed'))
    .map(({ name }) => `a further crash in ${name} (one that both versions have can hide it)`);
  const notTested = notTestedOf(untested, [...hidden, ...skipped]);
  const changes = changedDefaults(createdBy(rows, 0), createdBy(rows, 1));
  return { schema: 1, result, ...about, rows: summaries, changedDefaults: changes, ...notTested };
}

/** @param version  0: the old one; 1: the new one */
function createdBy(rows: readonly Row[], version: 0 | 1): Created[] {
  return rows
    .flatMap(({ cells }) => cells)
    .flatMap(({ setup, compared, created }) =>
      setup.binary === compared?.[version] ? created : [],
    );
}

/** The symptoms that one cell has more often than the other, with a further seed, or with a larger sum of amounts. */
function largerOf(cell: CellSummary, other: CellSummary): string[] {
  const totalOf = ({ outcomes }: CellSummary, symptom: string): number =>
    sumOf(outcomes, ({ amounts }) => amounts[symptom] ?? 0);
  const symptoms = new Set(cell.outcomes.flatMap(({ amounts }) => Object.keys(amounts)));
  const seedsOf = ({ outcomes }: CellSummary, symptom: string): number[] =>
    outcomes.flatMap(({ seed, amounts }) => (symptom in amounts ? seed : []));
  return [...symptoms].filter((each) => {
    const [own, others] = [seedsOf(cell, each), seedsOf(other, each)];
    return (
      own.length > others.length ||
      own.some((seed) => !others.includes(seed)) ||
      totalOf(cell, each) > totalOf(other, each)
    );
  });
}

function incidentTexts(incidents: readonly SteadyIncident[], row: Row, against: string): string[] {
  const textOf = (incident: SteadyIncident): string => {
    const [old, next] = row.cells.map(({ runs }) => {
      const { length } = runs.filter((run) => hasIncident(run, incident));
      return `in ${length} of ${counted(runs.length, 'run')}`;
    });
    return `${INCIDENTS.get(incident.topic)!} ${next!}; ${against} ${old!}`;
  };
  return Array.from(
    groupBy(incidents, textOf),
    ([text, alike]) => `on ${namesText(alike.map(({ stream }) => stream))} ${text}`,
  );
}

/** `in 2 of 5 runs (amount up to 60, seed 3)`. */
function rateText({ outcomes }: CellSummary, symptom: string): string {
  const failed = outcomes.filter(({ amounts }) => symptom in amounts);
  const rate = `in ${failed.length} of ${counted(outcomes.length, 'run')}`;
  if (failed.length === 0) return rate;
  const seeds = [...new Set(failed.map(({ seed }) => seed))];
  const most = grouped(maxOf(failed.map(({ amounts }) => amounts[symptom]!)));
  return `${rate} (amount up to ${most}, ${seeds.length === 1 ? 'seed' : 'seeds'} ${seeds.join(', ')})`;
}

/** @param report  the path of the page that leads to the failed runs; null: there is none */
export function renderComparison(
  comparison: Comparison,
  report: string | null,
  quiet: boolean,
): string {
  const { result, old, new: next, rows, elapsedMs } = comparison;
  const head = `${result}: nats-server ${next} compared with ${old}, in ${duration(elapsedMs, 0)}`;
  if (quiet) return printed([head]);
  const cells = rows.map((row) => [
    row.result,
    row.name,
    ...columnsOf(row).map((cell) => (cell === null ? '' : cellText(cell))),
  ]);
  return printed([
    head,
    ...section('config', changeLines(comparison.config)).map((line) => `  ${line}`),
    '',
    ...table([headingsOf(comparison), ...cells]),
    '',
    ...reasonLines(rows),
    ...defaultLines(comparison.changedDefaults),
    seedsText(comparison),
    ...(report === null ? [] : [`report: ${report}`]),
    ...(result === 'no worse' ? untestedLines(comparison.notTested) : []),
  ]);
}

/** Two builds may report the same version. */
export function headingsOf({ old, new: next }: Pick<Comparison, 'old' | 'new'>): string[] {
  const names = old === next ? [`the old ${old}`, `the new ${next}`] : [old, next];
  return ['result', 'scenario', ...names.map((name) => `failed on ${name}`)];
}

/** The old version and the new one. A row of one way stands under the version that it ends with. */
export function columnsOf({ way, cells }: RowSummary): (CellSummary | null)[] {
  if (way === undefined) return cells.map((cell) => (cell.outcomes.length === 0 ? null : cell));
  return way === 'upgrade' ? [null, ...cells] : [...cells, null];
}

export function reasonLines(rows: readonly RowSummary[]): string[] {
  return rows.flatMap(({ name, result, reasons }) =>
    reasons.map((reason) => `${result}: ${name}: ${reason}`),
  );
}

export function seedsText({ seed, runs }: Comparison): string {
  return `seeds: ${runs === 1 ? seed : `${seed} to ${seed + runs - 1}`}`;
}

export function comparisonJunit(comparison: Comparison): string {
  const { old, new: next, rows, notTested, elapsedMs } = comparison;
  const cases = rows.map(({ name, result, reasons, cells }) => {
    const kind = result === 'undecided' ? 'error' : 'failure';
    const lines = [...reasons, ...cells.flatMap(({ example }) => example ?? [])];
    const message = cells.map(cellText).join(' against ');
    const problem: JunitProblem = { kind, type: result, message, lines };
    return junitCase(name, result === 'undecided' || AGAINST.includes(result) ? problem : null);
  });
  const name = `lockstep nats compare: ${old} and ${next}`;
  const output = [
    ...defaultLines(comparison.changedDefaults),
    seedsText(comparison),
    ...untestedLines(notTested),
  ];
  return renderJunit({ name, cases, seconds: elapsedMs / 1_000, output });
}

export function cellSummary({ runs, report }: Cell): CellSummary {
  const findings = runs.flatMap((run) => run.findings);
  const [first] = findings;
  const sound = runs.filter((run) => run.findings.length === 0);
  return {
    held: sound.filter(({ gap }) => gap === null).length,
    failed: runs.length - sound.length,
    gaps: sound.flatMap(({ gap }) => gap ?? []),
    report,
    symptoms: [...new Set(findings.map(({ symptom }) => symptom))].sort(),
    example: first === undefined ? null : `${first.stream ?? 'server'}: ${first.text}`,
    outcomes: runs
      .map(outcomeOf)
      .map(({ seed, amounts }) => ({ seed, amounts: Object.fromEntries(amounts) })),
  };
}

/** `2 of 3 (lost)`. Runs that decided nothing are counted apart. */
export function cellText({
  held,
  failed,
  gaps,
  symptoms,
}: Omit<CellSummary, 'report' | 'outcomes'>): string {
  const open = gaps.length === 0 ? [] : [`${counted(gaps.length, 'run')} undecided`];
  const notes = [...symptoms, ...open];
  return `${failed} of ${held + failed}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`;
}
