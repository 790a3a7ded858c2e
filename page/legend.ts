/** The legend of the lane colours that this run uses. */
import { isFinding } from '../src/report/html/marks.js';
import type { ReportData } from '../src/report/html/types.js';
import { el, svg } from './dom.js';
import { ROLE_WORDS } from './words.js';

const SIZE = { width: 14, height: 10 };

export function legend(report: ReportData): HTMLElement {
  const { lanes, faults, marks, skips, operations, stall } = report;
  const spans = lanes.flatMap((lane) => lane.spans);
  const drawn = spans.map(({ role }) => role).filter((role) => role !== 'absent');
  const roles = new Map(
    drawn.map((role) => [role === 'preCandidate' ? 'candidate' : ROLE_WORDS[role], `role ${role}`]),
  );
  const states = new Set(operations.map(({ state }) => state));
  const items: (readonly [string, string, boolean])[] = [
    ...Array.from(roles, ([name, kind]) => [name, kind, true] as const),
    ['frozen', 'role frozen', spans.some(({ isFrozen }) => isFrozen)],
    ['stall', 'stall', stall !== null],
    ['fault', 'band', faults.some(({ state }) => state === 'installed')],
    ['skip accepted', 'skip', skips.length > 0],
    ['skip refused', 'skip refused', skips.some(({ refused }) => refused > 0)],
    ['call', 'call answered', states.has('answered')],
    ['no response', 'call unanswered', states.has('unanswered')],
    ['wrong response', 'call wrong', states.has('wrong')],
    ['contradicts it', 'call excluding', states.has('excluding')],
    ['finding', 'found', marks.some(isFinding)],
  ];
  const shown = items.filter(([, , isThere]) => isThere);
  return el('ul', { class: 'legend' }, ...shown.map(([name, kind]) => item(name, kind)));
}

function item(name: string, kind: string): HTMLElement {
  const box = svg('svg', { ...SIZE, 'aria-hidden': 'true' });
  box.append(svg('rect', { class: kind, x: 1, y: 1, width: 12, height: 8 }));
  return el('li', {}, box, name);
}
