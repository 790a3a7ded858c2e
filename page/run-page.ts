/** The report of a run or of a failed test. */
import type { ReportData } from '../src/report/html/types.js';
import { charts } from './charts.js';
import { slider, state } from './cursor.js';
import { el, table } from './dom.js';
import { afterStory, head } from './head.js';
import { lanes } from './lanes.js';
import { legend } from './legend.js';
import { faultList, markList } from './lists.js';
import { skipList } from './skip-list.js';
import { trace } from './trace.js';
import { View } from './view.js';

export function drawRun(main: HTMLElement, report: ReportData): void {
  const view = new View(report);
  const timeline = [legend(report), lanes(view), slider(view)];
  const skips = skipList(view);
  // A refused batch is the subject of its run, so it has to be on the first screen.
  const top = report.skipList.refused > 0 ? [skips, ...timeline] : [...timeline, skips];
  const details = el('div', { class: 'details' }, state(view), faultList(view));
  main.append(
    head(view),
    ...top,
    afterStory(report),
    streamList(report),
    details,
    trace(view),
    charts(view),
    markList(view),
  );
}

function streamList({ streams }: ReportData): HTMLElement | string {
  if (streams === null) return '';
  return el(
    'section',
    {},
    el('h2', {}, 'Streams'),
    table(streams.results.head, streams.results.rows),
  );
}
