/** The program of the HTML report: reads the data that the page carries, and draws it. */
import 'uplot/dist/uPlot.min.css';
import type { PageData } from '../src/report/html/types.js';
import { drawBench } from './bench-page.js';
import { el } from './dom.js';
import { drawIndex } from './index-page.js';
import { drawRun } from './run-page.js';
import './style.css';

const data = JSON.parse(document.getElementById('story')!.textContent) as PageData;
const main = el('main');
document.body.append(main);
if ('bench' in data) drawBench(main, data);
else if ('index' in data) drawIndex(main, data);
else drawRun(main, data);
