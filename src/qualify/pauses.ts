/**
 * Finds the stalls between two faults. The second one may end a stall, as a restart often does. A
 * stall is a row of failed attempts, so a stream that has nothing to do has none.
 */
import { getOrInsert, maxOf, minOf, pushAll } from '../base/collections.js';
import { counted, duration } from '../base/text.js';
import { FULL_REFUSAL } from './config.js';
import type { Span } from './disturbances.js';
import { SIZE_MIN, type Published } from './ledger.js';
import { Room } from './room.js';
import { countBelow, windowOf, type Sighting } from './sightings.js';
import type { TestedStream } from './stream.js';
import { partsOf, type Obstacle } from './symptoms.js';
import { NOTHING_TO_REMOVE } from './workloads/deletes.js';
import type { Attempt } from './workloads/workload.js';

/** Fewer messages can all have been removed before their turn. */
const FAILURES_MIN = 10;
/** Well beyond the longest ack wait of a run. */
const DELIVERED_WITHIN_MS = 5_000;
const WHOLE = 'of its load';
/** The part that counts the pauses beside the longest one. */
const FURTHER = 'further pauses';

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
export interface Duty extends Omit<Obstacle, 'amount'> {
  readonly attempts: readonly Due[];
  /** Whether further attempts are sure to follow, unlike those on a single subject. */
  readonly isSteady?: boolean;
}

/** @param outlastsLoad  false: what is due at the end of the load may have to wait until limits are lifted */
type Judge = (duties: readonly Duty[], outlastsLoad?: boolean) => Obstacle[];

interface Due extends Attempt {
  /** Of a message that waits: whether it is known to stay due, also without a further attempt. */
  readonly staysDue?: boolean;
}

export function pausesOf(stream: TestedStream, rules: PauseRules): Obstacle[] {
  return judgeDuties(stream, rules, (duties, outlastsLoad = stream.origin === null) =>
    duties.flatMap(({ attempts, text, parts, isSteady: _, ...rest }) => {
      const inCalms = rules.calms.map((calm) => rowsMs(attempts, calm, rules));
      const atEndMs = outlastsLoad
        ? Math.max(lastRowMs(attempts, rules), laterRowMs(attempts, rules))
        : 0;
      const ms = maxOf([atEndMs, ...inCalms.flat()]);
      if (ms <= rules.limitMs) return [];
      const countOf = (all: readonly number[]): number =>
        all.filter((each) => each > rules.limitMs).length;
      // The row at the end may have begun in the last calm.
      const further =
        Math.max(countOf(inCalms.flat()), countOf([...inCalms.slice(0, -1).flat(), atEndMs])) - 1;
      const extent =
        further > 0 ? { parts: [...parts, FURTHER], amounts: { [FURTHER]: further } } : { parts };
      const found = { ...rest, ...extent, amount: Math.ceil(ms / 1_000), isFinal: true };
      return { ...found, text: `for ${duration(ms)} without a fault ${text}` };
    }),
  );
}

/** All that the stream has had to do so far. */
export function dutiesOf(stream: TestedStream): Duty[] {
  const all: Duty[] = [];
  judgeDuties(stream, { limitMs: 0, removedMs: () => Infinity }, (duties) => {
    pushAll(all, duties);
    return [];
  });
  return all;
}

function judgeDuties(
  stream: TestedStream,
  rules: Pick<PauseRules, 'limitMs' | 'removedMs'>,
  stalled: Judge,
): Obstacle[] {
  const inputs = stream.origin === null ? [stream] : stream.origins;
  const isSelected = (message: Published): boolean => stream.subjectOf(message) !== null;
  const selected = inputs.flatMap(({ ledger }) => ledger.messages).filter(isSelected);
  const fitting = inputs.flatMap((each) => new Room(each).fitting).filter(isSelected);
  const stored = fitting.filter(({ seq }) => seq !== null);
  const own = new Room(stream);
  const updates = stalled(updatesOf(stream), true);
  if (stream.origin === null) {
    // Its parts stall together with its load, so they share one reason.
    const all = stalled(loadOf(stream, fitting, own.rightlyRefused));
    const load = all.slice(0, 1).map((first) => ({ ...first, ...partsOf(all) }));
    const workloads = stalled(workloadsOf(stream, own));
    return [...load, ...workloads, ...stalled(consumersOf(stream, stored, rules)), ...updates];
  }
  // A copy does not get past a message that it refuses, and its consumers wait with it.
  const blockedMs = Math.min(own.fullFromMs, own.tooLargeFromMs(selected));
  const due = stored.filter(({ sentMs }) => sentMs < blockedMs);
  const isKept = !inputs.some(({ mayLackMessages }) => mayLackMessages);
  const advances = advancesIn(stream);
  const attempts = owed(due, [...advances.map(({ atMs }) => atMs), blockedMs], () => isKept);
  const staysDue = isKept && blockedMs === Infinity;
  const stuck = stalled(
    [
      {
        symptom: 'stuck',
        parts: ['pauses'],
        text: 'it copied nothing',
        attempts,
        isSteady: due.length > 0,
      },
    ],
    staysDue,
  );
  const lasts = advances.map(({ last }) => last);
  // Its consumers owe nothing while they wait for it. A report comes after the delivery, so it is dated back.
  const heldMs = (seq = Infinity): number =>
    stuck.length === 0
      ? 0
      : (advances[countBelow(lasts, seq)]?.atMs ?? Infinity) - rules.limitMs / 2;
  const consumers = stalled(consumersOf(stream, due, rules, [blockedMs], heldMs), staysDue);
  return [...stuck, ...consumers, ...updates];
}

