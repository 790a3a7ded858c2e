/** The verdict first, then the moment to look at, the reasons, and how to play the run again. */
import type { Story } from '../src/report/html/types.js';
import { el } from './dom.js';
import { goTo } from './lists.js';
import { isWorst, type View } from './view.js';
import { time } from './words.js';

export function head(view: View): HTMLElement {
  const { story } = view;
  const { verdict, reasons, replay } = story;
  const parts: HTMLElement[] = [
    el('p', { class: `verdict ${verdict ?? 'unfinished'}` }, verdict ?? 'not finished'),
    el('h1', {}, story.name || 'A run of lockstep'),
    el('p', { class: 'about' }, aboutOf(story)),
    ...suspect(view),
  ];
  if (verdict === 'failed') parts.push(el('pre', { tabindex: 0 }, reasons.join('\n')));
  else if (reasons.length > 0) {
    parts.push(el('ul', { class: 'reasons' }, ...reasons.map((text) => el('li', {}, text))));
  }
  if (verdict === null) {
    parts.push(el('p', {}, 'The events end before the run did: it has no verdict.'));
  }
  if (replay !== '')
    parts.push(el('p', { class: 'replay' }, 'Play it again: ', el('code', {}, replay)));
  return el('header', {}, ...parts);
}

/** The first finding or the pause of a stalled run, and the last fault before it. */
function suspect(view: View): HTMLElement[] {
  const { marks, faults, verdict, pause } = view.story;
  const stalled = verdict === 'stalled' ? pause : null;
  const atMs = marks.find(isWorst)?.atMs ?? stalled?.fromMs;
  if (atMs === undefined) return [];
  const [fault] = faults
    .filter(({ state, fromMs }) => state === 'installed' && fromMs <= atMs)
    .sort((one, other) => other.fromMs - one.fromMs);
  const parts = ['Look first at ', goTo(view, atMs, time(atMs))];
  if (fault === undefined) parts.push(': no fault had struck by then');
  else {
    const { kind, slot, links, fromMs } = fault;
    const afterMs = atMs - fromMs;
    const after = afterMs < 0.01 ? 'the ' : `${time(afterMs)} after the `;
    parts.push(`: ${after}`, el('strong', {}, `${kind} of ${slot || links || 'the origin'}`));
  }
  const isPause = stalled?.fromMs === atMs;
  const still = isPause ? `. No store made progress for ${time(stalled.toMs - atMs)}.` : '.';
  return [el('p', { class: 'suspect' }, ...parts, still)];
}

function aboutOf({ verdict, driver, seed, version, toMs, gaps }: Story): string {
  const parts = [
    `on ${driver}`,
    `seed ${seed ?? 'unknown'}`,
    verdict === 'failed' ? time(toMs) : `${time(toMs)} from the first delivery`,
  ];
  if (gaps.count > 0) {
    const [gap] = gaps.ranges;
    const where = gaps.count === 1 ? `${gap!.first} to ${gap!.last}` : `${gaps.count} gaps`;
    parts.push(`the origin lacks ${gaps.sequences} sequences (${where})`);
  }
  if (version !== '') parts.push(`lockstep ${version}`);
  return parts.join(' · ');
}
