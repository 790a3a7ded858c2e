/** The calls of clients: a bar from the call to its answer. Calls at the same time are stacked. */
import type { Story } from '../src/report/html/types.js';
import { svg } from './dom.js';
import type { Scale } from './view.js';
import { number, time } from './words.js';

const ROWS = 5;
const HEIGHT = 5;
/** Of a call without an answer. */
const OPEN_WIDTH = 4;

export function calls({ operations }: Story, x: Scale, top: number): SVGElement[] {
  const ends = Array.from({ length: ROWS }, () => Number.NEGATIVE_INFINITY);
  return operations.map(({ fromMs, toMs, state, text, count }) => {
    const from = x(fromMs);
    const width = Math.max(toMs === null ? OPEN_WIDTH : 1.5, x(toMs ?? fromMs) - from);
    const free = ends.findIndex((end) => end <= from);
    const row = free < 0 ? ROWS - 1 : free;
    ends[row] = from + width;
    const place = { x: from, y: top + row * (HEIGHT + 1), width, height: HEIGHT };
    return svg('rect', { class: `call ${state}`, ...place }, svg('title', {}, titleOf()));

    function titleOf(): string {
      const took = toMs === null ? '' : `, answered after ${time(toMs - fromMs)}`;
      const more = count === 1 ? '' : ` (and ${number(count - 1)} more)`;
      return `${time(fromMs)} ${text}${more}${took}`;
    }
  });
}