/** The whole load, and each of its subjects and sizes. A full stream answers with a refusal. */
function loadOf(
  { publisher }: TestedStream,
  fitting: readonly Published[],
  answered: ReadonlySet<Published>,
): Duty[] {
  const sizes = new Set(publisher.acceptedSizes);
  const parts = new Map<string, Attempt[]>();
  const known = new Set<string>();
  for (const message of fitting) {
    const { subject, size, sentMs, seq, headerBytes } = message;
    const hasFailed = seq === null && !answered.has(message);
    if (headerBytes !== undefined) continue;
    // After the load, small messages ask whether it takes any.
    const ofOthers = size === SIZE_MIN && hasFailed ? [WHOLE] : [];
    const own = [WHOLE, `on ${subject}`, `of ${counted(size, 'byte')}`];
    if (!known.has(subject)) own.push('on a new subject');
    known.add(subject);
    for (const part of sizes.has(size) ? own : ofOthers)
      getOrInsert(parts, part, () => []).push({ atMs: sentMs, hasFailed });
  }
  const isSteady = (part: string): boolean => part.startsWith('of ');
  return [...parts]
    .filter(([part, { length }]) => isSteady(part) || length >= FAILURES_MIN)
    .map(([part, attempts]) => {
      return {
        symptom: 'unavailable',
        parts: ['pauses', `pauses ${part}`],
        text: `it took no message ${part}`,
        attempts,
        isSteady: isSteady(part),
      };
    });
}

/** `lifecycle` publishes nothing, so no limit refuses it. */
function workloadsOf({ steps }: TestedStream, room: Room): Duty[] {
  const { fitsWorkloads, fullFromMs } = room;
  const isAnswered = ({ atMs, failure = '' }: Attempt): boolean =>
    atMs >= fullFromMs && (FULL_REFUSAL.test(failure) || failure === NOTHING_TO_REMOVE);
  return [...steps].map(([name, own]) => {
    const attempts = own.map((each) => {
      const isTooLarge = name !== 'lifecycle' && !fitsWorkloads(each.atMs);
      return isTooLarge || isAnswered(each) ? { ...each, hasFailed: false } : each;
    });
    const parts = [`pauses of ${name}`];
    return { symptom: 'unavailable', parts, text: `${name} failed`, attempts, isSteady: true };
  });
}

/** A restart can give a replica the update that it has ignored. */
function updatesOf({ revisions, updates }: TestedStream): Duty[] {
  const lags = [...revisions.lags].map(([server, attempts]): Duty => {
    const text = `its copy on ${server} lacked a confirmed update`;
    return { symptom: 'outdated', parts: ['pauses'], text, attempts };
  });
  // The servers may be right to refuse an update that they never take.
  const attempts = [...updates.values()].filter((own) => own.at(-1)?.hasFailed === false).flat();
  const parts = ['pauses of updates'];
  return [...lags, { symptom: 'unavailable', parts, text: 'it took no update', attempts }];
}

/**
 * @param endsMs  from then on no message is due that was sent before
 * @param heldMs  before then a sequence is not due. Undefined: the consumer has not delivered the message.
 */
