/**
 * Finds the stalls between two faults. The second one may end a stall, as a restart often does. A
 * stall is a row of failed attempts, so a stream that has nothing to do has none.
 */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import { counted, duration } from '../base/text.js';
import type { Span } from './disturbances.js';
import { SIZE_MIN, type Published } from './ledger.js';
import { Room } from './room.js';
import type { Sightings } from './sightings.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import type { Attempt } from './workloads/workload.js';

/** Fewer messages can all have been removed before their turn. */
const FAILURES_MIN = 10;
/** Well beyond the longest ack wait of a run. */
const DELIVERED_WITHIN_MS = 5_000;
const WHOLE = 'of its load';

export interface PauseRules {
  readonly calms: readonly Span[];
  /** When the load and the faults were over. */
  readonly overMs: number;
  /** The longest time without progress that is no stall. */
  readonly limitMs: number;
  /** By how much lockstep itself had been late until a time. */
  readonly lateMsAt: (atMs: number) => number;
  /** The earliest time at which a sequence can be gone. */
  readonly removedMs: (seq: number) => number;
}

/** What a stream has to go on with, and what it is called if it does not. */
interface Duty extends Obstacle {
  readonly attempts: readonly Due[];
}

interface Due extends Attempt {
  /** What has failed stays due until then, also without a further attempt. */
  readonly untilMs?: number;
}

export function pausesOf(stream: TestedStream, rules: PauseRules): Obstacle[] {
  const stalled = (duties: readonly Duty[]): Obstacle[] =>
    duties.flatMap(({ attempts, text, ...rest }) => {
      const ms = maxOf([
        ...rules.calms.map((calm) => longestRowMs(attempts, calm, rules)),
        stream.origin === null ? lastRowMs(attempts, rules) : 0,
      ]);
      const amount = Math.round(ms / 1_000);
      const found = { ...rest, amount, text: `for ${duration(ms)} without a fault ${text}` };
      return ms > rules.limitMs ? { ...found, isFinal: true } : [];
    });
  const inputs = stream.origin === null ? [stream] : stream.origins;
  const selected = inputs
    .flatMap(({ ledger }) => ledger.messages)
    .filter((message) => stream.subjectOf(message) !== null);
  const room = minOf([stream, ...inputs].map((each) => new Room(each).sizeMax));
  const fitting = selected.filter(({ size }) => size <= room);
  const stored = fitting.filter(({ seq }) => seq !== null);
  const own = new Room(stream);
  if (stream.origin === null) {
    // Its parts stall together with its load, so only the first is reported.
    const load = stalled(loadOf(stream, fitting, own.rightlyRefused)).slice(0, 1);
    const workloads = stalled(workloadsOf(stream, own.takesWorkloadsUntilMs));
    return [...load, ...workloads, ...stalled(consumersOf(stream, stored, rules))];
  }
  // A copy does not get past a message that it refuses, and its consumers wait with it.
  const { sizeMax, fullFromMs } = own;
  const tooLarge = selected.filter(
    ({ size, headerBytes = 0, seq, isRejected }) =>
      size + headerBytes > sizeMax && (seq !== null || isRejected !== true),
  );
  const blockedMs = minOf([fullFromMs, ...tooLarge.map(({ sentMs }) => sentMs)]);
  const due = stored.filter(({ sentMs }) => sentMs < blockedMs);
  const attempts = owed(due, advancesIn(stream.watch.sightings));
  const stuck = stalled([
    { symptom: 'stuck', parts: ['pauses'], text: 'it copied nothing', attempts },
  ]);
  return stuck.length > 0 ? stuck : stalled(consumersOf(stream, due, rules));
}

/** The whole load, and each of its subjects and sizes. A full stream answers with a refusal. */
function loadOf(
  { publisher }: TestedStream,
  fitting: readonly Published[],
  answered: ReadonlySet<Published>,
): Duty[] {
  const sizes = new Set(publisher.acceptedSizes);
  const parts = new Map<string, Attempt[]>();
  for (const message of fitting) {
    const { subject, size, sentMs, seq, headerBytes } = message;
    const hasFailed = seq === null && !answered.has(message);
    if (headerBytes !== undefined) continue;
    // After the load, small messages ask whether it takes any.
    const ofOthers = size === SIZE_MIN && hasFailed ? [WHOLE] : [];
    const own = [WHOLE, `on ${subject}`, `of ${counted(size, 'byte')}`];
    for (const part of sizes.has(size) ? own : ofOthers)
      getOrInsert(parts, part, () => []).push({ atMs: sentMs, hasFailed });
  }
  return [...parts]
    .filter(([, { length }]) => length >= FAILURES_MIN)
    .map(([part, attempts]) => {
      return {
        symptom: 'unavailable',
        parts: ['pauses'],
        text: `it took no message ${part}`,
        attempts,
      };
    });
}

