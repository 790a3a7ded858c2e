/**
 * A run in detail: who led when, what was refused, rolled back and retried, the longest stall, the
 * final state of each replica next to the origin's, and the verdict. Plain text, with colour only
 * if the caller, who knows the terminal, asks for it.
 */
import { beyondLimit } from '../base/duration-text.js';
import { serverLines } from '../base/server-summary.js';
import type { Difference, FaultSummary, Reason, RunSummary, FaultStatus } from '../run/types.js';
import type { RunTimeline } from '../run/timeline.js';
import { verdictLines } from './run-verdict.js';
import { skipText } from './skip-lines.js';
import { counted, duration, grouped, joinLines, listed, printable, table } from '../base/text.js';

const MOMENTS_SHOWN = 12;

/** The status of a fault in JSON, and its words for people. */
export const STATUS_WORDS: Readonly<Record<FaultStatus, string>> = {
  installed: 'injected',
  skipped: 'skipped',
  indeterminate: 'outcome unknown',
  uncovered: 'not triggered',
};

export interface RunExtras {
  /** The scenario's name. */
  readonly name: string;
  readonly reasons: readonly Reason[];
  readonly differences: readonly Difference[];
  /** Start of the longest stall, in milliseconds since the first delivery; null: there was none. */
  readonly stallFromMs: number | null;
  /** Infinity: pauses had no limit. */
  readonly stallAtMostMs: number;
  /** How long the comparison took; it does not count in the rate. Null: nothing was compared. */
  readonly comparedInMs: number | null;
  readonly color: boolean;
  /** Prints only the result, without what led to it. */
  readonly isBrief?: boolean;
}

/** Formats a run for a terminal. Lines end with a newline, and users' text is escaped. */
export function renderRun(summary: RunSummary, timeline: RunTimeline, extras: RunExtras): string {
  if (extras.isBrief === true) {
    const lines = verdictLines(summary, extras);
    return joinLines(summary.verdict === 'held' ? lines.slice(0, 1) : lines);
  }
  return joinLines([
    ...heading(summary, extras),
    ...section('leaders', leaderLines(timeline)),
    ...section('events', momentLines(timeline)),
    ...section('faults', faultLines(summary.faults)),
    ...section('state', stateLines(summary)),
    '',
    ...countLines(summary, extras),
    ...section('differences', differenceLines(extras.differences)),
    '',
    ...verdictLines(summary, extras),
  ]);
}

function heading(summary: RunSummary, extras: RunExtras): string[] {
  const { driver, seed, replicas, skip, elapsedMs } = summary;
  const size = counted(replicas.length, 'replica');
  return [
    `scenario: ${printable(extras.name)}`,
    `on ${driver}, seed ${seed}, ${size} compared, skip ${skip.encoding}, ${duration(elapsedMs)}`,
    ...serverLines(summary.server).map(printable),
  ];
}

/** A section without lines has no title, either. */
function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];
}

function leaderLines({ leaders }: Pick<RunTimeline, 'leaders'>): string[] {
  const rows = leaders.map(({ slot, term, fromMs, toMs }) => [
    slot,
    `term ${term}`,
    `from ${duration(fromMs)}`,
    toMs === null ? 'to the end' : `to ${duration(toMs)}`,
  ]);
  return table(rows);
}

function momentLines({ moments, omitted }: Pick<RunTimeline, 'moments' | 'omitted'>): string[] {
  const shown = moments.slice(0, MOMENTS_SHOWN);
  const rows = shown.map(({ atMs, who, text }) => [duration(atMs), who, printable(text)]);
  const more = moments.length - shown.length + omitted;
  return [
    ...table(rows, new Set([0])),
    ...(more > 0 ? [`and ${grouped(more)} more; --out-dir keeps all`] : []),
  ];
}

function faultLines(faults: readonly FaultSummary[]): string[] {
  if (faults.length === 0) return [];
  const rows = faults.map((fault) => [
    fault.kind,
    printable(fault.target),
    STATUS_WORDS[fault.status],
    timeCell(fault.atMs),
    timeCell(fault.newLeaderMs),
    timeCell(fault.firstMessageMs),
    timeCell(fault.caughtUpMs),
    printable(fault.reason ?? ''),
  ]);
  const head = ['', '', '', 'at', 'new leader', 'first message', 'caught up', ''];
  return table([head, ...rows], new Set([3, 4, 5, 6]));
}

