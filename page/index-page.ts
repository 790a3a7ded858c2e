/** The page of a comparison or of a sweep on real servers. Each failure links to its own report. */
import type { IndexCell, IndexData } from '../src/report/html/index-types.js';
import { el, table } from './dom.js';

export function drawIndex(main: HTMLElement, { name, verdict, index }: IndexData): void {
  const { tone, about, notes, head, rows } = index;
  const cells = rows.map((row) => row.map(cell));
  main.append(
    el(
      'header',
      {},
      el('p', { class: 'result' }, el('span', { class: `verdict ${tone}` }, verdict)),
      el('h1', {}, name),
      el('p', { class: 'about' }, about.join(' · ')),
    ),
    rows.length === 0 ? '' : el('section', { class: 'index' }, table(head, cells)),
    notes.length === 0
      ? ''
      : el('ul', { class: 'reasons' }, ...notes.map((text) => el('li', {}, text))),
  );
}

function cell({ text, link }: IndexCell): Node | string {
  return link === undefined ? text : el('a', { href: `./${encodeURIComponent(link)}` }, text);
}
