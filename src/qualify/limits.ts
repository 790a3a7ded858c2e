/**
 * When a stream's limits can have removed each message at the earliest. The times come from the
 * ledger and from the configurations that the stream had. A server's reports can only make them later.
 */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import { numberOf, type Json } from '../base/json.js';
import { discardsOld } from '../verify/retention.js';
import type { StreamFacts } from '../verify/stream-facts.js';
import type { Span } from './disturbances.js';
import { fullRanges, type FullRange } from './fullness.js';
import { Occupancy } from './occupancy.js';
import { countBelow, type Sightings } from './sightings.js';

/** The servers share lockstep's clock, which may be adjusted during a run. */
export const CLOCK_SLACK_MS = 250;
/** A server removes what has expired by a timer, and with delete markers only after a proposal. */
export const EXPIRY_GRACE_MS = 10_000;
/** More than a store adds to the payload of a message, with its subject. */
export const RECORD_BYTES_MAX = 1_024;
/** Bytes that a store adds to a message without headers. Upstream: fileStoreMsgSize, memStoreMsgSize. */
export const RECORD_BYTES = { file: 30, memory: 16 };

/** More than the subject and the headers of a delete marker take. */
export const MARKER_BYTES = 512;

/** A file also has the length of a message's headers. */
export const HEADER_LENGTH_BYTES = 4;

/** The limits of a whole stream, each with its field in a report. */
export const LIMITED_FIELDS = [
  ['max_msgs', 'messages'],
  ['max_bytes', 'bytes'],
] as const;

/** A configuration, and when it may have been in force, in milliseconds since 1970. */
export interface LimitPeriod {
  readonly facts: StreamFacts;
  readonly fromMs: number;
  readonly untilMs: number;
  /** The times within it in which no server that ran can have applied it. */
  readonly lapses?: readonly Span[];
  /** By server: the further times in which its own copy cannot have met it. */
  readonly lapsesOn?: ReadonlyMap<string, readonly Span[]>;
  /** The servers that have led since it was replaced, and from when on at the earliest. */
  readonly leaders?: ReadonlyMap<string, number>;
}

/** A sequence that holds a message, or may have held one. */
export interface Entry {
  readonly seq: number;
  /** Its subject in this stream. Null: the message is unknown. */
  readonly subject: string | null;
  /** For an unknown message: the subjects that it may have had. It counts on each of them. */
  readonly candidates?: ReadonlySet<string>;
  /** Bytes of subject and payload. */
  readonly bytes: number;
  /** Of those, the bytes that no server can have left out. */
  readonly size: number;
  readonly sentMs: number;
}

/** How long clients have left a message in the stream, in milliseconds since 1970. */
export interface Stay {
  /** Until then none can have removed it. 0: it may never have arrived. */
  readonly leastMs: number;
  /** By then one had removed it for certain. */
  readonly mostMs: number;
}

/** Milliseconds since 1970; infinite: no limit can have removed the message in this way. */
export interface Removal {
  /** As the oldest message of the stream. */
  asOldestMs: number;
  /** As the oldest message of its subject. */
  fromSubjectMs: number;
  /** The position of the first message that can have caused that. */
  replacedBy: number;
  /** While older messages stay. */
  inAnyOrderMs: number;
}

export function removesMessages({ facts }: Pick<LimitPeriod, 'facts'>): boolean {
  return discardsOld(facts) || facts.maxPerSubject > 0 || facts.maxAgeMs > 0;
}

export function writesMarkers({ facts }: LimitPeriod): boolean {
  return numberOf(facts.config['subject_delete_marker_ttl']) > 0;
}

/**
 * Returns one removal for each entry.
 *
 * @param entries  in rising order of sequence
 * @param stays  one for each entry
 */
