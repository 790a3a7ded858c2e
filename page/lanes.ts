/**
 * The lanes: one for each replica, server and service with its roles and faults, others for links,
 * the origin, streams and the calls of clients.
 */
import type { FaultBand, Lane, Mark, Story } from '../src/report/html/types.js';
import { axis } from './axis.js';
import { calls } from './calls.js';
import { el, svg } from './dom.js';
import { isWorst, type Scale, type View } from './view.js';
import { number, ROLE_WORDS, time } from './words.js';

export const LEFT = 80;
export const RIGHT = 16;
const ROW = 40;
const BAR = 16;
const TOP = 12;
/** Widths of texts, in pixels a letter. */
const LETTER = 7;
const NAME_MAX = 11;
const CALLS = 'calls';

interface Row {
  readonly name: string;
  readonly lane: Lane | null;
  readonly faults: readonly FaultBand[];
}

export function lanes(view: View): HTMLElement {
  const { story } = view;
  const rows = rowsOf(story);
  const box = el('div', { class: 'lanes' });
  const draw = (): void => {
    const width = Math.max(320, box.clientWidth);
    const x = scaleOf(view, width);
    const height = rows.length * ROW + TOP;
    const label = 'Roles, faults and findings over time';
    const size = { width, height: height + axis.height };
    const picture = svg('svg', { ...size, role: 'group', 'aria-label': label });
    picture.append(...axis(view, x, height));
    const at = x(view.atMs);
    picture.append(svg('line', { class: 'moment', x1: at, x2: at, y1: 0, y2: height }));
    picture.append(...findings(story, x, height));
    rows.forEach((row, at) => picture.append(drawRow(row, at * ROW + TOP, x, width)));
    const last = rows.at(-1);
    if (last?.name === CALLS) picture.append(...calls(story, x, (rows.length - 1) * ROW + TOP));
    picture.append(...skipTicks(story, rows, x));
    box.replaceChildren(picture);
  };
  box.addEventListener('click', ({ clientX }) => {
    const { left, width } = box.getBoundingClientRect();
    const part = (clientX - left - LEFT) / (width - LEFT - RIGHT);
    if (part >= 0) view.look(view.fromMs + part * (view.toMs - view.fromMs));
  });
  new ResizeObserver(draw).observe(box);
  view.onChange(draw);
  return box;
}

/** Faults of a lane's owner stand in its lane, those of links and others in one of their own. */
function rowsOf(story: Story): Row[] {
  const { lanes: all, faults } = story;
  const struck = faults.filter(({ state }) => state === 'installed');
  const rows: Row[] = all.map((lane) => {
    return { name: lane.slot, lane, faults: struck.filter(({ slot }) => slot === lane.slot) };
  });
  const others = new Map<string, FaultBand[]>();
  for (const fault of struck) {
    if (all.some(({ slot }) => slot === fault.slot)) continue;
    const name = fault.links === '' ? fault.slot || 'origin' : 'links';
    others.set(name, [...(others.get(name) ?? []), fault]);
  }
  for (const [name, of] of others) rows.push({ name, lane: null, faults: of });
  if (story.operations.length > 0) rows.push({ name: CALLS, lane: null, faults: [] });
  return rows;
}

function scaleOf({ fromMs, toMs }: View, width: number): Scale {
  const perMs = (width - LEFT - RIGHT) / Math.max(1e-3, toMs - fromMs);
  return (ms) => Math.min(width - RIGHT, Math.max(LEFT, LEFT + (ms - fromMs) * perMs));
}

