/**
 * The checks behind the matchers, one function each. An answer has two lists of lines: `against`
 * are failures, with property, replica and sequence. `unknown` are reasons why something could not
 * be checked, and thus neither passed nor failed.
 */
import type { Slot } from '../../base/member.js';
import { parsePositiveDuration } from '../../base/units.js';
import { beyondLimit } from '../../base/duration-text.js';
import { counted, grouped } from '../../base/text.js';
import type { PlayResult } from '../../run/run.js';
import { checkKeys } from '../../io/usage-errors.js';
import type { LeaderSpan } from '../../run/timeline.js';
import type { Reason } from '../../run/types.js';

/** The expected elections. Without any field: there is a leader at the end. */
export interface Elected {
  /** This replica was elected at least once. */
  readonly leader?: Slot;
  /** The exact number of elections, including the first one. */
  readonly times?: number;
  readonly atLeast?: number;
}

export interface Answer {
  readonly against: readonly string[];
  /** The checks that were not possible, and why. */
  readonly unknown: readonly string[];
}

/** Checks the overall verdict of the run. */
export function notHeld({ summary, reasons }: PlayResult): Answer {
  const lines = summary.verdict === 'held' ? [] : reasons.map(textOf);
  const isKnown = summary.verdict === 'violated' || summary.verdict === 'stalled';
  return isKnown ? { against: lines, unknown: [] } : { against: [], unknown: lines };
}

/**
 * Checks Raft's properties, as far as the driver observes them: sim observes all, every driver
 * observes elections.
 */
export function brokenInvariants(result: PlayResult): Answer {
  const { violations, timeline } = result;
  const found = violations.map(({ property, slot, seq, text }) => {
    const where = [slot === null ? '' : ` on ${slot}`, seq === null ? '' : ` at ${grouped(seq)}`];
    return `${property}${where.join('')}: ${text}`;
  });
  const against = [...found, ...doubleLeaders(timeline.leaders)];
  return { against, unknown: unfinished(result) };
}

function doubleLeaders(leaders: readonly LeaderSpan[]): string[] {
  const byTerm = new Map<number, Slot>();
  return leaders.flatMap(({ slot, term }) => {
    const other = byTerm.get(term) ?? slot;
    byTerm.set(term, other);
    return other === slot ? [] : [`election safety on ${slot}: ${other} led in term ${term}, too`];
  });
}

/** Finds messages that a replica should hold and does not. */
export function losses(result: PlayResult): Answer {
  const { messages, verdict } = result.summary;
  const lost = messages.lost === 0 ? [] : [`${counted(messages.lost, 'message')} lost`];
  // In a run that held, a replica that ended before the origin was allowed to, so it lost nothing.
  const behind = verdict === 'held' ? [] : behindLines(result);
  return {
    against: [...lost, ...differencesOf(result, ['lost'])],
    unknown: [...uncompared(result), ...behind],
  };
}

/**
 * Finds every difference between a replica and the origin: content, order, gaps, and how far it
 * came.
 */
export function mirrorFaults(result: PlayResult): Answer {
  const { messages } = result.summary;
  const counts = Object.entries(messages)
    .filter(([kind, count]) => kind !== 'ok' && kind !== 'unknown' && count > 0)
    .map(([kind, count]) => `${counted(count, 'message')} ${kind}`);
  const found = [...counts, ...differencesOf(result)];
  const unknown = uncompared(result);
  const behind = behindLines(result);
  // If the run ended early or the machine was too busy, the replicas might have caught up later.
  const isKnown = !result.cutShort && excusesOf(result).length === 0;
  return isKnown
    ? { against: [...found, ...behind], unknown }
    : { against: found, unknown: [...unknown, ...behind] };
}

/**
 * Finds recoveries that took longer than `within`: the longest stall, and each fault until all
 * members had caught up.
 */
