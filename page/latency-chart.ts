/** The slowest message over time around one fault, as bars on a logarithmic scale. */
import type { FaultLatency } from '../src/report/html/bench-types.js';
import { stepOf } from './axis.js';
import { el, svg } from './dom.js';
import { tickTime, time } from './words.js';

const HEIGHT = 150;
const MARGIN = { left: 56, right: 20, top: 18, bottom: 22 };
/** Pixels between two times, at least. */
const APART = 70;
/** The scale starts no lower than this. Faster messages get the lowest bar. */
const LOWEST_MS = 0.1;

/** Powers of ten, in milliseconds. */
export interface LatencyRange {
  readonly low: number;
  readonly high: number;
}

/** One range for all charts, so that their bars can be compared. */
export function latencyRange(faults: readonly FaultLatency[]): LatencyRange {
  const values = faults.flatMap(({ slowestMs }) => slowestMs.filter((ms) => ms !== null));
  const low = Math.floor(Math.log10(Math.max(LOWEST_MS, Math.min(1, ...values))));
  return { low, high: Math.ceil(Math.log10(Math.max(10, ...values))) };
}

export function latencyChart(fault: FaultLatency, range: LatencyRange): HTMLElement {
  const box = el('div', { class: 'latency' });
  new ResizeObserver(() => {
    box.replaceChildren(draw(fault, range, box.clientWidth));
  }).observe(box);
  return box;
}

function draw(fault: FaultLatency, { low, high }: LatencyRange, width: number): SVGElement {
  const { title, fromMs, stepMs, slowestMs } = fault;
  const { left, top } = MARGIN;
  const [right, bottom] = [width - MARGIN.right, HEIGHT - MARGIN.bottom];
  const spanMs = stepMs * slowestMs.length;
  const x = (ms: number): number => left + ((ms - fromMs) / spanMs) * (right - left);
  const y = (power: number): number => bottom - ((power - low) / (high - low)) * (bottom - top);
  const label = `${title}: the slowest message over time`;
  const picture = svg('svg', { width, height: HEIGHT, role: 'img', 'aria-label': label });
  for (let power = low; power <= high; power++) {
    const at = y(power);
    picture.append(
      svg('line', { class: 'rule', x1: left, x2: right, y1: at, y2: at }),
      svg('text', { class: 'level', x: left - 6, y: at + 4 }, time(10 ** power)),
    );
  }
  const tickMs = stepOf((spanMs * APART) / Math.max(APART, right - left));
  for (let nth = Math.ceil(fromMs / tickMs); nth * tickMs <= fromMs + spanMs; nth++) {
    const ms = nth * tickMs;
    picture.append(svg('text', { class: 'tick', x: x(ms), y: HEIGHT - 6 }, tickTime(ms, tickMs)));
  }
  slowestMs.forEach((ms, at) => {
    if (ms === null) return;
    const startMs = fromMs + at * stepMs;
    const barTop = Math.min(bottom - 1, y(Math.log10(ms)));
    const size = {
      width: Math.max(1, x(startMs + stepMs) - x(startMs) - 1),
      height: bottom - barTop,
    };
    const hint = svg('title', {}, `${time(ms)}, published at ${time(startMs)}`);
    picture.append(svg('rect', { class: 'slowest', x: x(startMs), y: barTop, ...size }, hint));
  });
  picture.append(
    svg('line', { class: 'injected', x1: x(0), x2: x(0), y1: 4, y2: bottom }),
    svg('text', { class: 'kind', x: x(0) + 5, y: 12 }, 'fault'),
  );
  return picture;
}
