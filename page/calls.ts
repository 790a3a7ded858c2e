/**
 * The calls of clients, each as a bar from the call to its response. A wrong response and the calls
 * that contradict it have their own rows and always a label. Other calls are stacked below them,
 * and have a label if there is room for it.
 */
import type { Operations } from '../src/report/html/types.js';
import { svg } from './dom.js';
import type { Scale, View } from './view.js';
import { LETTER, number, shortened, time } from './words.js';

const OWN_ROWS_MAX = 8;
const SHARED_ROWS_MAX = 5;
const ROW = 18;
const BAR = 14;
const BAR_WIDTH_MIN = 3;
const PADDING = 5;
const KEY_MAX = 16;
const LABEL_MAX = 60;

/** The calls of each row, in order of time. */
export type CallRows = readonly (readonly Operations[])[];

export function stackCalls(operations: readonly Operations[]): CallRows {
  const marked = ['excluding', 'wrong'].flatMap((wanted) =>
    operations.filter(({ state }) => state === wanted),
  );
  const own = marked.slice(-OWN_ROWS_MAX);
  const inOrder = operations.toSorted((one, other) => one.fromMs - other.fromMs);
  const shared: Operations[][] = [];
  for (const call of inOrder.filter((each) => !own.includes(each))) {
    const free = shared.findIndex((row) => endOf(row.at(-1)!) <= call.fromMs);
    (shared[free < 0 ? Math.min(shared.length, SHARED_ROWS_MAX - 1) : free] ??= []).push(call);
  }
  return [...inOrder.filter((call) => own.includes(call)).map((call) => [call]), ...shared];
}

export function heightOfCalls(rows: CallRows): number {
  return rows.length * ROW;
}

export function drawCalls(view: View, rows: CallRows, x: Scale, top: number): SVGElement[] {
  const hasOneKey = new Set(view.report.operations.map(({ key }) => key)).size === 1;
  return rows.flatMap((row, nth) => {
    const visible = row.filter((call) => view.shows(call.fromMs, endOf(call)));
    return visible.flatMap((call, at) => {
      const from = x(call.fromMs);
      const bar = {
        x: from,
        y: top + nth * ROW,
        width: Math.max(BAR_WIDTH_MIN, x(endOf(call)) - from),
        height: BAR,
      };
      const rect = svg(
        'rect',
        { class: `call ${call.state}`, ...bar },
        svg('title', {}, titleOf(call)),
      );
      const end = x(visible[at + 1]?.fromMs ?? view.toMs);
      const key = hasOneKey ? '' : `${shortened(call.key, KEY_MAX)}: `;
      const text = shortened(key + textOf(call), LABEL_MAX);
      const needed = text.length * LETTER + PADDING;
      const label = (left: number, anchor = 'start'): SVGElement =>
        svg(
          'text',
          { class: `label ${call.state}`, x: left, y: bar.y + BAR - 3, 'text-anchor': anchor },
          text,
        );
      if (call.state === 'answered' && needed <= bar.width) return [rect, label(from + PADDING)];
      if (from + bar.width + needed <= end) return [rect, label(from + bar.width + PADDING)];
      if (from + needed <= end) return [rect, label(from + PADDING)];
      return visible.length === 1 ? [rect, label(from - PADDING, 'end')] : [rect];
    });
  });
}

function endOf({ fromMs, toMs }: Operations): number {
  return toMs ?? fromMs;
}

function textOf({ text, count }: Operations): string {
  return count === 1 ? text : `${text} (and ${number(count - 1)} more)`;
}

function titleOf(call: Operations): string {
  const { fromMs, toMs } = call;
  return `${time(fromMs)} ${call.key}: ${textOf(call)}${toMs === null ? '' : `, took ${time(toMs - fromMs)}`}`;
}
