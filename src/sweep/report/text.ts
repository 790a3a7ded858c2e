/** A sweep for people: failed seeds first, then what was seen, then the verdict. */
import { faultCellOf, isInstant } from '../../base/coverage-cells.js';
import { nothingCompared, type SweepEnd, type SweepSummary } from '../summary.js';
import { coverageMatrix, coverageTable, missedFaults, missedText } from './coverage.js';
import { counted, duration, grouped, printable, table } from '../../base/text.js';

const ENDED: Readonly<Record<SweepEnd, string | null>> = {
  seeds: null,
  failure: 'ended at the first failure',
  plateau: 'ended when nothing new was seen',
  timeLimit: 'ended by the time limit',
  signal: 'ended by a signal',
};

export interface SweepDetail {
  /** Shows the coverage by role and phase, and the faults by kind. */
  readonly details?: boolean | undefined;
  /** Shows the coverage as a matrix, with every cell. */
  readonly coverage?: boolean | undefined;
  /** Shows only the result: what failed, and the verdict. */
  readonly quiet?: boolean | undefined;
}

export function renderSweep(summary: SweepSummary, detail: SweepDetail = {}): string {
  const failed = summary.failed.flatMap(({ seed, property, text, replay }) => [
    `seed ${seed}  ${property}: ${printable(text)}`,
    `  replay: ${printable(replay)}`,
  ]);
  const said = [
    counted(summary.seeds, 'seed'),
    `${grouped(summary.failed.length)} failed`,
    ENDED[summary.ended],
    ...nothingCompared(summary).map(({ text }) => text),
  ].filter((part) => part !== null);
  const missed = summary.gates.filter(({ times }) => times === 0).map(missedText);
  const seen =
    detail.quiet === true
      ? [...missed, ...table(unfinishedRows(summary))]
      : seenLines(summary, detail);
  return `${[...failed, ...seen, `${summary.verdict}: ${said.join(', ')}`].join('\n')}\n`;
}

function seenLines(
  summary: SweepSummary,
  { details = false, coverage = false }: SweepDetail,
): string[] {
  const isDetailed = details || coverage;
  const { wallSeconds, seedsPerSecond, simulatedSeconds, timesRealTime } = summary;
  const rows = [
    ...countRows(summary, isDetailed),
    [
      'time',
      `${duration(wallSeconds * 1_000)}, ${grouped(seedsPerSecond)} seeds/s; ` +
        `${grouped(simulatedSeconds)} virtual seconds, ${grouped(timesRealTime)} x real time`,
    ],
    ...unfinishedRows(summary),
    ...scalingRows(summary),
    ...(summary.shards ?? []).map(({ shard, seeds, verdict, ended }) => [
      `shard ${shard}`,
      [`${counted(seeds, 'seed')}, ${verdict}`, ENDED[ended]].filter(Boolean).join(', '),
    ]),
  ];
  if (!isDetailed) return table(rows);
  const seen = coverage ? coverageMatrix(summary.coverage) : coverageTable(summary.coverage);
  return [...withBlank(seen), ...table(rows), ''];
}

/** How many faults were injected, and which other cells were hit. */
function countRows(
  { coverage, gates, faults: required }: SweepSummary,
  isDetailed: boolean,
): string[][] {
  const faults = new Map<string, number>();
  const also = new Map<string, number>();
  for (const [name, count] of Object.entries(coverage)) {
    const cell = faultCellOf(name);
    if (cell === null) also.set(name, count);
    else if (!isInstant(cell)) faults.set(cell.kind, (faults.get(cell.kind) ?? 0) + count);
  }
  const cells = counted(Object.keys(coverage).length, 'cell');
  const total = [...faults.values()].reduce((sum, count) => sum + count, 0);
  const injected = isDetailed
    ? listed(faults)
    : `${grouped(total)} injected, of ${counted(faults.size, 'kind')}`;
  return [
    ['faults', total === 0 ? 'none' : injected],
    ...(isDetailed && also.size > 0 ? [['also', listed(also)]] : []),
    [
      'coverage',
      isDetailed ? cells : `${cells} of role, phase and fault; --details shows the table`,
    ],
    ...gates.map((gate) => [
      'must hit',
      gate.times === 0 ? missedText(gate) : `${gate.mustHit} ${grouped(gate.times)}`,
    ]),
    ...missedFaults(required).map(({ text }) => ['uncovered', text]),
  ];
}

function listed(counts: ReadonlyMap<string, number>): string {
  return [...counts].map(([name, count]) => `${name} ${grouped(count)}`).join(', ');
}

function withBlank(lines: readonly string[]): readonly string[] {
  return lines.length === 0 || lines.at(-1) === '' ? lines : [...lines, ''];
}

function unfinishedRows({ unfinished = [] }: SweepSummary): string[][] {
  if (unfinished.length === 0) return [];
  const seeds = `${unfinished.length === 1 ? 'seed' : 'seeds'} ${unfinished.join(', ')}`;
  return [['unfinished', `${seeds}: still running after the time limit`]];
}

function scalingRows({ scaling = [] }: SweepSummary): string[][] {
  const [one, all] = scaling;
  if (one === undefined || all === undefined) return [];
  const times = Math.round((all.seedsPerSecond * 100) / one.seedsPerSecond) / 100;
  const figure = `${one.seedsPerSecond} seeds/s on 1 core, ${all.seedsPerSecond} on ${all.cores}`;
  return [['scaling', `${figure}: ${times} times`]];
}