export function removalsOf(
  periods: readonly LimitPeriod[],
  entries: readonly Entry[],
  stays: readonly Stay[],
  sightings: Sightings,
): Removal[] {
  const removals = entries.map(() => ({
    asOldestMs: Infinity,
    fromSubjectMs: Infinity,
    replacedBy: Infinity,
    inAnyOrderMs: Infinity,
  }));
  // A message that was sent earlier than the one before it has waited for that.
  let latestMs = -Infinity;
  const arrivalsMs = entries.map(({ sentMs }) => (latestMs = Math.max(latestMs, sentMs)));
  const goneBefore = new Map<number, number[]>();
  for (const [at, { mostMs }] of stays.entries()) {
    const by = Math.max(at + 1, countBelow(arrivalsMs, mostMs + 1));
    getOrInsert(goneBefore, by, () => []).push(at);
  }
  const perSubject = maxOf(periods.map(({ facts }) => keptPerSubject(facts)));
  const hasMarkers = periods.some(writesMarkers);
  const staysInOrder = (at: number): boolean => !hasMarkers && stays[at]!.leastMs === Infinity;
  const replaced = periods.map(
    ({ facts }) => new Map(pushedFromSubject(entries, keptPerSubject(facts), goneBefore)),
  );
  const replacedMs = (at: number): number =>
    minOf(
      periods.flatMap((period, nth) => {
        const by = writesMarkers(period) ? at : replaced[nth]!.get(at);
        return by === undefined ? [] : appliedFromMs(period, entries[by]!.sentMs);
      }),
    );
  const agedMs = (sentMs: number): number =>
    minOf(
      periods.map((period) =>
        appliedFromMs(period, sentMs + (period.facts.maxAgeMs || Infinity) - CLOCK_SLACK_MS),
      ),
    );
  const weighed = entries.map(({ seq, subject, bytes, size, sentMs }, at) => ({
    seq,
    most: bytes + RECORD_BYTES.file,
    least: size + RECORD_BYTES.memory,
    staysUntilMs:
      subject === null ? 0 : Math.min(stays[at]!.leastMs, agedMs(sentMs), replacedMs(at)),
  }));
  for (const [nth, period] of periods.entries()) {
    const { facts } = period;
    const note = (way: Exclude<keyof Removal, 'replacedBy'>, at: number, dueMs: number): void => {
      removals[at]![way] = Math.min(removals[at]![way], appliedFromMs(period, dueMs));
    };
    if (facts.maxAgeMs > 0) {
      // With markers the leader proposes each removal, and one that a fault drops comes later.
      const way = writesMarkers(period) ? 'inAnyOrderMs' : 'asOldestMs';
      for (const [at, { sentMs }] of entries.entries())
        note(way, at, sentMs + facts.maxAgeMs - CLOCK_SLACK_MS);
    }
    const pushes = pushedFromStream(entries, facts, perSubject, staysInOrder, goneBefore);
    const ranges = discardsOld(facts)
      ? fullRanges(weighed, facts, sightings, period.fromMs - CLOCK_SLACK_MS)
      : [];
    for (const [at, by] of whenFull(pushes, entries, ranges))
      note('asOldestMs', at, arrivalsMs[by]!);
    // Such a stream refuses the new message. It only removes what came under a higher limit.
    const kept = keptPerSubject(facts);
    const higher = periods.slice(0, nth).filter((earlier) => keptPerSubject(earlier.facts) > kept);
    const mayPush = (atMs: number): boolean =>
      facts.config['discard_new_per_subject'] !== true ||
      higher.some((earlier) => mayApply(earlier, Math.max(atMs, earlier.fromMs)));
    for (const [at, by] of replaced[nth]!) {
      // A replica that catches up stores what has expired, and then applies this limit to it.
      const goneMs = mayPush(arrivalsMs[by]!) ? 0 : removals[at]!.asOldestMs;
      note('fromSubjectMs', at, Math.max(arrivalsMs[by]!, goneMs));
      removals[at]!.replacedBy = Math.min(removals[at]!.replacedBy, by);
    }
  }
  return removals;
}

/** When a server can first have applied these limits, not before `dueMs`. Infinite: never. */
export function appliedFromMs(period: LimitPeriod, dueMs: number): number {
  if (dueMs > period.untilMs) return Infinity;
  return lapseAt(period, dueMs)?.untilMs ?? Math.max(dueMs, period.fromMs);
}

/** Whether a server can have applied these limits at a time, or between two. */
export function mayApply(period: LimitPeriod, fromMs: number, untilMs = fromMs): boolean {
  const atMs = appliedFromMs(period, fromMs);
  return atMs < Infinity && atMs <= untilMs;
}

/** The configurations that a server can have applied at a time, or between two. */
export function configsIn(
  periods: readonly LimitPeriod[],
  fromMs: number,
  untilMs = fromMs,
): Json[] {
  return periods.filter((each) => mayApply(each, fromMs, untilMs)).map(({ facts }) => facts.config);
}

/** The latest time up to `atMs` at which a server can have applied its limits. */
export function appliedUntilMs(period: LimitPeriod, atMs: number): number {
  return lapseAt(period, atMs)?.fromMs ?? Math.min(atMs, period.untilMs);
}

/** The periods as one server has met them; null: as all others. */
export function periodsOn(server: string, periods: readonly LimitPeriod[]): LimitPeriod[] | null {
  if (!periods.some(({ lapsesOn }) => lapsesOn?.has(server))) return null;
  return periods.map((period) => {
    const { lapses = [], lapsesOn } = period;
    return { ...period, lapses: [...lapses, ...(lapsesOn?.get(server) ?? [])] };
  });
}

/** The one that ends last. */
function lapseAt({ lapses = [] }: LimitPeriod, atMs: number): Span | undefined {
  const covering = lapses.filter(({ fromMs, untilMs }) => fromMs < atMs && atMs < untilMs);
  return covering.sort((one, other) => other.untilMs - one.untilMs)[0];
}

/** The positions of a message and of the first one that can push it out. */
type Push = readonly [at: number, by: number];

