/** The report of a benchmark: the latency through each fault, then all other figures. */
import type { BenchData, FaultLatency, TextTable } from '../src/report/html/bench-types.js';
import { el, table } from './dom.js';
import { latencyChart, latencyRange, type LatencyRange } from './latency-chart.js';

const EXPLANATION =
  'Each bar is the slowest message that was published at that time, in the run with the median ' +
  'pause. Messages keep coming while the cluster is paused, and their wait counts. The tables ' +
  'cover all runs.';

export function drawBench(main: HTMLElement, { name, verdict, bench }: BenchData): void {
  const { about, problems, faults, figures, texts } = bench;
  const badge = el('span', { class: `verdict ${verdict}` }, verdict);
  const meaning = verdict === 'held' ? 'Every run passed.' : 'Not every run passed or finished.';
  main.append(
    el(
      'header',
      {},
      el('p', { class: 'result' }, badge, ` ${meaning}`),
      el('h1', {}, name),
      el('p', { class: 'about' }, about.join(' · ')),
      problems.length === 0
        ? ''
        : el('ul', { class: 'reasons' }, ...problems.map((text) => el('li', {}, text))),
    ),
    faultSection(faults),
    figureSection(figures),
    ...texts.map(({ title, lines }) =>
      el('section', {}, el('h2', {}, title), el('pre', { tabindex: 0 }, lines.join('\n'))),
    ),
  );
}

function faultSection(faults: readonly FaultLatency[]): HTMLElement | string {
  if (faults.length === 0) return '';
  const range = latencyRange(faults);
  return el(
    'section',
    {},
    el('h2', {}, 'Latency through each fault'),
    el('p', { class: 'about' }, EXPLANATION),
    el('div', { class: 'cards' }, ...faults.map((fault) => card(fault, range))),
  );
}

function card(fault: FaultLatency, range: LatencyRange): HTMLElement {
  const { title, cost, percentiles } = fault;
  return el(
    'section',
    {},
    el('h3', {}, title),
    el('p', {}, cost),
    latencyChart(fault, range),
    table(percentiles.head, percentiles.rows),
  );
}

function figureSection({ head, rows }: TextTable): HTMLElement | string {
  if (rows.length === 0) return '';
  return el('section', { class: 'figures' }, el('h2', {}, 'Figures'), table(head, rows));
}
