/**
 * The lanes: one for each replica, server and service with its roles, faults and story, others for
 * links, the origin, streams, skips and the calls of clients.
 */
import { isFinding } from '../src/report/html/marks.js';
import type { FaultBand, Lane, Mark, ReportData, Span } from '../src/report/html/types.js';
import { axis, LEFT, RIGHT } from './axis.js';
import { drawCalls, heightOfCalls, stackCalls } from './calls.js';
import { el, svg } from './dom.js';
import { drawSkips } from './skip-lane.js';
import { drawStory, heightOfStory } from './story.js';
import type { Scale, View } from './view.js';
import { LETTER, roleName, time, wrapped } from './words.js';

const ROW = 42;
const BAR = 16;
const TOP = 22;
const NAME = { letters: 10, lines: 3, lineHeight: 12 };
const SKIPS = 'skips';
const SKIPS_ROW = 26;
const CALLS = 'calls';

interface Row {
  readonly name: string;
  readonly lane: Lane | null;
  readonly faults: readonly FaultBand[];
}

export function lanes(view: View): HTMLElement {
  const { report } = view;
  const rows = rowsOf(report);
  const callRows = stackCalls(report.operations);
  const box = el('div', { class: 'lanes' });
  const draw = (): void => {
    const width = Math.max(320, box.clientWidth);
    const x = scaleOf(view, width);
    const tops = [TOP];
    for (const { name } of rows) tops.push(tops.at(-1)! + ROW + heightOfStory(view, name));
    const skipsTop = tops.at(-1)!;
    const callsTop = skipsTop + (report.skips.length > 0 ? SKIPS_ROW : 0);
    const height = callsTop + heightOfCalls(callRows);
    const label = 'Roles, faults and findings over time';
    const size = { width, height: height + axis.height };
    const picture = svg('svg', { ...size, role: 'group', 'aria-label': label });
    picture.append(...axis(view, x, height), ...drawStall(view, x, height));
    const at = x(view.atMs);
    picture.append(svg('line', { class: 'cursor', x1: at, x2: at, y1: 0, y2: height }));
    picture.append(...drawFindings(view, x, height));
    rows.forEach((row, at) => picture.append(drawRow(view, row, tops[at]!, x, width)));
    if (callRows.length > 0) {
      const calls = namedGroup(CALLS, callsTop);
      calls.append(...drawCalls(view, callRows, x, callsTop));
      picture.append(calls);
    }
    if (report.skips.length > 0) {
      const skips = namedGroup(SKIPS, skipsTop);
      skips.append(...drawSkips(view, x, skipsTop, width));
      picture.append(skips);
    }
    box.replaceChildren(picture);
  };
  box.addEventListener('click', ({ clientX }) => {
    const { left, width } = box.getBoundingClientRect();
    const part = (clientX - left - LEFT) / (width - LEFT - RIGHT);
    if (part >= 0) view.moveCursor(view.fromMs + part * (view.toMs - view.fromMs));
  });
  new ResizeObserver(draw).observe(box);
  view.onChange(draw);
  return box;
}

/** Faults of a lane's owner stand in its lane, those of links and others in one of their own. */
function rowsOf(report: ReportData): Row[] {
  const { lanes: all, faults } = report;
  const injected = faults.filter(({ state }) => state === 'installed');
  const rows: Row[] = all.map((lane) => {
    return { name: lane.slot, lane, faults: injected.filter(({ slot }) => slot === lane.slot) };
  });
  const others = new Map<string, FaultBand[]>();
  for (const fault of injected) {
    if (all.some(({ slot }) => slot === fault.slot)) continue;
    const name = fault.links === '' ? fault.slot || 'origin' : 'links';
    others.set(name, [...(others.get(name) ?? []), fault]);
  }
  for (const [name, of] of others) rows.push({ name, lane: null, faults: of });
  return rows;
}

function scaleOf({ fromMs, toMs }: View, width: number): Scale {
  const perMs = (width - LEFT - RIGHT) / Math.max(1e-3, toMs - fromMs);
  return (ms) => Math.min(width - RIGHT, Math.max(LEFT, LEFT + (ms - fromMs) * perMs));
}

function drawStall(view: View, x: Scale, height: number): SVGElement[] {
  const { stall } = view.report;
  if (stall === null || !view.shows(stall.fromMs, stall.toMs)) return [];
  const from = x(stall.fromMs);
  const text = `stall of ${time(stall.ms)}`;
  const middle = Math.min((from + x(stall.toMs)) / 2, x(view.toMs) - (text.length * LETTER) / 2);
  return [
    svg('rect', { class: 'stall', x: from, y: 0, width: x(stall.toMs) - from, height }),
    svg('text', { class: 'on-stall', x: middle, y: 14 }, text),
  ];
}

