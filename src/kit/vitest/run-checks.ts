/**
 * The checks behind the matchers of runs, one function each. A check decides on the numbers of a
 * result. Its lines are written afterwards, and only if it did not pass.
 */
import type { Slot } from '../../base/member.js';
import { parseCount, parsePositiveDuration } from '../../base/units.js';
import { beyondLimit } from '../../base/duration-text.js';
import { counted, grouped } from '../../base/text.js';
import type { PlayResult } from '../../run/run.js';
import { checkKeys } from '../../io/usage-errors.js';
import type { Reason, DifferenceKind, RunSummary } from '../../run/types.js';
import { decideOn, type Decision, type Evidence } from '../../base/decision.js';
import { examined } from '../../run/decide.js';
import { ACKNOWLEDGED_IS_KEPT, STORED_IS_KEPT, type Violation } from '../../run/record.js';

const WRONG = ['lost', 'duplicated', 'reordered', 'corrupt', 'phantom'] as const;
/** The origin's message is gone if a gap or other content has its place. */
const LOSSES = ['lost', 'duplicated', 'corrupt'] as const;

/** The expected elections. Without any field: there is a leader at the end. */
export interface Elected {
  /** This replica was elected at least once. */
  readonly leader?: Slot;
  /** The exact number of elections, including the first one. */
  readonly times?: number;
  readonly atLeast?: number;
}

export interface RunCheck {
  readonly decision: Decision;
  /** What was found, with property, replica and sequence, and what could not be checked. */
  readonly describe: () => readonly string[];
}

/** Checks the overall verdict of the run. */
export function checkHeld({ summary: { verdict }, reasons }: PlayResult): RunCheck {
  const violations = Number(verdict === 'violated' || verdict === 'stalled');
  return {
    decision: decideOn([{ ...examined('runs', Number(verdict === 'held'), 1), violations }]),
    describe: () => reasons.map(textOf),
  };
}

/** Checks Raft's properties, as far as the driver observes them. That takes an election. */
export function checkInvariants(result: PlayResult): RunCheck {
  const { violations } = result;
  const elections = result.timeline.leaders.length;
  return {
    decision: decideOn([
      { ...examined('elections', elections, 1), violations: violations.length },
      finishedRun(result),
    ]),
    describe: () => [
      ...violations.map(violationText),
      ...unfinished(result),
      ...(elections === 0 ? ['no leader was elected'] : []),
    ],
  };
}

/**
 * Checks that no message is missing or overwritten, and that no restart lost data, even if the
 * mirror fetched it again.
 */
export function checkNothingLost(result: PlayResult): RunCheck {
  const { messages, replicas, verdict } = result.summary;
  const forgotten = result.violations.filter(
    ({ property }) =>
      property.endsWith('durability') || [STORED_IS_KEPT, ACKNOWLEDGED_IS_KEPT].includes(property),
  );
  const lost = LOSSES.reduce((sum, kind) => sum + messages[kind], 0);
  const listed = result.differences.filter(({ kind }) => LOSSES.some((loss) => loss === kind));
  const violations = Math.max(lost, listed.length) + forgotten.length;
  // In a run that held, a replica that ended before the origin was allowed to, so it lost nothing.
  const mayLag = verdict === 'held' && replicas.some(({ last }) => last > 0);
  return {
    decision: decideOn([
      ...comparison(result, violations),
      ...(mayLag ? [] : [replicasAtEnd(result)]),
    ]),
    describe: () => [
      ...differenceLines(result, LOSSES),
      ...forgotten.map(violationText),
      ...uncompared(result),
      ...(mayLag ? [] : behindLines(result)),
    ],
  };
}