function workloadsOf({ workloads, steps }: TestedStream, untilMs: number): Duty[] {
  return Array.from(workloads, ([name, client]) => {
    const parts = [`pauses of ${name}`];
    const attempts = (steps.get(client) ?? []).filter(({ atMs }) => atMs < untilMs);
    return { symptom: 'unavailable', parts, text: `${name} failed`, attempts };
  });
}

function consumersOf(
  { consumers }: TestedStream,
  due: readonly Published[],
  { removedMs }: PauseRules,
): Duty[] {
  return consumers.flatMap((consumer): Duty[] => {
    const { name, firstDeliveriesMs, acknowledgements, redeliveries } = consumer;
    const about = { consumer: name, parts: ['pauses'] };
    const own = due.filter((message) => consumer.selects(message));
    return [
      {
        ...about,
        symptom: 'undelivered',
        text: `its consumer ${name} delivered nothing new`,
        attempts: owed(own, firstDeliveriesMs, removedMs),
      },
      ...Object.entries(redeliveries).map(([cause, attempts]): Duty => ({
        ...about,
        symptom: 'undelivered',
        parts: [`pauses after ${cause}`],
        text: `its consumer ${name} delivered nothing again after ${cause}`,
        attempts: attempts
          .map((each) => ({ ...each, untilMs: removedMs(each.seq) }))
          .filter(
            ({ atMs, hasFailed, untilMs }) => !hasFailed || untilMs > atMs + DELIVERED_WITHIN_MS,
          ),
      })),
      {
        ...about,
        symptom: 'unavailable',
        text: `its consumer ${name} confirmed no acknowledgement`,
        attempts: acknowledgements,
      },
    ];
  });
}

/** Each message counts as a failure until there is progress. */
function owed(
  messages: readonly Published[],
  progressMs: readonly number[],
  removedMs: PauseRules['removedMs'] = () => 0,
): Due[] {
  return [
    ...messages.map(({ sentMs, seq }) => ({
      atMs: sentMs,
      hasFailed: true,
      untilMs: removedMs(seq!),
    })),
    ...progressMs.map((atMs) => ({ atMs, hasFailed: false })),
  ];
}

/** When any copy was first seen with a later message. */
function advancesIn(sightings: Sightings): number[] {
  const all = [...sightings.values()].flat().sort((one, other) => one.atMs - other.atMs);
  const timesMs: number[] = [];
  let furthest = 0;
  for (const { last, atMs } of all) {
    if (last > furthest) timesMs.push(atMs);
    furthest = Math.max(furthest, last);
  }
  return timesMs;
}

function longestRowMs(attempts: readonly Attempt[], calm: Span, rules: PauseRules): number {
  const rows: number[][] = [[]];
  const own = attempts.filter(({ atMs }) => atMs >= calm.fromMs && atMs < calm.untilMs);
  for (const { atMs, hasFailed } of own.sort((one, other) => one.atMs - other.atMs)) {
    if (hasFailed) rows.at(-1)!.push(atMs);
    else if (rows.at(-1)!.length > 0) rows.push([]);
  }
  const long = rows.filter(({ length }) => length >= FAILURES_MIN);
  return maxOf([0, ...long.map((row) => lengthMs(row[0]!, row.at(-1)!, rules))]);
}

/** The row that outlasts the load, whose end is no fault. If it never ends, the recovery reports that. */
function lastRowMs(attempts: readonly Due[], rules: PauseRules): number {
  const calm = rules.calms.at(-1);
  if (calm?.untilMs !== rules.overMs) return 0;
  const successes = attempts.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs));
  const fromMs = maxOf([calm.fromMs - 1, ...successes.filter((atMs) => atMs < rules.overMs)]);
  const untilMs = minOf(successes.filter((atMs) => atMs >= rules.overMs));
  const row = attempts.filter(
    ({ atMs, hasFailed }) => hasFailed && atMs > fromMs && atMs < untilMs,
  );
  const beganMs = minOf(row.map(({ atMs }) => atMs));
  if (untilMs === Infinity || row.length < FAILURES_MIN || beganMs >= rules.overMs) return 0;
  // A message that comes after the load does not show that the earlier ones were still waiting.
  const dueUntilMs = maxOf(
    row.map(({ atMs, untilMs: ownMs }) => {
      if (ownMs === undefined) return atMs;
      return atMs < rules.overMs || untilMs - atMs > DELIVERED_WITHIN_MS
        ? Math.max(atMs, ownMs)
        : 0;
    }),
  );
  return lengthMs(beganMs, Math.min(untilMs, dueUntilMs), rules);
}

function lengthMs(fromMs: number, untilMs: number, { lateMsAt }: PauseRules): number {
  return untilMs - fromMs - (lateMsAt(untilMs) - lateMsAt(fromMs));
}
