/** The times below the lanes, with lines through them. */
import { svg } from './dom.js';
import type { Scale, View } from './view.js';
import { LETTER, tickTime } from './words.js';

/** The margins of the timeline and the charts, in pixels. style.css gives the slider the same. */
export const LEFT = 80;
export const RIGHT = 32;
/** Pixels between two times, at least. */
const APART = 90;

export function axis({ fromMs, toMs }: View, x: Scale, height: number): SVGElement[] {
  const most = Math.max(1, Math.floor((x(toMs) - x(fromMs)) / APART));
  const step = stepOf((toMs - fromMs) / most);
  const ticks: SVGElement[] = [];
  for (let ms = Math.ceil(fromMs / step) * step; ms <= toMs; ms += step) {
    const at = x(ms);
    ticks.push(svg('line', { class: 'rule', x1: at, x2: at, y1: 0, y2: height }));
    const text = tickTime(ms, step);
    // The last label moves left if it would be cut off.
    const middle = Math.min(at, x(toMs) + RIGHT - (text.length * LETTER) / 2);
    ticks.push(svg('text', { class: 'tick', x: middle, y: height + axis.height - 4 }, text));
  }
  return ticks;
}

axis.height = 20;

/** The next of 1, 2, 5, 10, 20, … */
export function stepOf(ms: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(ms, 1e-3)));
  return power * ([1, 2, 5].find((each) => each * power >= ms) ?? 10);
}
