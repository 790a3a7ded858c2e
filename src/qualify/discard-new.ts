/**
 * Whether a stream with `discard: new` has refused too soon or too late during the run. Acknowledgements
 * and `max_age` remove the evidence before a reading, so the reports of its replicas decide.
 */
import { groupBy, maxOf, minOf } from '../base/collections.js';
import { counted } from '../base/text.js';
import { FULL_REFUSAL, limitOf, mayRefuse } from './config.js';
import type { Disturbances } from './disturbances.js';
import { bytesOf, type Published, type Refused } from './ledger.js';
import {
  configsIn,
  LIMITED_FIELDS,
  RECORD_BYTES,
  RECORD_BYTES_MAX,
  type LimitPeriod,
} from './limits.js';
import { isInBatch } from './publisher.js';
import { countBelow, reportsIn, type Sighting, type Sightings } from './sightings.js';
import { shareOf, type Obstacle } from './symptoms.js';

/** An election that no fault has caused can explain a few. */
const CASES_MIN = 10;

export interface Refusals {
  readonly obstacles: readonly Obstacle[];
  /** Some prove nothing, and a pass has to name them. */
  readonly hasDoubtful: boolean;
}

export interface History {
  readonly messages: readonly Published[];
  readonly refused: readonly Refused[];
  readonly subjectOf: (message: Published) => string | null;
  readonly sightings: Sightings;
  readonly periods: readonly LimitPeriod[];
  readonly disturbances: Pick<Disturbances, 'isStruck' | 'isHeld' | 'passedUntilMs'>;
}

/**
 * Refusals in spite of room are only doubtful if they are few, came near a fault, or fit a replaced limit.
 *
 * @param history  of a stream that is no copy
 * @param markersFromMs  these take room between two reports, so from then on all is only doubtful
 */
export function misappliedLimits(history: History, markersFromMs = Infinity): Refusals {
  if (history.periods.every(({ facts }) => facts.config['discard'] !== 'new'))
    return { obstacles: [], hasDoubtful: false };
  const before = {
    ...history,
    refused: history.refused.filter(
      ({ message }) => (message.refusedMs ?? Infinity) <= markersFromMs,
    ),
    sightings: new Map(
      Array.from(history.sightings, ([server, own]) => [
        server,
        own.filter(({ atMs }) => atMs < markersFromMs),
      ]),
    ),
  };
  return {
    obstacles: [...tooSoon(before), ...takenWithoutRoom(before)],
    hasDoubtful: refusedWithRoom(history, ({ sentMs }) => sentMs).length > 0,
  };
}

/** Whether it has refused messages as full, and none that was sent since this time. */
export function wasFullOnlyBefore(atMs: number, refused: readonly Refused[]): boolean {
  const full = refused.filter(({ response }) => FULL_REFUSAL.test(response));
  return full.length > 0 && full.every(({ message }) => message.sentMs < atMs);
}

/** @param sinceMsOf  the limits since that time count */
function refusedWithRoom(history: History, sinceMsOf: (message: Published) => number): Published[] {
  const { messages, refused } = history;
  const full = new Set(
    refused.flatMap(({ message, response }) => (FULL_REFUSAL.test(response) ? message : [])),
  );
  const taken = messages.filter((each) => !full.has(each));
  const addedTo = additionsIn(taken, history);
  const mostOn = subjectCountsIn(taken, history);
  const reportsAt = reportsIn(history.sightings);
  const hadRoom = (message: Published): boolean => {
    const { sentMs, size, headerBytes, refusedMs = Infinity } = message;
    // That of a workload may be refused together with its batch.
    const twice = 2 * (bytesOf(message, history.subjectOf(message)) + RECORD_BYTES.file);
    const ofMessage = Math.min(
      size + RECORD_BYTES_MAX,
      headerBytes === undefined ? twice : Infinity,
    );
    const leavesRoom = (report: Sighting): boolean => {
      const added = addedTo(report, refusedMs);
      // A server may count a message both as stored and as proposed.
      const count = report.messages + 2 * added.messages + 1;
      const bytes = (report.bytes ?? Infinity) + 2 * added.bytes + ofMessage;
      // A batch is also refused for the subject of another of its messages.
      const ofSubject = isInBatch(message) ? count : Math.min(count, mostOn(message, report) + 1);
      const usage = { messages: count, bytes, ofSubject, ofMessage };
      return !configsIn(history.periods, sinceMsOf(message), refusedMs).some((config) =>
        mayRefuse(config, usage),
      );
    };
    const reports = reportsAt(sentMs);
    return reports.length > 0 && reports.every(leavesRoom);
  };
  return [...full].filter(hadRoom);
}

