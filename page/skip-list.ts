/** The skip, batch by batch: who proposed which sequences, drawn on a common axis of sequences. */
import { refusalText } from '../src/report/html/refusal-text.js';
import type { SkipBatch, SkipList } from '../src/report/html/types.js';
import { el } from './dom.js';
import { goTo } from './lists.js';
import type { View } from './view.js';
import { batches, counted, number, time } from './words.js';

export function skipList(view: View): HTMLElement | string {
  const list = view.report.skipList;
  const { listed } = list;
  if (listed.length === 0) return '';
  const from = Math.min(...listed.map(({ first }) => first));
  const length = Math.max(...listed.map(({ last }) => last)) - from + 1;
  const rows = listed.map((batch, at) => {
    const { atMs, slot, term, first, last, refused } = batch;
    const bar = el('span');
    bar.style.marginLeft = `min(${(100 * (first - from)) / length}%, 100% - 4px)`;
    bar.style.width = `${(100 * (last - first + 1)) / length}%`;
    return el(
      'li',
      { class: refused === null ? 'accepted' : 'refused' },
      goTo(view, atMs, time(atMs)),
      el('span', {}, `${slot}, term ${term}`),
      el('span', { class: 'range' }, `${number(first)} to ${number(last)}`),
      el('span', { class: 'bar' }, bar),
      el('span', { class: 'outcome' }, outcomeOf(batch, listed[at - 1])),
    );
  });
  return el(
    'section',
    { class: 'skip-list' },
    el('h2', {}, 'Skipped sequences, batch by batch'),
    el('p', {}, summaryOf(list)),
    el('ol', {}, ...rows),
  );
}

function summaryOf({ accepted, refused, sequences, largest, listed }: SkipList): string {
  const taken = `${counted(sequences, 'sequence')}, largest ${counted(largest, 'command')}`;
  const counts = `${batches(accepted)} accepted (${taken}), ${number(refused)} refused.`;
  if (listed.length === accepted + refused) return counts;
  const which =
    refused === 0 ? `first ${listed.length}` : `${listed.length} around the first refusal`;
  return `${counts} The list has the ${which}.`;
}

function outcomeOf(batch: SkipBatch, before: SkipBatch | undefined): string {
  const { term, first, refused, rolledBackTo } = batch;
  if (refused !== null) return refusalText(refused, rolledBackTo, number);
  const takesOver = before !== undefined && before.term !== term && first <= before.last + 1;
  return takesOver ? 'accepted: the next leader continues here' : 'accepted';
}