function drawRow(row: Row, top: number, x: Scale, width: number): SVGElement {
  const group = svg('g', { 'data-lane': row.name });
  const name = row.name.length > NAME_MAX ? `${row.name.slice(0, NAME_MAX - 1)}…` : row.name;
  const label = svg('text', { class: 'name', x: 0, y: top + BAR - 4 }, name);
  label.append(svg('title', {}, row.name));
  group.append(label);
  const line = top + ROW - 6;
  group.append(svg('line', { class: 'rule', x1: 0, x2: width, y1: line, y2: line }));
  for (const { fromMs, toMs, role, term, count } of row.lane?.spans ?? []) {
    const [from, to] = [x(fromMs), x(toMs)];
    if (to <= from) continue;
    const what = count > 1 ? `${count} changes of role` : ROLE_WORDS[role];
    const inTerm = row.lane?.what === 'replica' ? `, term ${term}` : '';
    const title = `${row.name}: ${what}${inTerm}, ${time(fromMs)} to ${time(toMs)}`;
    const place = { x: from, y: top, width: to - from, height: BAR };
    group.append(svg('rect', { class: `role ${role}`, ...place }, svg('title', {}, title)));
    const label = role === 'leader' ? `leader ${term}` : '';
    if (label !== '' && to - from > 64) {
      group.append(svg('text', { class: 'in-bar', x: from + 6, y: top + BAR - 4 }, label));
    }
  }
  const faults = [...row.faults].sort((one, other) => one.fromMs - other.fromMs);
  faults.forEach((fault, at) => {
    const next = faults[at + 1];
    const end = next === undefined ? width : x(next.fromMs);
    group.append(drawFault(fault, top + BAR + 3, x, end));
  });
  return group;
}

/** @param end  where the next fault begins: a name that does not fit is left out */
function drawFault(fault: FaultBand, top: number, x: Scale, end: number): SVGElement {
  const { id, kind, fromMs, toMs, links, newLeaderMs, caughtUpMs } = fault;
  const until = toMs === null ? '' : ` to ${time(toMs)}`;
  const whom = links === '' ? '' : ` (${links})`;
  const leader = newLeaderMs === null ? '' : `, new leader after ${time(newLeaderMs)}`;
  const caughtUp = caughtUpMs === null ? '' : `, all caught up after ${time(caughtUpMs)}`;
  const title = `${kind}${whom} at ${time(fromMs)}${until}${leader}${caughtUp}`;
  const from = x(fromMs);
  const width = Math.max(5, x(toMs ?? fromMs) - from);
  const group = svg('g', { class: 'fault', 'data-fault': id, tabindex: 0, role: 'img' });
  group.setAttribute('aria-label', title);
  const place = { x: from, y: top, width, height: 8, rx: 2 };
  group.append(svg('rect', place, svg('title', {}, title)));
  const right = from + width + 4;
  if (right + kind.length * LETTER <= end) {
    group.append(svg('text', { class: 'kind', x: right, y: top + 8 }, kind));
  }
  return group;
}

/** Batches that pass over a gap, in the lane of the leader that proposed them. */
function skipTicks(story: Story, rows: readonly Row[], x: Scale): SVGElement[] {
  return story.skips.flatMap(({ atMs, slot, first, last, batches, sequences, refused }) => {
    const at = rows.findIndex(({ name }) => name === slot);
    if (at < 0) return [];
    const said = refused === 0 ? '' : `, ${refused} refused`;
    const range = `${number(sequences)} sequences, ${first} to ${last}`;
    const title = `${slot} skips ${range}, in ${batches === 1 ? '1 batch' : `${batches} batches`}${said}`;
    const place = { x: x(atMs) - 1, y: at * ROW + TOP - 4, width: 3, height: 5 };
    const kind = refused === 0 ? 'skip' : 'skip refused';
    return [svg('rect', { class: kind, ...place }, svg('title', {}, title))];
  });
}

function findings(story: Story, x: Scale, height: number): SVGElement[] {
  return story.marks.filter(isWorst).map(({ atMs, slot, text }: Mark) => {
    const title = `${time(atMs)} ${slot} ${text}`;
    const group = svg('g', { class: 'finding', 'data-finding': slot, tabindex: 0, role: 'img' });
    group.setAttribute('aria-label', title);
    const at = x(atMs);
    group.append(svg('line', { x1: at, x2: at, y1: 0, y2: height }, svg('title', {}, title)));
    group.append(svg('circle', { cx: at, cy: 5, r: 5 }, svg('title', {}, title)));
    return group;
  });
}
