/**
 * The story of the message in question, in the lane of a service. Its steps are often only
 * milliseconds apart, so each has a line of its own, with a dot at its time.
 */
import type { StoryStep } from '../src/report/html/types.js';
import { LEFT, RIGHT } from './axis.js';
import { svg } from './dom.js';
import type { Scale, View } from './view.js';
import { counted, LETTER, number, shortened, time } from './words.js';

const LINE = 19;
const RADIUS = 4;
/** Between the middle of a dot and its label. */
const GAP = 10;
/** From the middle of a line down to the baseline of its text. */
const BASELINE = 4;
const LETTERS_MAX = 80;

export function heightOfStory(view: View, slot: string): number {
  const { length } = stepsOf(view, slot);
  return length === 0 ? 0 : (length + 1) * LINE + 8;
}

export function drawStory(
  view: View,
  slot: string,
  x: Scale,
  top: number,
  width: number,
): SVGElement[] {
  const steps = stepsOf(view, slot);
  if (steps.length === 0) return [];
  const { message, omitted } = view.report.story!;
  const middleOf = (line: number): number => top + (line + 0.5) * LINE;
  const more = omitted === 0 ? '' : ` (${counted(omitted, 'later step')} in the table)`;
  const name = `${shortened(message, Math.floor(width / LETTER) - more.length)}${more}`;
  const title = svg('text', { class: 'subject', x: 0, y: middleOf(0) + BASELINE }, name);
  // The path turns between two lines, so that it crosses no label.
  const turns = steps.map(({ atMs }, at) => {
    const start = at === 0 ? `M${x(atMs)} ` : `v${LINE / 2}H${x(atMs)}V`;
    return `${start}${middleOf(at + 1)}`;
  });
  const path = svg('path', { d: turns.join('') });
  const drawn = steps.map((step, at) => drawStep(step, x(step.atMs), middleOf(at + 1), width));
  return [svg('g', { class: 'story' }, title, path, ...drawn)];
}

function stepsOf(view: View, slot: string): StoryStep[] {
  const steps = view.report.story?.steps ?? [];
  return steps.filter((step) => step.slot === slot && view.shows(step.atMs));
}

/** The label is right of the dot, unless it needs the larger room on the left. */
function drawStep(step: StoryStep, at: number, middle: number, width: number): SVGElement {
  const { atMs, kind, label } = step;
  const y = middle + BASELINE;
  const textOf = (letters: number): string =>
    kind === 'log' ? `logged “${shortened(label, letters - 9)}”` : shortened(label, letters);
  const [left, right] = [at - GAP - LEFT, width - at - GAP];
  const needed = textOf(LETTERS_MAX).length * LETTER;
  const isLeft = needed > right - RIGHT && left >= Math.min(needed, right);
  const letters = Math.min(LETTERS_MAX, Math.floor((isLeft ? left : right) / LETTER));
  const place = isLeft ? { x: at - GAP, y, 'text-anchor': 'end' } : { x: at + GAP, y };
  return svg(
    'g',
    { 'data-step': kind },
    svg('title', {}, `${time(atMs)}: ${label}`),
    svg('text', { class: 'when', x: LEFT - GAP, y }, `${number(Math.floor(atMs))} ms`),
    svg('circle', { cx: at, cy: middle, r: RADIUS }),
    svg('text', { class: 'what', ...place }, textOf(letters)),
  );
}
