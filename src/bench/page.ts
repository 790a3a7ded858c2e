/** A benchmark's result as the data of its HTML report. */
import { counted, grouped } from '../base/text.js';
import type { BenchData, FaultLatency, TextTable } from '../report/html/bench-types.js';
import { comparisonLines } from './compare-text.js';
import { ratioSection, spreadText, valueText } from './text.js';
import { PHASES, type BenchResult, type FaultReport } from './types.js';

export interface BenchHeading {
  /** Such as `3 replicas on threads`. */
  readonly who: string;
  /** Such as `medians of 3 runs, with the range`. */
  readonly remarks: readonly string[];
  /** The path of the result that it was compared with. */
  readonly earlier: string;
}

export function benchData(result: BenchResult, { who, remarks, earlier }: BenchHeading): BenchData {
  const { verdict, version, work, scenario, machine, comparison, notMeasured, problems } = result;
  const texts = [
    {
      title: 'Compared with the earlier result',
      lines: comparison === null ? [] : comparisonLines(comparison, earlier),
    },
    { title: 'Threads beside nats-server', lines: ratioSection(result) },
    { title: 'Not measured', lines: notMeasured.map(({ name, reason }) => `${name}: ${reason}`) },
  ];
  return {
    name: `Benchmark: ${scenario === null ? who : `${scenario} on ${who}`}`,
    verdict,
    bench: {
      about: [
        ...remarks,
        ...(work === null ? [] : [`messages of ${counted(work.size, 'byte')}`]),
        ...(work === null || result.faults.length === 0
          ? []
          : [`${grouped(work.rate)} messages a second during faults`]),
        `${counted(machine.cores, 'core')}, Node ${machine.node}`,
        `lockstep ${version}`,
      ],
      problems: problems.map(
        (one) => `${one.measurement} on ${one.on}: ${one.verdict}: ${one.text}`,
      ),
      faults: result.faults.map((fault) => latencyOf(fault, result)),
      figures: figureTable(result),
      texts: texts.filter(({ lines }) => lines.length > 0),
    },
  };
}

function latencyOf(fault: FaultReport, result: BenchResult): FaultLatency {
  const { name, on, lost, latencies, timeline } = fault;
  const timed = (words: string, wanted: string): string[] => {
    const figure = result.figures.find((each) => each.on === on && each.name === wanted);
    return figure === undefined ? [] : [`${words} ${valueText(figure.median, 'ms')}`];
  };
  const cost = [
    ...timed('no progress for', name),
    ...timed('new leader after', `${name}, leader`),
    ...timed('caught up after', `${name}, caught up`),
    lost === null ? 'losses unknown' : `${grouped(lost)} lost`,
  ];
  const rows = PHASES.map((phase) => {
    const { count, p50, p99, most } = latencies[phase];
    const times = [p50, p99, most].map((ms) => (ms === null ? '–' : valueText(ms, 'ms')));
    return [phase, ...times, grouped(count)];
  });
  return {
    title: labelOf(fault, result),
    cost: cost.join(', '),
    ...timeline,
    percentiles: { head: ['phase', 'p50', 'p99', 'max', 'messages'], rows },
  };
}

/** The figures of faults are left out: they stand above their charts. */
function figureTable(result: BenchResult): TextTable {
  const ofFaults = new Set(result.faults.map(({ name }) => name));
  const figures = result.figures.filter(({ name }) => !ofFaults.has(name.split(', ')[0]!));
  const rows = figures.map((figure) => [
    labelOf(figure, result),
    valueText(figure.median, figure.unit),
    figure.samples.length < 2 ? '–' : spreadText(figure),
    figure.what,
  ]);
  return { head: ['figure', 'median', 'range', 'work'], rows };
}

function labelOf({ name, on }: Pick<FaultReport, 'name' | 'on'>, { drivers }: BenchResult): string {
  return drivers.length > 1 ? `${name} on ${on}` : name;
}
