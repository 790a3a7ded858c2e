/** The cursor: a slider that moves it, and the state of each replica at its time. */
import type { Lane, Mark, ReportData } from '../src/report/html/types.js';
import { button, el, table } from './dom.js';
import type { View } from './view.js';
import { counted, faultName, number, roleName, time } from './words.js';

/** Calls of clients that are listed. */
const CALLS_MAX = 8;
/** Positions of the slider within the visible range. */
const STEPS = 1_000;

/** Moves the cursor, and sets how much of the run the lanes and charts show. */
export function slider(view: View): HTMLElement {
  const input = el('input', { type: 'range', min: 0, max: STEPS, 'aria-label': 'Time in the run' });
  input.addEventListener('input', () => {
    view.moveCursor(view.fromMs + (input.valueAsNumber / STEPS) * (view.toMs - view.fromMs));
  });
  view.onChange(() => {
    input.value = `${(STEPS * (view.atMs - view.fromMs)) / (view.toMs - view.fromMs)}`;
    input.setAttribute('aria-valuetext', time(view.atMs));
  });
  const zoom = button('Zoom in', () => {
    const quarter = (view.toMs - view.fromMs) / 4;
    view.show(view.atMs - quarter, view.atMs + quarter);
  });
  const whole = button('Show all', () => {
    view.show(view.report.fromMs, view.report.toMs);
  });
  return el('div', { class: 'tools' }, input, zoom, whole);
}

export function state(view: View): HTMLElement {
  const output = el('section', { 'aria-live': 'polite' });
  view.onChange(() => {
    output.replaceChildren(...stateOf(view));
  });
  return output;
}

const REPLICA_HEAD = ['replica', 'role', 'term', 'last sequence', 'behind by'];
const PROCESS_HEAD = ['name', 'kind', 'state'];

function stateOf(view: View): HTMLElement[] {
  const { report, atMs, bucket } = view;
  const { lanes } = report;
  const first = Math.max(0, ...lanes.map(({ last }) => last[bucket] ?? 0));
  const [head, rows] = lanes.some(({ what }) => what === 'replica')
    ? [REPLICA_HEAD, lanes.map((lane) => cellsOf(lane, atMs, bucket, first))]
    : [PROCESS_HEAD, lanes.map((lane) => [lane.slot, lane.what, roleOf(lane, atMs)])];
  const parts = [el('h2', {}, `At ${time(atMs)}`), table(head, rows)];
  const near = nearOf(report, atMs);
  if (near.length > 0)
    parts.push(el('ul', { class: 'near' }, ...near.map((text) => el('li', {}, text))));
  return parts;
}

function roleOf({ spans }: Lane, atMs: number): string {
  const span = spans.findLast(({ fromMs }) => fromMs <= atMs);
  return span === undefined ? 'not started' : roleName(span);
}

function cellsOf(lane: Lane, atMs: number, bucket: number, first: number): string[] {
  const span = lane.spans.findLast(({ fromMs }) => fromMs <= atMs);
  if (span?.role === 'absent') return [lane.slot, roleName(span), '–', '–', '–'];
  const last = lane.last[bucket] ?? null;
  const role = roleOf(lane, atMs);
  const behind = last === null ? '–' : number(first - last);
  return [lane.slot, role, `${span?.term ?? '–'}`, last === null ? '–' : number(last), behind];
}

/** Active faults, and marks and calls of the cursor's bucket and its neighbours. */
function nearOf({ faults, marks, operations, timesMs }: ReportData, atMs: number): string[] {
  const widthMs = timesMs.length > 1 ? timesMs[1]! - timesMs[0]! : 1;
  const active = faults.filter(({ state, fromMs, toMs }) => {
    return state === 'installed' && fromMs <= atMs + widthMs && atMs <= (toMs ?? fromMs + widthMs);
  });
  const close = marks.filter((mark) => Math.abs(mark.atMs - atMs) <= 2 * widthMs);
  const called = operations.filter(({ fromMs, toMs }) => {
    return fromMs <= atMs + widthMs && atMs - widthMs <= (toMs ?? fromMs);
  });
  const more = called.length - CALLS_MAX;
  return [
    ...active.map(faultName),
    ...close.map(textOf),
    ...called.slice(0, CALLS_MAX).map(({ fromMs, key, text }) => `${time(fromMs)} ${key}: ${text}`),
    ...(more > 0 ? [`and ${number(more)} more calls`] : []),
  ];
}

export function textOf({ slot, text, count }: Mark): string {
  const more = count === 1 ? '' : ` (and ${counted(count - 1, 'similar event')})`;
  return `${slot === '' ? '' : `${slot}: `}${text}${more}`;
}