function timeCell(ms: number | null): string {
  return ms === null ? '-' : duration(ms);
}

function stateLines({ origin, replicas }: RunSummary): string[] {
  const rows = [{ id: 'origin', digest: '', ...origin }, ...replicas].map((side) => [
    side.id,
    grouped(side.first),
    grouped(side.last),
    grouped(side.messages),
    grouped(side.deleted),
    side.digest,
  ]);
  const head = ['', 'first', 'last', 'messages', 'deleted', 'digest'];
  return table([head, ...rows], new Set([1, 2, 3, 4]));
}

function countLines(summary: RunSummary, extras: RunExtras): string[] {
  const { leadership, rate, origin } = summary;
  const rows = [
    ['messages', messagesText(summary, extras.comparedInMs)],
    ['skipped', skipText(summary)],
    ['elections', `${leadership.elections}, last term ${leadership.lastTerm}`],
    ['mirror', mirrorText(summary)],
    ['progress', stallText(summary.stallMs, extras)],
    ['rate', rateText(rate)],
  ];
  const { tailGap } = origin;
  if (tailGap !== null) {
    rows.push(['tail gap', `${tailGap.first} to ${tailGap.last} cannot be reached`]);
  }
  return table(rows);
}

/** `100,001 ok, 3 lost, compared in 12 ms`. */
export function messagesText(
  { messages, driver }: RunSummary,
  comparedInMs: RunExtras['comparedInMs'],
): string {
  const wrong = Object.entries(messages)
    .filter(([kind, count]) => kind !== 'ok' && count > 0)
    .map(([kind, count]) => `${grouped(count)} ${kind}`);
  // The comparison takes no virtual time.
  const took = comparedInMs === null || driver === 'sim' ? '' : ` in ${duration(comparedInMs)}`;
  const compared = comparedInMs === null ? 'not compared' : `compared${took}`;
  return [`${grouped(messages.ok)} ok`, ...wrong, compared].join(', ');
}

/** `longest pause 320 ms (limit 2 s), starting at 936 ms`. */
export function stallText(
  ms: number,
  { stallAtMostMs, stallFromMs }: Pick<RunExtras, 'stallAtMostMs' | 'stallFromMs'>,
): string {
  const isBeyond = ms > stallAtMostMs;
  const limit = Number.isFinite(stallAtMostMs) ? ` (limit ${duration(stallAtMostMs)})` : '';
  const pause = isBeyond ? beyondLimit(ms, stallAtMostMs) : `${duration(ms)}${limit}`;
  return `longest pause ${pause}${sinceText(stallFromMs)}`;
}

/** Times count from the first delivery, and the first message may be due since before it. */
function sinceText(fromMs: number | null): string {
  if (fromMs === null) return '';
  return fromMs < 0 ? ', at the start' : `, starting at ${duration(fromMs)}`;
}

function mirrorText({ mirror, driver }: RunSummary): string {
  const { openings: consumers, ...others } = mirror;
  const counts = Object.entries<number | null>({ consumers, ...others });
  const seen = counts.flatMap(([what, count]) => (count === null ? [] : [`${what} ${count}`]));
  const unseen = counts.flatMap(([what, count]) => (count === null ? [what] : []));
  const rest = unseen.length === 0 ? [] : [`${listed(unseen)} not seen on ${driver}`];
  return [...seen, ...rest].join(', ');
}

function rateText({ messagesPerSecond, sequencesPerSecond }: RunSummary['rate']): string {
  const messages = grouped(Math.round(messagesPerSecond));
  return `${messages} messages/s, ${grouped(Math.round(sequencesPerSecond))} sequences/s`;
}

function differenceLines(differences: readonly Difference[]): string[] {
  const rows = differences.map(({ replica, kind, seq, text }) => [
    replica,
    kind,
    `at ${grouped(seq)}`,
    printable(text),
  ]);
  return table(rows);
}
