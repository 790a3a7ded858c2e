/** The legend of the lane colours that this run uses. */
import type { Story } from '../src/report/html/types.js';
import { el, svg } from './dom.js';
import { isWorst } from './view.js';
import { ROLE_WORDS } from './words.js';

const SIZE = { width: 14, height: 10 };

export function legend(story: Story): HTMLElement {
  const { lanes, faults, marks, skips, operations } = story;
  const drawn = lanes.flatMap(({ spans }) => spans.map(({ role }) => role));
  const roles = new Map(
    drawn.map((role) => [role === 'preCandidate' ? 'candidate' : ROLE_WORDS[role], `role ${role}`]),
  );
  const states = new Set(operations.map(({ state }) => state));
  const items: (readonly [string, string, boolean])[] = [
    ...Array.from(roles, ([name, kind]) => [name, kind, true] as const),
    ['fault', 'band', faults.some(({ state }) => state === 'installed')],
    ['gap skipped', 'skip', skips.length > 0],
    ['gap refused', 'skip refused', skips.some(({ refused }) => refused > 0)],
    ['answered call', 'call answered', states.has('answered')],
    ['no answer', 'call unanswered', states.has('unanswered')],
    ['wrong answer', 'call wrong', states.has('wrong')],
    ['finding', 'found', marks.some(isWorst)],
  ];
  const shown = items.filter(([, , isThere]) => isThere);
  return el('ul', { class: 'legend' }, ...shown.map(([name, kind]) => item(name, kind)));
}

function item(name: string, kind: string): HTMLElement {
  const box = svg('svg', { ...SIZE, 'aria-hidden': 'true' });
  box.append(svg('rect', { class: kind, x: 1, y: 1, width: 12, height: 8 }));
  return el('li', {}, box, name);
}
