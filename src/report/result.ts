/**
 * A run in about ten lines: the verdict, its reasons, the skips, the faults, what the replicas
 * hold, and where to look for more.
 */
import { serverLines } from '../base/server-summary.js';
import type { Moment, RunTimeline } from '../run/timeline.js';
import type { Difference, FaultSummary, RunSummary } from '../run/types.js';
import { verdictLines } from './run-verdict.js';
import { skipLines } from './skip-lines.js';
import { messagesText, stallText, type RunExtras, STATUS_WORDS } from './terminal.js';
import { duration, grouped, joinLines, listed, printable, section } from '../base/text.js';

/** How many lines each part shows. The rest is counted. */
const SHOWN = 3;

export interface ResultExtras
  extends Omit<RunExtras, 'isBrief'>, Pick<RunTimeline, 'skips' | 'mismatches'> {
  /** Where the details of this run are. */
  readonly look: string;
}

/** Lines end with a newline. Text of the user or of a stream is escaped. */
export function renderResult(summary: RunSummary, extras: ResultExtras): string {
  const [verdict = '', ...rest] = verdictLines(summary, extras);
  const replay = rest.pop()!;
  const { driver, seed, elapsedMs, replicas, stallMs } = summary;
  const { skips = [], mismatches = [] } = extras;
  const lines = [
    verdict,
    ...few(rest, 'reasons').map((line) => line.trimStart()),
    ...section('scenario', [
      `${printable(extras.name)}, on ${driver}, seed ${seed}, ${duration(elapsedMs)}`,
    ]),
    ...section('skipped', skipLines(summary, skips)),
    ...section('mismatch', few(mismatches.map(momentText), 'events')),
    ...section('servers', serverLines(summary.server).map(printable)),
    ...section('faults', few(worstFirst(summary.faults).map(faultText), 'faults')),
    ...section('messages', [
      `${messagesText(summary, extras.comparedInMs)}${ofReplicas(replicas.map(({ id }) => id))}`,
    ]),
    ...section('differ', few(extras.differences.map(differenceText), 'differences')),
    ...section('progress', [stallText(stallMs, extras)]),
    ...section('details', [extras.look]),
  ].map((line, at) => (at === 0 ? line : `  ${line}`));
  return joinLines([...lines, replay]);
}

function few(texts: readonly string[], things: string): string[] {
  const more = texts.length - SHOWN;
  // A line that counts a single item would be as long as the item's own.
  if (more <= 1) return [...texts];
  return [...texts.slice(0, SHOWN), `and ${grouped(more)} more ${things}`];
}

/** Faults that did not happen come first, since the reader has to know about them. */
function worstFirst(faults: readonly FaultSummary[]): FaultSummary[] {
  const happened = ({ status }: FaultSummary): boolean => status === 'installed';
  return [...faults.filter((fault) => !happened(fault)), ...faults.filter(happened)];
}

function faultText(fault: FaultSummary): string {
  const { kind, status, atMs, reason, newLeaderMs, caughtUpMs } = fault;
  const what = `${kind} ${printable(fault.target)}`;
  const at = atMs === null ? '' : ` at ${duration(atMs)}`;
  const why = reason === undefined ? '' : `: ${printable(reason)}`;
  if (status !== 'installed') return `${what}${at} ${STATUS_WORDS[status]}${why}`;
  if (newLeaderMs !== null) return `${what}${at}, new leader after ${duration(newLeaderMs)}`;
  return `${what}${at}${caughtUpMs === null ? '' : `, caught up after ${duration(caughtUpMs)}`}`;
}

function momentText({ atMs, who, text }: Moment): string {
  return `${who} at ${duration(atMs)}: ${printable(text)}`;
}

function ofReplicas(ids: readonly string[]): string {
  return ids.length === 0 ? '; no replica was compared' : ` on ${listed(ids)}`;
}

function differenceText({ replica, kind, seq, text }: Difference): string {
  return `${replica} ${kind} at ${grouped(seq)}: ${printable(text)}`;
}