function consumersOf(
  { consumers }: TestedStream,
  due: readonly Published[],
  { removedMs }: Pick<PauseRules, 'removedMs'>,
  endsMs: readonly number[] = [],
  heldMs: (seq: number | undefined) => number = () => 0,
): Duty[] {
  return consumers.flatMap((consumer): Duty[] => {
    const { name, firstDeliveriesMs, deliveredSeqs, acknowledgements, redeliveries } = consumer;
    const about = { consumer: name, parts: ['pauses'] };
    const own = due.filter((message) => consumer.selects(message));
    return [
      {
        ...about,
        symptom: 'undelivered',
        text: `its consumer ${name} delivered nothing new`,
        isSteady: own.length > 0,
        attempts: owed(
          own,
          [...firstDeliveriesMs, ...endsMs],
          (message) => deliveredSeqs.has(message),
          (message) => Math.max(message.sentMs, heldMs(deliveredSeqs.get(message))),
        ),
      },
      ...Object.entries(redeliveries).map(([cause, attempts]): Duty => ({
        ...about,
        symptom: 'undelivered',
        parts: [`pauses after ${cause}`],
        text: `its consumer ${name} delivered nothing again after ${cause}`,
        attempts: owedAgain(attempts, removedMs),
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
  staysDue: (message: Published) => boolean,
  dueMs = ({ sentMs }: Published): number => sentMs,
): Due[] {
  return [
    ...messages.map((each) => ({ atMs: dueMs(each), hasFailed: true, staysDue: staysDue(each) })),
    ...progressMs.map((atMs) => ({ atMs, hasFailed: false })),
  ];
}

/** A message that came again in the end was due all the time. Any other may have been removed or used up. */
function owedAgain(
  attempts: readonly (Attempt & { readonly seq: number })[],
  removedMs: PauseRules['removedMs'],
): Due[] {
  const cameMs = new Map(
    attempts.flatMap((each) => (each.hasFailed ? [] : [[each.seq, each.atMs]])),
  );
  return attempts.flatMap(({ seq, atMs, hasFailed }) => {
    const staysDue = (cameMs.get(seq) ?? 0) > atMs;
    const counts = !hasFailed || staysDue || removedMs(seq) > atMs + DELIVERED_WITHIN_MS;
    return counts ? { atMs, hasFailed, staysDue } : [];
  });
}

/** When any copy was first seen with a later message that is no delete marker. */
function advancesIn({ watch, markers }: TestedStream): Pick<Sighting, 'last' | 'atMs'>[] {
  const all = [...watch.sightings.values()].flat().sort((one, other) => one.atMs - other.atMs);
  const seqs = [...markers.keys()].sort((one, other) => one - other);
  const advances = [];
  let furthest = 0;
  for (const { last, atMs } of all) {
    const { from, to } = windowOf(seqs, { first: furthest + 1, last });
    if (last - furthest > to - from) advances.push({ last, atMs });
    furthest = Math.max(furthest, last);
  }
  return advances;
}

/** The length of each row of failures. */
function rowsMs(attempts: readonly Due[], calm: Span, rules: PauseRules): number[] {
  const own = attempts.filter(({ atMs }) => atMs >= calm.fromMs && atMs < calm.untilMs);
  const end: Due = { atMs: calm.untilMs, hasFailed: false };
  const lengthsMs: number[] = [];
  let [row, isDue] = [[] as Due[], false];
  for (const each of [...own.sort((one, other) => one.atMs - other.atMs), end]) {
    const last = row.at(-1) ?? each;
    // The messages that waited may all be gone by the time of the next one.
    const isGone = !isDue && last.staysDue === false && each.atMs - last.atMs > DELIVERED_WITHIN_MS;
    if (!each.hasFailed || isGone) {
      if (row.length >= FAILURES_MIN)
        lengthsMs.push(lengthMs(row[0]!.atMs, (isDue ? each : last).atMs, rules));
      [row, isDue] = [[], false];
    }
    if (each.hasFailed) row.push(each);
    isDue ||= each.staysDue === true && each.hasFailed;
  }
  return lengthsMs;
}

/** The row that outlasts the load, whose end is no fault. If it never ends, the recovery reports that. */
function lastRowMs(attempts: readonly Due[], rules: PauseRules): number {
  const calm = rules.calms.at(-1);
  if (calm?.untilMs !== rules.overMs) return 0;
  const successes = attempts.flatMap(({ atMs, hasFailed }) => (hasFailed ? [] : atMs));
  const fromMs = maxOf([calm.fromMs - 1, ...successes.filter((atMs) => atMs < rules.overMs)]);
  const untilMs = minOf(successes.filter((atMs) => atMs >= rules.overMs));
  // A message that comes after the load does not show that the earlier ones were still waiting.
  const isPrompt = ({ atMs, staysDue }: Due): boolean =>
    staysDue !== undefined && atMs >= rules.overMs && untilMs - atMs <= DELIVERED_WITHIN_MS;
  const row = attempts.filter(
    (each) => each.hasFailed && each.atMs > fromMs && each.atMs < untilMs && !isPrompt(each),
  );
  const timesMs = row.map(({ atMs }) => atMs);
  if (untilMs === Infinity || row.length < FAILURES_MIN || minOf(timesMs) >= rules.overMs) return 0;
  if (row.some((each) => each.staysDue)) return lengthMs(minOf(timesMs), untilMs, rules);
  // A few failures do not show what it did while nothing was tried.
  const later = timesMs.filter((atMs) => atMs >= rules.overMs);
  const isBridged = later.length === 0 || later.length >= FAILURES_MIN;
  const idleMs = isBridged ? 0 : lengthMs(rules.overMs, minOf(later), rules);
  return lengthMs(minOf(timesMs), maxOf(timesMs), rules) - idleMs;
}

/** The longest row after the load that has ended. A check may come to this stream only when that is over. */
function laterRowMs(attempts: readonly Due[], rules: PauseRules): number {
  const own = attempts.filter(({ hasFailed, staysDue }) => !hasFailed || staysDue === true);
  const endsMs = own.flatMap(({ atMs, hasFailed }) => (hasFailed || atMs === Infinity ? [] : atMs));
  const after = { fromMs: rules.overMs, untilMs: maxOf([0, ...endsMs]) };
  return maxOf([0, ...rowsMs(own, after, rules)]);
}

function lengthMs(fromMs: number, untilMs: number, { lateMsAt }: PauseRules): number {
  return untilMs - fromMs - (lateMsAt(untilMs) - lateMsAt(fromMs));
}