export function lateRecoveries(result: PlayResult, within: string): Answer {
  const { stallMs, faults, origin, replicas } = result.summary;
  const mostMs = parsePositiveDuration('toRecoverWithin', within);
  const fallen = faults.filter(({ status }) => status === 'installed');
  const isComplete = replicas.every(({ last }) => last >= origin.last);
  const late = fallen.flatMap(({ kind, target, newLeaderMs, firstMessageMs, caughtUpMs }) => {
    // A fault near the end may leave nothing to catch up with.
    if (caughtUpMs === null && !isComplete) return [`${kind} on ${target}: never caught up`];
    const took = Math.max(firstMessageMs ?? 0, caughtUpMs ?? 0);
    const [what, ms] = took > mostMs ? ['caught up', took] : ['a new leader', newLeaderMs ?? 0];
    return ms > mostMs ? [`${kind} on ${target}: ${what} after ${beyondLimit(ms, mostMs)}`] : [];
  });
  const { leader, unledMs } = result;
  const isUnled = unledMs > mostMs && late.length === 0;
  const ended = [
    ...(isUnled ? [`nobody led for ${beyondLimit(unledMs, mostMs)}`] : []),
    ...(leader === null ? [UNLED] : []),
    ...(result.mirror === 'running' ? [] : [`the mirror is ${result.mirror}`]),
  ];
  const stall = stallMs > mostMs ? [`no progress for ${beyondLimit(stallMs, mostMs)}`] : [];
  // If the machine was too busy or the run was interrupted, that may explain the delay.
  const excuses = excusesOf(result);
  if (excuses.length > 0)
    return { against: [], unknown: [...excuses, ...stall, ...ended, ...late] };
  if (fallen.length === 0) return { against: [], unknown: [NOTHING_FELL] };
  return { against: [...stall, ...ended, ...late], unknown: uncompared(result) };
}

/** Finds elections that differ from the expected ones. */
export function electionFaults(result: PlayResult, expected: Elected = {}): Answer {
  checkKeys('toHaveElected', expected, ['leader', 'times', 'atLeast']);
  const { leader, times, atLeast = times ?? 1 } = expected;
  const { leaders } = result.timeline;
  const told = leaders.map(({ slot, term }) => `${slot} in term ${term}`).join(', ') || 'nobody';
  const lines = [`elected: ${told}; expected: ${expectationOf(expected)}`];
  // Every cluster elects a leader at its start, so one election alone proves nothing.
  const isPlain = (leader ?? expected.atLeast ?? times) === undefined;
  const isUnled = isPlain && result.leader === null;
  const isTooOften = times !== undefined && leaders.length > times;
  const isMet =
    leaders.length >= atLeast &&
    !isTooOften &&
    !isUnled &&
    (leader === undefined || leaders.some(({ slot }) => slot === leader));
  const open = unfinished(result);
  // An election that was seen counts, whatever happened later in the run.
  if (isMet) return { against: [], unknown: times === undefined ? [] : open };
  return open.length === 0 || isTooOften
    ? { against: lines, unknown: [] }
    : { against: [], unknown: [...open, ...lines] };
}

function expectationOf({ leader, times, atLeast }: Elected): string {
  const often =
    times !== undefined
      ? [counted(times, 'election')]
      : atLeast !== undefined
        ? [`at least ${counted(atLeast, 'election')}`]
        : [];
  return [...(leader === undefined ? [] : [leader]), ...often].join(', ') || 'a leader at the end';
}

const UNLED = 'nobody led at the end';
const NOTHING_FELL = 'no fault was installed: there was nothing to recover from';

function differencesOf({ differences }: PlayResult, kinds?: readonly string[]): string[] {
  return differences
    .filter(({ kind }) => kinds?.includes(kind) ?? true)
    .map(({ kind, replica, seq, text }) => `${kind} at ${grouped(seq)} on ${replica}: ${text}`);
}

function behindLines({ summary: { origin, replicas } }: PlayResult): string[] {
  return replicas
    .filter(({ last }) => last < origin.last)
    .map(({ id, last }) => `behind on ${id}: ends at ${grouped(last)} of ${grouped(origin.last)}`);
}

/** Why the outcome of the run is unknown; empty if the run reached its end. */
function unfinished(result: PlayResult): string[] {
  const { cutShort, comparedInMs } = result;
  const harness = reasonsOf(result, 'harness');
  const isOpen = cutShort || comparedInMs === null;
  return isOpen ? [...harness, ...reasonsOf(result, 'inconclusive')] : harness;
}

/** Reasons why nothing can be confirmed: the run did not finish, or no copy was compared. */
function uncompared(result: PlayResult): string[] {
  const { summary, comparedInMs } = result;
  const { unknown } = summary.messages;
  const isNothing = comparedInMs === null || summary.replicas.length === 0;
  return [
    ...unfinished(result),
    ...(isNothing ? ['no replica was compared'] : []),
    ...(unknown > 0 ? [`${counted(unknown, 'message')} not compared`] : []),
  ];
}

/** Problems of the machine or the harness, which may explain delays. */
function excusesOf(result: PlayResult): string[] {
  return [...reasonsOf(result, 'harness'), ...reasonsOf(result, 'inconclusive')];
}

function reasonsOf({ reasons }: PlayResult, verdict: Reason['verdict']): string[] {
  return reasons.filter((reason) => reason.verdict === verdict).map(textOf);
}

function textOf({ verdict, text }: Reason): string {
  return `${verdict}: ${text}`;
}
