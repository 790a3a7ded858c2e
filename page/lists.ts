/** Lists of the faults, with the cluster's recovery, and of all marked events, with links. */
import type { FaultBand, Mark } from '../src/report/html/types.js';
import { button, el } from './dom.js';
import { textOf } from './cursor.js';
import type { View } from './view.js';
import { counted, targetOf, time } from './words.js';

interface Column {
  readonly head: string;
  readonly text: (fault: FaultBand) => string;
  /** Left out if no fault has it. */
  readonly has?: (fault: FaultBand) => boolean;
}

const STATES: Readonly<Record<string, string>> = {
  installed: 'injected',
  uncovered: 'not triggered',
};

const COLUMNS: readonly Column[] = [
  { head: 'fault', text: ({ kind }) => kind },
  { head: 'target', text: targetOf },
  { head: 'at', text: ({ state, fromMs }) => (state === 'installed' ? time(fromMs) : '–') },
  {
    head: 'state',
    text: ({ state, reason }) => `${STATES[state] ?? state}${reason === '' ? '' : `: ${reason}`}`,
    has: ({ state }) => state !== 'installed',
  },
  {
    head: 'new leader',
    text: ({ newLeaderMs }) => time(newLeaderMs),
    has: ({ newLeaderMs }) => newLeaderMs !== null,
  },
  {
    head: 'next message',
    text: ({ firstMessageMs }) => time(firstMessageMs),
    has: ({ firstMessageMs }) => firstMessageMs !== null,
  },
  {
    head: 'caught up',
    text: ({ caughtUpMs }) => time(caughtUpMs),
    has: ({ caughtUpMs }) => caughtUpMs !== null,
  },
];

export function faultList(view: View): HTMLElement {
  const hasNoTime = ({ state }: FaultBand): number => Number(state !== 'installed');
  const faults = view.report.faults.toSorted(
    (one, other) => hasNoTime(one) - hasNoTime(other) || one.fromMs - other.fromMs,
  );
  if (faults.length === 0) return el('p', {}, 'The run had no faults.');
  const columns = COLUMNS.filter(({ has }) => has === undefined || faults.some(has));
  const head = el('tr', {}, ...columns.map((column) => el('th', { scope: 'col' }, column.head)));
  const rows = faults.map((fault) => {
    const cells = columns.map(({ head: name, text }) => el('td', { class: name }, text(fault)));
    cells[0]!.replaceChildren(goTo(view, fault.fromMs, fault.kind));
    return el('tr', { 'data-listed': fault.id }, ...cells);
  });
  const parts = [el('thead', {}, head), el('tbody', {}, ...rows)];
  const wide = el('div', { class: 'wide', tabindex: 0 }, el('table', {}, ...parts));
  return el(
    'section',
    {},
    el(
      'h2',
      {},
      columns.some(({ head: name }) => name === 'caught up')
        ? 'Faults, and the time to recover from each'
        : 'Faults',
    ),
    wide,
  );
}

export function markList(view: View): HTMLElement | string {
  const { marks } = view.report;
  if (marks.length === 0) return '';
  const items = marks.map((mark: Mark) => {
    return el(
      'li',
      { class: mark.kind },
      goTo(view, mark.atMs, time(mark.atMs)),
      ` ${textOf(mark)}`,
    );
  });
  const title = el('summary', {}, counted(marks.length, 'event'));
  return el('details', {}, title, el('ol', { class: 'marks' }, ...items));
}

export function goTo(view: View, atMs: number, text: string): HTMLElement {
  return button(text, () => {
    view.moveCursor(atMs);
  });
}
