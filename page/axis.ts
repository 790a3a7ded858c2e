/** The times below the lanes, with lines through them. */
import { svg } from './dom.js';
import type { Scale, View } from './view.js';
import { time } from './words.js';

/** Pixels between two times, at least. */
const APART = 90;

export function axis({ fromMs, toMs }: View, x: Scale, height: number): SVGElement[] {
  const most = Math.max(1, Math.floor((x(toMs) - x(fromMs)) / APART));
  const step = stepOf((toMs - fromMs) / most);
  const ticks: SVGElement[] = [];
  for (let ms = Math.ceil(fromMs / step) * step; ms <= toMs; ms += step) {
    const at = x(ms);
    ticks.push(svg('line', { class: 'rule', x1: at, x2: at, y1: 0, y2: height }));
    ticks.push(
      svg(
        'text',
        { class: 'tick', x: at, y: height + axis.height - 4 },
        time(Math.round(ms / step) * step + 0),
      ),
    );
  }
  return ticks;
}

axis.height = 20;

/** The next of 1, 2, 5, 10, 20, … */
function stepOf(ms: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(ms, 1e-3)));
  return power * ([1, 2, 5].find((each) => each * power >= ms) ?? 10);
}
