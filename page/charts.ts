/** Charts below the lanes, on the same time axis. Dragging in a chart zooms all of them. */
import uPlot from 'uplot';
import type { Lane, ReportData } from '../src/report/html/types.js';
import { el } from './dom.js';
import { LEFT, RIGHT } from './axis.js';
import type { View } from './view.js';
import { number, short, tickTime, time } from './words.js';

const HEIGHT = 170;
const COLORS = 7;
const RATE_BUCKETS = 16;

type Values = readonly (number | null)[];

interface Chart {
  readonly title: string;
  readonly series: readonly Line[];
}

interface Line {
  readonly name: string;
  readonly values: Values;
  readonly dash?: number[];
  /** Single values with nothing between them. */
  readonly isSparse?: boolean;
}

export function charts(view: View): HTMLElement {
  const box = el('section', { class: 'charts' });
  for (const chart of chartsOf(view.report)) box.append(drawChart(view, chart));
  return box;
}

function chartsOf(report: ReportData): Chart[] {
  const { lanes, timesMs, streams } = report;
  const ofStream = streams === null ? '' : ` of ${streams.drawn}`;
  const widthMs = timesMs.length > 1 ? timesMs[1]! - timesMs[0]! : 1;
  const rate = ({ messages }: Lane): Values => ratesOf(messages, widthMs);
  const of = (values: (lane: Lane) => Values): Chart['series'] => {
    return lanes.map((lane) => ({ name: lane.slot, values: values(lane) }));
  };
  const committed = of(({ committed: values }) => values);
  const applied = of(({ applied: values }) => values);
  const all: Chart[] = [
    { title: `Last sequence of each replica${ofStream}`, series: of(({ last }) => last) },
    { title: 'Messages stored per second', series: of(rate) },
    { title: 'Longest response time, in ms', series: [responseTimesOf(report)] },
    {
      title: 'Raft log: commit index and applied index (dashed)',
      series: [
        ...committed,
        ...applied.map((line) => ({ ...line, name: `${line.name} applied`, dash: [4, 4] })),
      ],
    },
  ];
  return all.flatMap(({ title, series }) => {
    const known = series.filter(({ values }) => values.some((value) => value !== null));
    return known.length === 0 ? [] : [{ title, series: known }];
  });
}

/** The slowest response to the calls that began in each bucket. */
function responseTimesOf({ operations, timesMs }: ReportData): Line {
  const values = timesMs.map((): number | null => null);
  let bucket = 0;
  for (const { fromMs, toMs } of [...operations].sort((a, b) => a.fromMs - b.fromMs)) {
    if (toMs === null) continue;
    while (bucket < timesMs.length - 1 && timesMs[bucket]! <= fromMs) bucket++;
    values[bucket] = Math.max(values[bucket] ?? 0, toMs - fromMs);
  }
  return { name: 'response time', values, isSparse: true };
}

/** Over several buckets at a time: stores take messages in batches. */
function ratesOf(messages: readonly number[], widthMs: number): number[] {
  let sum = 0;
  return messages.map((count, at) => {
    sum += count - (messages[at - RATE_BUCKETS] ?? 0);
    return (sum * 1_000) / (widthMs * Math.min(at + 1, RATE_BUCKETS));
  });
}

function drawChart(view: View, { title, series }: Chart): HTMLElement {
  const figure = el('figure', {}, el('figcaption', {}, title));
  const place = el('div', { role: 'img', 'aria-label': `${title}, ${series.length} lines` });
  figure.append(place);
  const color = (at: number) => () => styleOf(`--line-${(at % COLORS) + 1}`);
  const axis = { stroke: () => styleOf('--quiet'), grid: { stroke: () => styleOf('--rule') } };
  const plot = new uPlot(
    {
      width: 600,
      height: HEIGHT,
      padding: [8, RIGHT, 0, 0],
      cursor: { sync: { key: 'run' }, drag: { x: true, y: false, setScale: false } },
      scales: { x: { time: false, range: () => [view.fromMs, view.toMs] } },
      axes: [
        {
          ...axis,
          space: 90,
          values: (_, ticks, _axis, _space, stepMs) => ticks.map((ms) => tickTime(ms, stepMs)),
        },
        { ...axis, size: LEFT, values: (_, ticks) => ticks.map(short) },
      ],
      series: [
        { label: 'time', value: (_, ms) => (ms === null ? '–' : time(ms)) },
        ...series.map(({ name, dash = [], isSparse = false }, at) => ({
          label: name,
          dash,
          ...(isSparse ? { paths: () => null, points: { show: true, size: 4 } } : {}),
          stroke: color(at % view.report.lanes.length),
          width: 1.5,
          value: (_: uPlot, value: number | null) => (value === null ? '–' : number(value)),
        })),
      ],
      hooks: {
        setSelect: [
          (chart) => {
            zoomToSelection(view, chart);
          },
        ],
        draw: [
          (chart) => {
            drawCursor(view, chart);
          },
        ],
      },
    },
    [view.report.timesMs as number[], ...series.map(({ values }) => values as (number | null)[])],
    place,
  );
  /** The legend has the values at the cursor, or those under the pointer. */
  const showCursor = (): void => {
    plot.setLegend({ idx: view.bucket });
  };
  plot.over.addEventListener('dblclick', () => {
    view.show(view.report.fromMs, view.report.toMs);
  });
  new ResizeObserver(() => {
    plot.setSize({ width: Math.max(320, figure.clientWidth), height: HEIGHT });
  }).observe(figure);
  view.onChange(() => {
    plot.setScale('x', { min: view.fromMs, max: view.toMs });
    plot.redraw(false);
    // uPlot draws later, and empties the legend then.
    requestAnimationFrame(showCursor);
  });
  plot.over.addEventListener('mouseleave', showCursor);
  return figure;
}

function zoomToSelection(view: View, chart: uPlot): void {
  const { left, width } = chart.select;
  if (width < 3) {
    view.moveCursor(chart.posToVal(left, 'x'));
    return;
  }
  view.show(chart.posToVal(left, 'x'), chart.posToVal(left + width, 'x'));
  chart.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

function drawCursor(view: View, chart: uPlot): void {
  const { ctx, bbox } = chart;
  const x = chart.valToPos(view.atMs, 'x', true);
  if (x < bbox.left || x > bbox.left + bbox.width) return;
  ctx.save();
  ctx.strokeStyle = styleOf('--cursor');
  ctx.beginPath();
  ctx.moveTo(x, bbox.top);
  ctx.lineTo(x, bbox.top + bbox.height);
  ctx.stroke();
  ctx.restore();
}

function styleOf(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(name);
}
