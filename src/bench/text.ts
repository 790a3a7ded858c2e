/** Figures as people read them, in lines of 80 columns. */
import { maxOf, minOf } from '../base/collections.js';
import { grouped, table } from '../base/text.js';
import type { Measured } from './bench.js';
import { chartHead, chartOf } from './chart.js';
import type { LatencySummary } from './latencies.js';
import {
  PHASES,
  type BenchResult,
  type FaultReport,
  type Figure,
  type NotMeasured,
  type Ratio,
  type Unit,
} from './types.js';

const NAME_COLUMNS = 12;
const VALUE_COLUMNS = 12;
const SPREAD_COLUMNS = 16;
/** Of the table of faults, its name first. */
const FAULT_COLUMNS = [9, 9, 9, 9, 4];
/** Digits that are worth reading. */
const DIGITS = 3;

const RATIO_NOTE =
  'above 1 x: threads are faster; they share memory, servers use sockets and files';
const FAULT_NOTES = [
  'after an election both wait 100 to 200 ms here, as nats-server does',
  'threads see a kill at once; servers wait 4 to 9 s for a silent leader',
  'a fault after which only one side elected has no ratio',
];

export function headLine(who: string, runs: number): string {
  return `${who}; ${samplesText(runs)}`;
}

export function samplesText(runs: number): string {
  return runs === 1 ? 'one run of each' : `medians of ${runs} runs, with the range`;
}

/** `gap  83.2 ms  81.7 to 90  1,000,000 sequences, an entry for each`. */
export function figureLine(figure: Figure, label = figure.name): string {
  const { unit, median, samples, what } = figure;
  const columns = [
    label.padEnd(NAME_COLUMNS),
    valueText(median, unit).padEnd(VALUE_COLUMNS),
    ...(samples.length < 2 ? [] : [spreadText(figure).padEnd(SPREAD_COLUMNS)]),
  ];
  return [...columns, what].join('  ');
}

/** `81.7 to 90`, in the unit that the median is shown in. */
export function spreadText({ unit, median, samples }: Figure): string {
  const { per } = shownUnit(median, unit);
  return `${short(minOf(samples) / per)} to ${short(maxOf(samples) / per)}`;
}

/** Above the rows of faults. */
export function faultHead({ timeline }: FaultReport): string {
  return faultRow(['', 'stopped', 'leader', 'caught up', 'lost', chartHead(timeline)]);
}

/** `kill  37.2 ms  24.1 ms  41 ms  0  ▁▁▁▁▁▁▁▁▆▃▁▁▁▁▁`. */
export function faultLine(
  { name, figures }: Pick<Measured, 'name' | 'figures'>,
  fault: FaultReport,
  label: string,
): string {
  const times = [name, `${name}, leader`, `${name}, caught up`].map((wanted) => {
    const figure = figures.find((each) => each.name === wanted);
    return figure === undefined ? '-' : valueText(figure.median, 'ms');
  });
  const lost = fault.lost === null ? '?' : grouped(fault.lost);
  return faultRow([label, ...times, lost, chartOf(fault.timeline)]);
}

/** `one bar: 214 ms (step-down), 571 ms (kill, freeze)`. */
export function scaleLine(faults: readonly FaultReport[]): string {
  const names = new Map<string, Set<string>>();
  for (const { name, timeline } of faults) {
    const step = valueText(timeline.stepMs, 'ms');
    names.set(step, (names.get(step) ?? new Set<string>()).add(name));
  }
  const scales = [...names].map(([step, some]) =>
    names.size === 1 ? step : `${step} (${[...some].join(', ')})`,
  );
  return `one bar: ${scales.join(', ')}`;
}

export function notMeasuredLine({ name, reason }: NotMeasured): string {
  return `${name.padEnd(FAULT_COLUMNS[0]!)}  ${reason}`;
}

/** The latencies before, during and after each fault. */
export function latencyLines(
  faults: readonly FaultReport[],
  labelOf: (fault: FaultReport) => string,
): string[] {
  const title = ['latency', ...PHASES.map((phase) => `${phase}: p50, p99, most`)];
  const rows = faults.map((fault) => [
    labelOf(fault),
    ...PHASES.map((phase) => latencyText(fault.latencies[phase])),
  ]);
  return table([title, ...rows], new Set());
}

function latencyText({ p50, p99, most }: LatencySummary): string {
  if (p50 === null) return '-';
  return `${[p50, p99, most].map((ms) => short(ms!)).join(', ')} ms`;
}

function faultRow([name, ...cells]: readonly string[]): string {
  const [first, ...widths] = FAULT_COLUMNS;
  const right = cells.map((cell, at) => cell.padStart(widths[at] ?? 0));
  return [name!.padEnd(first!), ...right].join('  ');
}

/** The ratios, and what explains them. No lines if there are none. */
export function ratioSection({ ratios, faults }: BenchResult): string[] {
  if (ratios.length === 0) return [];
  return [...ratioLines(ratios), RATIO_NOTE, ...(faults.length > 0 ? FAULT_NOTES : [])];
}

/** Both figures, and how many times better the first is. */
export function ratioLines(ratios: readonly Ratio[]): string[] {
  const title = ['', 'threads', 'nats-server', 'ratio'];
  const rows = ratios.map(({ name, unit, threads, nats, ratio }) => [
    name,
    ...[threads, nats].map((value) => valueText(value, unit)),
    `${short(ratio)} x`,
  ]);
  return table([title, ...rows], new Set([1, 2, 3]));
}

/** `12 ms`, `2.18 s`, `134k msgs/s`. */
export function valueText(value: number, unit: Unit): string {
  const { per, text } = shownUnit(value, unit);
  return `${short(value / per)} ${text}`;
}

/** The unit in which a value is shown, and how many of the given unit make one of it. */
function shownUnit(value: number, unit: Unit): { readonly per: number; readonly text: string } {
  if (unit !== 'us' && unit !== 'ms') return { per: 1, text: unit };
  const second = unit === 'us' ? 1e6 : 1e3;
  if (value >= second) return { per: second, text: 's' };
  if (unit === 'ms' || value >= 1e3) return { per: second / 1e3, text: 'ms' };
  return { per: 1, text: 'µs' };
}

/** `4.67M`, `134k`, `5.51`, `83.2`, `1,396`. */
export function short(value: number): string {
  if (value >= 1e6) return `${digits(value / 1e6)}M`;
  if (value >= 1e4) return `${digits(value / 1e3)}k`;
  return value >= 1e3 ? grouped(Math.round(value)) : digits(value);
}

function digits(value: number): string {
  return String(Number(value.toPrecision(DIGITS)));
}