/** Checks that every replica equals the origin: content, order, gaps and last sequence. */
export function checkMirror(result: PlayResult): RunCheck {
  const { summary, differences, cutShort } = result;
  const wrong = WRONG.reduce((sum, kind) => sum + summary.messages[kind], 0);
  // If the run ended early or the machine was too busy, the replicas might have caught up later.
  const isFinal = !cutShort && !mayBeDelayed(result);
  return {
    decision: decideOn([
      ...comparison(result, Math.max(wrong, differences.length)),
      { ...replicasAtEnd(result), violations: isFinal ? behind(result).length : 0 },
    ]),
    describe: () => [
      ...differenceLines(result, [...WRONG, 'state']),
      ...uncompared(result),
      ...behindLines(result),
    ],
  };
}

/** Checks the longest pause, the recovery from each fault, and that the cluster works at the end. */
export function checkRecovery(result: PlayResult, within: string): RunCheck {
  const limitMs = parsePositiveDuration('toRecoverWithin', within);
  const { summary, leader, mirror, unledMs } = result;
  const injected = summary.faults.filter(({ status }) => status === 'installed');
  const isComplete = behind(result).length === 0;
  const late = injected.flatMap(({ kind, target, newLeaderMs, firstMessageMs, caughtUpMs }) => {
    // A fault near the end may leave nothing to catch up with.
    const took = Math.max(firstMessageMs ?? 0, caughtUpMs ?? (isComplete ? 0 : Infinity));
    const [what, ms] = took > limitMs ? ['caught up', took] : ['a new leader', newLeaderMs ?? 0];
    return ms > limitMs ? [{ fault: `${kind} on ${target}`, what, ms }] : [];
  });
  const isStalled = summary.stallMs > limitMs;
  const isUnled = unledMs > limitMs && late.length === 0;
  const ofCluster = [isStalled, isUnled, leader === null, mirror !== 'running'].filter(Boolean);
  const timed = mayBeDelayed(result) ? 0 : injected.length;
  const violations = timed === 0 ? 0 : ofCluster.length + late.length;
  return {
    decision: decideOn([
      { ...examined('recoveries', timed, 1), violations },
      ...comparison(result, 0),
    ]),
    describe: () => [
      ...reasonsOf(result, 'harness'),
      ...reasonsOf(result, 'inconclusive'),
      ...(injected.length === 0
        ? ['no fault was injected: there was nothing to recover from']
        : []),
      ...(isStalled ? [`no progress for ${beyondLimit(summary.stallMs, limitMs)}`] : []),
      ...(isUnled ? [`no leader for ${beyondLimit(unledMs, limitMs)}`] : []),
      ...(leader === null ? ['no leader had a majority at the end'] : []),
      ...(mirror === 'running' ? [] : [`the mirror is ${mirror}`]),
      ...late.map(({ fault, what, ms }) =>
        ms === Infinity
          ? `${fault}: never ${what}`
          : `${fault}: ${what} after ${beyondLimit(ms, limitMs)}`,
      ),
      ...(mayBeDelayed(result) ? [] : uncompared(result)),
    ],
  };
}

/** Checks who was elected, and how often. */
export function checkElections(result: PlayResult, expected: Elected = {}): RunCheck {
  checkKeys('toHaveElected', expected, ['leader', 'times', 'atLeast']);
  const { leader, times } = expected;
  const atLeast = Math.max(times ?? 0, expected.atLeast ?? times ?? 1);
  const { leaders } = result.timeline;
  // Every cluster elects a leader at its start, so one election alone proves nothing.
  const isPlain = (leader ?? expected.atLeast ?? times) === undefined;
  const isTooOften = times !== undefined && leaders.length > times;
  const isMet =
    leaders.length >= atLeast &&
    !(isPlain && result.leader === null) &&
    (leader === undefined || leaders.some(({ slot }) => slot === leader));
  const violations = Number(isTooOften || (!isMet && isFinished(result)));
  // An election that was seen counts, whatever happened later in the run.
  const needsEnd = !isMet || times !== undefined;
  return {
    decision: decideOn([
      { ...examined('elections', leaders.length, atLeast), violations },
      ...(needsEnd ? [finishedRun(result)] : []),
    ]),
    describe: () => {
      const seen =
        leaders.map(({ slot, term }) => `${slot} in term ${term}`).join(', ') || 'nobody';
      return [...unfinished(result), `elected: ${seen}; expected: ${expectationOf(expected)}`];
    },
  };
}