function namedGroup(name: string, top: number): SVGElement {
  const lines = wrapped(name, NAME.letters, NAME.lines).map((line, at) =>
    svg('tspan', { x: 0, y: top + BAR - 4 + at * NAME.lineHeight }, line),
  );
  const label = svg('text', { class: 'name' }, ...lines, svg('title', {}, name));
  return svg('g', { 'data-lane': name }, label);
}

/** The texts for the bar of a span, the longest first. */
function labelsOf(span: Span): string[] {
  if (span.isFrozen) return [roleName(span), 'frozen'];
  if (span.role === 'leader') return [`leader, term ${span.term}`, 'leader'];
  return ['learner', 'ended'].includes(span.role) ? [roleName(span)] : [];
}

function drawRow(view: View, row: Row, top: number, x: Scale, width: number): SVGElement {
  const group = namedGroup(row.name, top);
  const line = top + ROW + heightOfStory(view, row.name) - 6;
  group.append(svg('line', { class: 'rule', x1: 0, x2: width, y1: line, y2: line }));
  for (const span of row.lane?.spans ?? []) {
    const { fromMs, toMs, term, count } = span;
    const role = span.isFrozen ? 'frozen' : span.role;
    const [from, to] = [x(fromMs), x(toMs)];
    if (to <= from || role === 'absent') continue;
    const what = count > 1 ? `${count} changes of role` : roleName(span);
    const inTerm = row.lane?.what === 'replica' ? `, term ${term}` : '';
    const title = `${row.name}: ${what}${inTerm}, ${time(fromMs)} to ${time(toMs)}`;
    const place = { x: from, y: top, width: to - from, height: BAR };
    group.append(svg('rect', { class: `role ${role}`, ...place }, svg('title', {}, title)));
    const label = labelsOf(span).find((text) => text.length * LETTER + 6 < to - from);
    if (label !== undefined) {
      group.append(svg('text', { class: `on-${role}`, x: from + 6, y: top + BAR - 4 }, label));
    }
  }
  const faults = row.faults
    .filter(({ fromMs, toMs }) => view.shows(fromMs, toMs ?? fromMs))
    .sort((one, other) => one.fromMs - other.fromMs);
  faults.forEach((fault, at) => {
    const next = faults[at + 1];
    const end = next === undefined ? width : x(next.fromMs);
    group.append(drawFault(fault, top + BAR + 2, x, end));
  });
  group.append(...drawStory(view, row.name, x, top + ROW - 6, width));
  return group;
}

/** @param end  where the next fault begins: a name that does not fit is left out */
function drawFault(fault: FaultBand, top: number, x: Scale, end: number): SVGElement {
  const { id, kind, fromMs, toMs, links, newLeaderMs, caughtUpMs } = fault;
  const until = toMs === null ? '' : ` to ${time(toMs)}`;
  const target = links === '' ? '' : ` (${links})`;
  const leader = newLeaderMs === null ? '' : `, new leader after ${time(newLeaderMs)}`;
  const caughtUp = caughtUpMs === null ? '' : `, all caught up after ${time(caughtUpMs)}`;
  const title = `${kind}${target} at ${time(fromMs)}${until}${leader}${caughtUp}`;
  const from = x(fromMs);
  const width = Math.max(5, x(toMs ?? fromMs) - from);
  const group = svg('g', { class: 'fault', 'data-fault': id, tabindex: 0, role: 'img' });
  group.setAttribute('aria-label', title);
  const place = { x: from, y: top, width, height: 13, rx: 2 };
  group.append(svg('rect', place, svg('title', {}, title)));
  const right = from + width + 4;
  const needed = kind.length * LETTER;
  if (from + 6 + needed < Math.min(from + width, end)) {
    group.append(svg('text', { class: 'on-fault', x: from + 6, y: top + 11 }, kind));
  } else if (right + needed <= end) {
    group.append(svg('text', { class: 'kind', x: right, y: top + 11 }, kind));
  }
  return group;
}

function drawFindings(view: View, x: Scale, height: number): SVGElement[] {
  const findings = view.report.marks.filter((mark) => isFinding(mark) && view.shows(mark.atMs));
  return findings.map(({ atMs, slot, text }: Mark) => {
    const title = `${time(atMs)} ${slot} ${text}`;
    const group = svg('g', { class: 'finding', 'data-finding': slot, tabindex: 0, role: 'img' });
    group.setAttribute('aria-label', title);
    const at = x(atMs);
    group.append(svg('line', { x1: at, x2: at, y1: 0, y2: height }, svg('title', {}, title)));
    group.append(svg('circle', { cx: at, cy: 5, r: 5 }, svg('title', {}, title)));
    return group;
  });
}
