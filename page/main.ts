/** The program of the HTML report: reads the data that the page carries, and draws it. */
import 'uplot/dist/uPlot.min.css';
import type { ReportData } from '../src/report/html/types.js';
import { charts } from './charts.js';
import { el } from './dom.js';
import { head } from './head.js';
import { lanes } from './lanes.js';
import { legend } from './legend.js';
import { faultList, markList } from './lists.js';
import { slider, state } from './cursor.js';
import './style.css';
import { trace } from './trace.js';
import { View } from './view.js';

const report = JSON.parse(document.getElementById('story')!.textContent) as ReportData;
const view = new View(report);
const main = el('main', {}, head(view));
document.body.append(main);
const details = el('div', { class: 'details' }, state(view), faultList(view));
main.append(
  legend(report),
  lanes(view),
  slider(view),
  details,
  trace(view),
  charts(view),
  markList(view),
);
