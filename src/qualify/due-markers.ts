/** A stream writes a delete marker when `max_age` removes the last message of a subject, and none when that marker expires. */
import { countsBy, groupBy, maxOf, minOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { isQueue, refusingLimits } from './config.js';
import type { Disturbances } from './disturbances.js';
import type { Published } from './ledger.js';
import {
  CLOCK_SLACK_MS,
  EXPIRY_GRACE_MS,
  mayApply,
  writesMarkers,
  type LimitPeriod,
} from './limits.js';
import type { ReportedCopy } from './misreports.js';
import { filledWithMarkersMs } from './reach.js';
import { countBelow, goneAt, type Sightings } from './sightings.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';
import { DUE_MARKERS } from './untested.js';
import { MARKER_EXPIRY } from './workloads/time-to-live.js';

/** A new leader can repeat a marker, so only this many further ones on a subject count. */
const REPEATS_MIN = 2;

type Stream = Pick<
  TestedStream,
  'ledger' | 'markers' | 'places' | 'periods' | 'releasedMs' | 'subjectOf' | 'hadDueMarker'
>;

/**
 * A marker can be gone before anybody reads it, but it has taken a sequence. So for each subject whose only
 * message has expired, a replica needs a marker that was read, or a sequence of which nothing is known.
 * Notes in the stream if there was such a subject.
 */
export function missingMarkers(
  stream: Stream,
  copies: readonly ReportedCopy[],
  disturbances: Pick<Disturbances, 'mayRepeat'>,
  sightings: Sightings,
): Obstacle[] {
  const { ledger, markers, places, releasedMs, subjectOf } = stream;
  const all = stream.periods(Infinity);
  const isEverQueue = all.some(({ facts }) => isQueue(facts.config));
  if (!all.some(writesMarkers) || isEverQueue) return [];
  const filledMs = filledWithMarkersMs(all, ledger.messages, subjectOf);
  const marked = new Set(Array.from(markers.values(), ({ subject }) => subject));
  const shortestMs = minOf(all.map(ageMsOf));
  // A stream that refuses the marker keeps the message beyond its time.
  const mayRefuse = all.some(({ facts }) => refusingLimits(facts.config).size > 0);
  const isDue = ({ sentMs }: Published, goneMs: number): boolean => {
    const expiredMs = Math.min(goneMs, mayRefuse ? Infinity : expiredByMs(sentMs, all));
    const untilMs = expiredMs + EXPIRY_GRACE_MS;
    const mayRemove = (period: LimitPeriod): boolean =>
      mayApply(period, sentMs + ageMsOf(period) - CLOCK_SLACK_MS, untilMs);
    return (
      (filledMs === Infinity || untilMs < filledMs) &&
      all.every((each) => writesMarkers(each) || !mayRemove(each)) &&
      // A server that starts may drop expired messages without a marker.
      !disturbances.mayRepeat(sentMs, untilMs)
    );
  };
  const counts = countsBy(ledger.messages, subjectOf);
  const expired = ledger.messages
    .filter(
      (each): each is Published & { seq: number } =>
        each.seq !== null &&
        counts.get(subjectOf(each)) === 1 &&
        each.sentMs + shortestMs < Date.now() &&
        releasedMs(each.seq, each) === Infinity,
    )
    .sort((one, other) => one.seq - other.seq);
  const read = ledger.messages.flatMap((each) => places.seqOf(each) ?? []);
  const known = [...new Set([...ledger.acknowledged, ...read, ...markers.keys()])].sort(
    (one, other) => one - other,
  );
  const seqs = expired.map(({ seq }) => seq);
  return copies.flatMap(({ server, held, before, after, upTo }) => {
    const seen = sightings.get(server) ?? [];
    const [timesMs, goneMs] = [seen.map(({ atMs }) => atMs), goneAt(seqs, seen)];
    const due = expired.flatMap((each, at) =>
      each.seq <= before.last && !held.has(each.seq) && isDue(each, goneMs[at]!)
        ? { seq: each.seq, subject: subjectOf(each)!, byMs: goneMs[at]! + EXPIRY_GRACE_MS }
        : [],
    );
    if (upTo < Infinity) return [];
    stream.hadDueMarker ||= due.length > 0;
    const gone = due.filter(({ subject }) => !marked.has(subject));
    if (gone.length === 0) return [];
    const first = gone[0]!.seq;
    // A replica that is rebuilt goes back.
    let highest = 0;
    const reached = seen.map(({ last }) => (highest = Math.max(highest, last)));
    // A sequence that came long after a message was gone is not its marker.
    const lacking = gone.map(({ byMs }, at) => {
      const last = reached[countBelow(timesMs, byMs)] ?? after.last;
      const taken = countBelow(known, last + 1) - countBelow(known, first + 1);
      return at + 1 - Math.max(0, last - first - taken);
    });
    const amount = maxOf(lacking);
    if (amount <= 0) return [];
    const text = `${server} has emptied ${counted(amount, 'subject')} by max_age without a delete marker`;
    return { symptom: 'lost', amount, parts: ['markers'], text };
  });
}

/** A fault can excuse each missing marker. And the `max_age` that brings markers also removes one whose own time fails. */
export function untestedMarkers(
  stream: Pick<TestedStream, 'hadDueMarker' | 'markers' | 'mayHaveMarkedByAge' | 'workloads'>,
): string[] {
  if (!stream.mayHaveMarkedByAge) return [];
  const mayHaveStayed = stream.markers.size > 0 && !stream.workloads.has('timeToLive');
  return [...(stream.hadDueMarker ? [] : [DUE_MARKERS]), ...(mayHaveStayed ? [MARKER_EXPIRY] : [])];
}

/** A later update cannot matter to a message. An earlier, higher `max_age` can, through the timer that it has set. */
function expiredByMs(sentMs: number, periods: readonly LimitPeriod[]): number {
  let byMs = sentMs;
  for (const period of periods)
    if (period.fromMs <= byMs + EXPIRY_GRACE_MS) byMs = Math.max(byMs, sentMs + ageMsOf(period));
  return byMs;
}

function ageMsOf({ facts }: LimitPeriod): number {
  return facts.maxAgeMs || Infinity;
}

/** The markers from after the faults that follow one which was read by then, with no message of their subject in between. */
export function endlessMarkers({ ledger, markers, subjectOf }: Stream, overMs: number): Obstacle[] {
  const messagesOn = groupBy(markers.size === 0 ? [] : ledger.messages, subjectOf);
  const inOrder = [...markers].sort(([one], [other]) => one - other);
  const repeats = [...groupBy(inOrder, ([, { subject }]) => subject)].flatMap(([subject, own]) => {
    const seqs = (messagesOn.get(subject) ?? []).map(({ seq }) => seq ?? Infinity);
    const last = maxOf(seqs);
    const found = own.slice(1).flatMap(([seq, { storedMs }], at) => {
      const [earlier, { readMs = Infinity }] = own[at]!;
      return earlier > last && storedMs > Math.max(readMs, overMs) ? seq : [];
    });
    return found.length < REPEATS_MIN ? [] : found;
  });
  return proven('duplicated', 'markers', repeats, (seq, amount) => {
    const what = `${counted(amount, 'delete marker')} for a subject that had only a marker`;
    return `it wrote ${what}, such as ${grouped(seq)}`;
  });
}

/** A delete marker means that its subject is empty. Reports the markers whose subject still has an earlier message on every replica. */
export function falseMarkers(
  { markers, subjectOf }: Stream,
  copies: readonly ReportedCopy[],
): Obstacle[] {
  if (markers.size === 0 || copies.length === 0) return [];
  const refuters = copies.map(({ held, markers: own, before }) => {
    const bySubject = groupBy([...held], ([, message]) => message && subjectOf(message));
    const oldest = new Map(
      Array.from(bySubject, ([subject, all]) => [subject, minOf(all.map(([seq]) => seq))]),
    );
    // A marker that came during the reading can follow a message that was read before it expired.
    return (seq: number, subject: string): boolean =>
      own?.has(seq) === true && seq <= before.last && (oldest.get(subject) ?? Infinity) < seq;
  });
  const seqs = [...markers].flatMap(([seq, { subject }]) =>
    refuters.every((refutes) => refutes(seq, subject)) ? seq : [],
  );
  return proven('changed', 'markers', seqs, (seq, amount) => {
    const what = `${counted(amount, 'delete marker')} for a subject that still has a message`;
    return `it holds ${what}, such as ${grouped(seq)}`;
  });
}
