/** A comparison of two versions as data, for a terminal and as a JUnit report. */
import { changeLines, type ConfigChanges } from '../../base/config-changes.js';
import { counted, duration, printed, section, table } from '../../base/text.js';
import { junitCase, renderJunit, type JunitProblem } from '../../io/junit-suite.js';
import { resultOf, type Cell, type Row, type RowResult } from '../compare.js';

export interface CellSummary extends Pick<Cell, 'held' | 'failed' | 'gaps' | 'report'> {
  readonly symptoms: readonly string[];
  /** The first finding; null: there was none. */
  readonly example: string | null;
}

export interface RowSummary extends Pick<Row, 'way'> {
  readonly name: string;
  readonly result: RowResult;
  readonly cells: readonly CellSummary[];
}

export interface Comparison {
  readonly schema: 1;
  readonly result: 'no worse' | 'worse' | 'inconclusive';
  readonly old: string;
  readonly new: string;
  readonly config: ConfigChanges | null;
  readonly runs: number;
  readonly rows: readonly RowSummary[];
  readonly elapsedMs: number;
}

const AGAINST: readonly RowResult[] = ['worse', 'fails'];

export function comparisonOf(
  rows: readonly Row[],
  about: Pick<Comparison, 'old' | 'new' | 'config' | 'runs' | 'elapsedMs'>,
): Comparison {
  const summaries = rows.map((row) => ({
    name: row.name,
    ...(row.way !== undefined && { way: row.way }),
    result: resultOf(row, about.runs),
    cells: row.cells.map(cellSummary),
  }));
  const has = (results: readonly RowResult[]): boolean =>
    summaries.some(({ result }) => results.includes(result));
  const result = has(AGAINST) ? 'worse' : has(['undecided']) ? 'inconclusive' : 'no worse';
  return { schema: 1, result, ...about, rows: summaries };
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
  const gaps = gapLines(rows);
  return printed([
    head,
    ...section('config', changeLines(comparison.config)).map((line) => `  ${line}`),
    '',
    ...table([['result', 'scenario', `failed on ${old}`, `failed on ${next}`], ...cells]),
    ...(gaps.length === 0 ? [] : ['', ...gaps]),
    ...(report === null ? [] : ['', `report: ${report}`]),
  ]);
}

/** The old version and the new one. A row of one way stands under the version that it ends with. */
export function columnsOf({ way, cells }: RowSummary): (CellSummary | null)[] {
  if (way === undefined) return [...cells];
  return way === 'upgrade' ? [null, ...cells] : [...cells, null];
}

export function gapLines(rows: readonly RowSummary[]): string[] {
  return rows.flatMap(({ name, cells }) =>
    [...new Set(cells.flatMap((cell) => cell.gaps))].map((gap) => `undecided: ${name}: ${gap}`),
  );
}

export function comparisonJunit({ old, new: next, rows, elapsedMs }: Comparison): string {
  const cases = rows.map(({ name, result, cells }) => {
    const kind = result === 'undecided' ? 'error' : 'failure';
    const lines = cells.flatMap(({ example, gaps }) => (example === null ? gaps : [example]));
    const message = cells.map(cellText).join(' against ');
    const problem: JunitProblem = { kind, type: result, message, lines };
    return junitCase(name, result === 'undecided' || AGAINST.includes(result) ? problem : null);
  });
  const name = `lockstep nats compare: ${old} and ${next}`;
  return renderJunit({ name, cases, seconds: elapsedMs / 1_000 });
}

export function cellSummary({ held, failed, gaps, findings, report }: Cell): CellSummary {
  const [first] = findings;
  return {
    held,
    failed,
    gaps,
    report,
    symptoms: [...new Set(findings.map(({ symptom }) => symptom))].sort(),
    example: first === undefined ? null : `${first.stream ?? 'server'}: ${first.text}`,
  };
}

/** `2 of 3 (lost)`. Runs that decided nothing are counted apart. */
export function cellText({ held, failed, gaps, symptoms }: Omit<CellSummary, 'report'>): string {
  const open = gaps.length === 0 ? [] : [`${counted(gaps.length, 'run')} undecided`];
  const notes = [...symptoms, ...open];
  return `${failed} of ${held + failed}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`;
}