function tooSoon(history: History): Obstacle[] {
  const wrong = new Set(
    refusedWithRoom(history, () => 0).filter(({ sentMs, refusedMs = Infinity }) =>
      isCalm(sentMs, refusedMs, history),
    ),
  );
  if (wrong.size < CASES_MIN) return [];
  const text = `it has refused ${counted(wrong.size, 'message')} as full while all replicas had room`;
  const amount = shareOf(history.messages, (each) => wrong.has(each));
  return [{ symptom: 'unavailable', amount, parts: ['limits'], isFinal: true, text }];
}

/** A follower may remove messages later than its leader, so only an excess of all replicas counts. */
function takenWithoutRoom(history: History): Obstacle[] {
  const reportsAt = reportsIn(history.sightings);
  // A stream that is over a lowered limit still takes a message that replaces another.
  const mayReplace = configsIn(history.periods, 0, Infinity).some(
    (config) =>
      config['allow_rollup_hdrs'] === true || limitOf(config, 'max_msgs_per_subject') < Infinity,
  );
  return LIMITED_FIELDS.flatMap(([key, field]): Obstacle[] => {
    const excessAt = ({ atMs }: Sighting): number => {
      const limits = configsIn(history.periods, mayReplace ? 0 : atMs, atMs).map((config) =>
        config['discard'] === 'new' ? limitOf(config, key) : Infinity,
      );
      if (limits.length === 0 || !isCalm(atMs, atMs, history)) return 0;
      return minOf(reportsAt(atMs).map((report) => report[field] ?? 0)) - maxOf(limits);
    };
    const over = [...history.sightings.values()].flat().filter((each) => excessAt(each) > 0);
    const ends = over.map(({ atMs }) => maxOf(reportsAt(atMs).map(({ last }) => last)));
    const amount = new Set(ends).size;
    if (amount < CASES_MIN) return [];
    const text = `it has taken at least ${counted(amount, 'message')} beyond its ${key}`;
    const part = `${key} during the run`;
    const amounts = { [part]: maxOf(over.map(excessAt)) };
    return [{ symptom: 'lingering', amount, parts: [key, part], amounts, isFinal: true, text }];
  });
}

/** Returns the most that a stream can have taken between a report and a time. */
export function additionsIn(
  messages: readonly Published[],
  { subjectOf }: Pick<History, 'subjectOf'>,
): (report: Pick<Sighting, 'last'>, untilMs: number) => { messages: number; bytes: number } {
  const timesMs = messages.map(({ sentMs }) => sentMs);
  const upTo = prefixesOf(messages);
  const totals = [0];
  for (const each of messages)
    totals.push(totals.at(-1)! + bytesOf(each, subjectOf(each)) + RECORD_BYTES.file);
  return ({ last }, untilMs) => {
    const from = upTo(last);
    const to = Math.max(from, countBelow(timesMs, untilMs + 1));
    return { messages: to - from, bytes: totals[to]! - totals[from]! };
  };
}

/** Returns the most that a server can have counted on the subject of a refused message. */
function subjectCountsIn(
  messages: readonly Published[],
  history: History,
): (refused: Published, report: Sighting) => number {
  const { subjectOf, disturbances } = history;
  const bySubject = groupBy(messages, subjectOf);
  const upTo = prefixesOf(messages);
  const counters = new Map(
    Array.from(bySubject, ([subject, own]) => {
      const addedTo = additionsIn(
        own.filter(({ seq }) => seq !== null),
        history,
      );
      const openMs = own.flatMap(({ seq, sentMs }) => (seq === null ? sentMs : []));
      return [subject, { addedTo, openMs, passedMs: openMs.map(disturbances.passedUntilMs) }];
    }),
  );
  return (refused, { first, last, messages: held }) => {
    const own = counters.get(subjectOf(refused));
    if (own === undefined) return 0;
    const { refusedMs = Infinity } = refused;
    const after = (seq: number): number => {
      // An unanswered message is not stored behind one that was sent much later.
      const passed = countBelow(own.passedMs, messages[upTo(seq) - 1]?.sentMs ?? -Infinity);
      const open = Math.max(0, countBelow(own.openMs, refusedMs + 1) - passed);
      return own.addedTo({ last: seq }, refusedMs).messages + open;
    };
    return after(held === 0 ? last : first - 1) + after(last);
  };
}

/** Returns how many of the first messages are known to lie at or before a sequence, if they are stored. */
function prefixesOf(messages: readonly Published[]): (seq: number) => number {
  const highest = [0];
  for (const { seq } of messages) highest.push(Math.max(highest.at(-1)!, seq ?? 0));
  return (seq) => countBelow(highest, highest[countBelow(highest, seq + 1) - 1] ?? 0);
}

export function isCalm(
  fromMs: number,
  untilMs: number,
  { disturbances }: Pick<History, 'disturbances'>,
): boolean {
  return !disturbances.isStruck(fromMs, untilMs) && !disturbances.isHeld(fromMs, untilMs);
}