/** Checks the size of the accepted batches of skips. That takes at least one. */
export function checkSkipBatches(result: PlayResult, limit: { readonly atMost: number }): RunCheck {
  checkKeys('toSkipInBatches', limit, ['atMost']);
  const atMost = parseCount('toSkipInBatches: atMost', limit.atMost, { min: 1 });
  const { driver, skip } = result.summary;
  const [batches, largest] = [skip.batches ?? 0, skip.largestBatch ?? 0];
  const none =
    skip.batches === null ? `batches are not seen on ${driver}` : 'no batch of skips was accepted';
  return {
    decision: decideOn([
      { ...examined('batches', batches, 1), violations: Number(largest > atMost) },
      finishedRun(result),
    ]),
    describe: () => [
      ...unfinished(result),
      batches === 0
        ? none
        : `the largest batch has ${counted(largest, 'command')} (limit ${grouped(atMost)})`,
    ],
  };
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

// Evidence.

function isFinished({ cutShort, comparedInMs, reasons }: PlayResult): boolean {
  return (
    !cutShort && comparedInMs !== null && reasons.every(({ verdict }) => verdict !== 'harness')
  );
}

function finishedRun(result: PlayResult): Evidence {
  return examined('finished runs', Number(isFinished(result)), 1);
}

/** The run finished, and every message of at least one replica was compared. */
function comparison(result: PlayResult, violations: number): Evidence[] {
  const { replicas, messages } = result.summary;
  return [
    finishedRun(result),
    examined('replicas', replicas.length, 1),
    { ...examined('messages', messages.ok, messages.ok + messages.unknown), violations },
  ];
}

function replicasAtEnd(result: PlayResult): Evidence {
  const { length } = result.summary.replicas;
  return examined('complete replicas', length - behind(result).length, length);
}

function behind({ summary: { origin, replicas } }: PlayResult): RunSummary['replicas'] {
  return replicas.filter(({ last }) => last < origin.last);
}

/** Whether the machine, a limit or lockstep itself may be the cause of a delay. */
function mayBeDelayed({ reasons }: PlayResult): boolean {
  return reasons.some(({ verdict }) => verdict === 'harness' || verdict === 'inconclusive');
}

// Descriptions.

function violationText({ property, slot, seq, text }: Violation): string {
  const where = [slot === null ? '' : ` on ${slot}`, seq === null ? '' : ` at ${grouped(seq)}`];
  return `${property}${where.join('')}: ${text}`;
}

function differenceLines(
  { summary: { messages }, differences }: PlayResult,
  kinds: readonly DifferenceKind[],
): string[] {
  return [
    ...WRONG.filter((kind) => kinds.includes(kind) && messages[kind] > 0).map(
      (kind) => `${counted(messages[kind], 'message')} ${kind}`,
    ),
    ...differences
      .filter(({ kind }) => kinds.includes(kind))
      .map(({ kind, replica, seq, text }) => `${kind} at ${grouped(seq)} on ${replica}: ${text}`),
  ];
}

function behindLines(result: PlayResult): string[] {
  const end = grouped(result.summary.origin.last);
  return behind(result).map(
    ({ id, last }) => `behind on ${id}: ends at ${grouped(last)} of ${end}`,
  );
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

function reasonsOf({ reasons }: PlayResult, verdict: Reason['verdict']): string[] {
  return reasons.filter((reason) => reason.verdict === verdict).map(textOf);
}

function textOf({ verdict, text }: Reason): string {
  return `${verdict}: ${text}`;
}