function keptPerSubject({ config }: StreamFacts): number {
  return Math.max(0, numberOf(config['max_msgs_per_subject'])) || Infinity;
}

/**
 * @param perSubject  further messages of a subject replace others, so they take no more room
 * @param goneBefore  by position: the messages that clients had removed just before that one was sent
 */
function* pushedFromStream(
  entries: readonly Entry[],
  facts: StreamFacts,
  perSubject: number,
  isFirm: (at: number) => boolean,
  goneBefore: ReadonlyMap<number, readonly number[]>,
): Generator<Push> {
  if (!discardsOld(facts)) return;
  const record = RECORD_BYTES[facts.config['storage'] === 'memory' ? 'memory' : 'file'];
  const subjects = new Map<string | null, Occupancy>();
  const total = { messages: 0, bytes: 0 };
  const change = ({ subject }: Entry, act: (own: Occupancy) => void): void => {
    const kept = subject === null ? Infinity : perSubject;
    const own = getOrInsert(subjects, subject, () => new Occupancy(kept));
    const { messages, bytes } = own;
    act(own);
    total.messages += own.messages - messages;
    total.bytes += own.bytes - bytes;
  };
  // A second bound of the same room: it knows the removals by clients, and nothing of subjects.
  const left = { positions: new Set<number>(), bytes: 0 };
  const leave = (at: number): void => {
    if (left.positions.delete(at)) left.bytes -= entries[at]!.bytes + record;
  };
  const isOver = (messages: number, bytes: number): boolean =>
    (facts.maxMessages > 0 && messages > facts.maxMessages) ||
    (facts.maxBytes > 0 && bytes > facts.maxBytes);
  let oldest = 0;
  for (const [by, entry] of entries.entries()) {
    change(entry, (own) => own.add(entry.bytes + record, isFirm(by)));
    for (const at of goneBefore.get(by) ?? []) leave(at);
    left.positions.add(by);
    left.bytes += entry.bytes + record;
    while (isOver(total.messages, total.bytes) && isOver(left.positions.size, left.bytes)) {
      change(entries[oldest]!, (own) => own.removeOldest());
      leave(oldest);
      yield [oldest++, by];
    }
  }
}

/** Clients and timers also make room, so a push has to wait until some copy can have been full enough. */
function* whenFull(
  pushes: Iterable<Push>,
  entries: readonly Entry[],
  ranges: readonly FullRange[],
): Generator<Push> {
  const seqs = entries.map(({ seq }) => seq);
  /** For each range: the first message that it or a later one can have pushed out. */
  const froms = ranges.map(({ from }) => from);
  for (let at = froms.length - 2; at >= 0; at--) froms[at] = Math.min(froms[at]!, froms[at + 1]!);
  let next = 0;
  for (const [at, by] of pushes) {
    const isOver = ({ last, reach }: FullRange): boolean => last < seqs[by]! || reach < at;
    while (next < ranges.length && isOver(ranges[next]!)) next++;
    let own = next;
    while ((froms[own] ?? Infinity) <= at && (ranges[own]!.from > at || isOver(ranges[own]!)))
      own++;
    const first = (froms[own] ?? Infinity) <= at ? ranges[own]!.first : Infinity;
    if (first <= seqs.at(-1)!) yield [at, Math.max(by, countBelow(seqs, first + 1) - 1)];
  }
}

function* pushedFromSubject(
  entries: readonly Entry[],
  kept: number,
  goneBefore: ReadonlyMap<number, readonly number[]>,
): Generator<Push> {
  if (kept === Infinity) return;
  /** By subject: the positions of the messages that it can hold, in their order. */
  const subjects = new Map<string | null, Set<number>>();
  for (const [by, { subject, candidates = [] }] of entries.entries()) {
    for (const at of goneBefore.get(by) ?? []) subjects.get(entries[at]!.subject)?.delete(at);
    for (const name of subject === null ? candidates : [subject]) {
      const own = getOrInsert(subjects, name, () => new Set()).add(by);
      if (own.size <= kept) continue;
      const [oldest = by] = own;
      own.delete(oldest);
      if (entries[oldest]!.subject !== null) yield [oldest, by];
    }
  }
}

/**
 * The lives that a delete marker can have got. A server takes whole seconds. Upstream: filestore.go, handleRemovalOrSdm.
 *
 * @param storedMs  null: it is not known when it was written
 */
export function markerLivesMs(periods: readonly LimitPeriod[], storedMs: number | null): number[] {
  const writing = periods.filter(writesMarkers);
  const current = writing.filter(
    (each) =>
      storedMs !== null && mayApply(each, storedMs - CLOCK_SLACK_MS, storedMs + CLOCK_SLACK_MS),
  );
  return (current.length > 0 ? current : writing).map(
    ({ facts }) => 1_000 * Math.floor(numberOf(facts.config['subject_delete_marker_ttl']) / 1e9),
  );
}
