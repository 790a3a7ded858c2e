/** The lane of skips: a tick for each proposed batch, and a label for each group of ticks. */
import type { Skips } from '../src/report/html/types.js';
import { svg } from './dom.js';
import type { Scale, View } from './view.js';
import { batches, counted, LETTER, number } from './words.js';

const TICK = { width: 4, height: 16 };
/** Ticks that are closer than this, in pixels, share a label. */
const NEAR = 24;

/** @param width  of the whole picture: a label that does not fit is left out */
export function drawSkips(view: View, x: Scale, top: number, width: number): SVGElement[] {
  const shown = view.report.skips.filter(({ atMs }) => view.shows(atMs));
  const groups: Skips[][] = [];
  for (const skips of shown) {
    const group = groups.at(-1);
    if (group !== undefined && x(skips.atMs) - x(group.at(-1)!.atMs) < NEAR) group.push(skips);
    else groups.push([skips]);
  }
  const labels = groups.flatMap((group, at) => {
    const text = countsOf(group);
    const left = x(group.at(-1)!.atMs) + TICK.width + 4;
    const next = groups[at + 1]?.[0];
    if (left + text.length * LETTER > (next === undefined ? width : x(next.atMs))) return [];
    return [svg('text', { class: 'on-skip', x: left, y: top + TICK.height - 4 }, text)];
  });
  // Refusals are drawn last, so that no other tick covers them.
  const ticks = shown.toSorted((one, other) => one.refused - other.refused);
  return [...ticks.map((skips) => drawTick(skips, x, top)), ...labels];
}

function drawTick(skips: Skips, x: Scale, y: number): SVGElement {
  const { atMs, slot, first, last, sequences, refused } = skips;
  const range = `${counted(sequences, 'sequence')} of ${number(first)} to ${number(last)}`;
  const title = svg('title', {}, `${slot} skips ${range}: ${countsOf([skips])}`);
  const kind = refused === 0 ? 'skip' : 'skip refused';
  return svg('rect', { class: kind, x: x(atMs) - TICK.width / 2, y, ...TICK }, title);
}

function countsOf(group: readonly Skips[]): string {
  const refused = group.reduce((sum, skips) => sum + skips.refused, 0);
  const accepted = group.reduce((sum, skips) => sum + skips.batches, 0) - refused;
  return refused === 0
    ? batches(accepted)
    : `${batches(accepted)} accepted, ${number(refused)} refused`;
}
