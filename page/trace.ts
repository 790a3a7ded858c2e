/** The messages, log lines, leaders and faults of a service test in one table, in order of time. */
import type { TraceRow } from '../src/report/html/types.js';
import { el, table } from './dom.js';
import { goTo } from './lists.js';
import type { View } from './view.js';
import { counted, number, time } from './words.js';

const HEADS = ['at', 'who', 'message', 'event', 'log'];

export function trace(view: View): HTMLElement | string {
  const rows = view.report.trace;
  if (rows.length === 0) return '';
  const body = el('tbody');
  const showsOthers = el('input', { type: 'checkbox' });
  const hasSuspect = rows.some(({ kind }) => kind === 'suspect');
  const hasService = rows.some(({ kind }) => ['frame', 'suspect', 'log'].includes(kind));
  if (!hasService) return serverTrace(view);
  const draw = (): void => {
    body.replaceChildren();
    for (const row of rows) {
      if (row.omitted > 0) body.append(omission(row.omitted));
      if (row.kind !== 'frame' || !hasSuspect || showsOthers.checked) body.append(line(view, row));
    }
  };
  showsOthers.addEventListener('change', draw);
  draw();
  const head = el('tr');
  for (const text of HEADS) head.append(el('th', { scope: 'col' }, text));
  return el(
    'section',
    { class: 'trace' },
    el('h2', {}, hasSuspect ? 'The messages in question' : 'Messages and logs'),
    hasSuspect ? el('label', {}, showsOthers, ' Show the other messages') : '',
    el('div', { class: 'wide', tabindex: 0 }, el('table', {}, el('thead', {}, head), body)),
  );
}

function serverTrace(view: View): HTMLElement {
  const rows = view.report.trace.map(({ atMs, who, text }) => [
    goTo(view, atMs, time(atMs)),
    who,
    text,
  ]);
  const title = el('summary', {}, 'Servers, faults and leaders');
  return el('details', {}, title, table(['at', 'who', 'event'], rows));
}

function line(view: View, { atMs, kind, who, message, text }: TraceRow): HTMLElement {
  return el(
    'tr',
    { 'data-kind': kind },
    el('td', {}, goTo(view, atMs, `${number(Math.floor(atMs))} ms`)),
    el('td', {}, who),
    el('td', {}, message),
    el('td', {}, kind === 'log' ? '' : text),
    el('td', {}, kind === 'log' ? el('samp', {}, text) : ''),
  );
}

function omission(count: number): HTMLElement {
  const text = `… ${counted(count, 'more event')} in events.ndjson`;
  return el('tr', {}, el('td', { colspan: HEADS.length }, text));
}
