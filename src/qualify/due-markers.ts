/** A stream writes a delete marker when `max_age` removes the last message of a subject, and none when that marker expires. */
import { countsBy, groupBy, maxOf, minOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { isQueue } from './config.js';
import type { Disturbances } from './disturbances.js';
import type { Published } from './ledger.js';
import { CLOCK_SLACK_MS, EXPIRY_GRACE_MS, writesMarkers, type LimitPeriod } from './limits.js';
import type { ReportedCopy } from './misreports.js';
import { mayHaveFilledWithMarkers } from './reach.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

/** A new leader can repeat a marker, so only this many further ones on a subject count. */
const REPEATS_MIN = 2;

type Stream = Pick<TestedStream, 'ledger' | 'markers' | 'periods' | 'releasedMs' | 'subjectOf'>;

/**
 * A marker can be gone before anybody reads it, but it has taken a sequence. So for each subject whose only
 * message has expired, a replica needs a marker that was read, or a sequence of which nothing is known.
 */
export function missingMarkers(
  stream: Stream,
  copies: readonly ReportedCopy[],
  disturbances: Pick<Disturbances, 'mayRepeat'>,
): Obstacle[] {
  const { ledger, markers, releasedMs, subjectOf } = stream;
  const all = stream.periods(Infinity);
  const isEverQueue = all.some(({ facts }) => isQueue(facts.config));
  if (
    !all.some(writesMarkers) ||
    isEverQueue ||
    mayHaveFilledWithMarkers(all, ledger.messages, subjectOf)
  )
    return [];
  const marked = new Set(Array.from(markers.values(), ({ subject }) => subject));
  const shortestMs = minOf(all.map(ageMsOf));
  const isDue = ({ sentMs }: Published): boolean => {
    const untilMs = expiredByMs(sentMs, all);
    const fromMs = sentMs + shortestMs - CLOCK_SLACK_MS;
    return (
      all.every((each) => writesMarkers(each) || each.untilMs < fromMs || each.fromMs > untilMs) &&
      // A server that starts may drop expired messages without a marker.
      !disturbances.mayRepeat(sentMs, untilMs)
    );
  };
  const counts = countsBy(ledger.messages, subjectOf);
  const expired = ledger.messages.filter(
    (each): each is Published & { seq: number } =>
      each.seq !== null &&
      counts.get(subjectOf(each)) === 1 &&
      !marked.has(subjectOf(each)!) &&
      each.sentMs + shortestMs < Date.now() &&
      releasedMs(each.seq, each) === Infinity &&
      isDue(each),
  );
  return copies.flatMap(({ server, held, before, after, upTo }) => {
    const gone = expired.filter(({ seq }) => seq <= before.last && !held.has(seq));
    if (gone.length === 0 || upTo < Infinity) return [];
    const first = minOf(gone.map(({ seq }) => seq));
    const taken = [...new Set([...ledger.acknowledged, ...markers.keys()])].filter(
      (seq) => seq > first && seq <= after.last,
    );
    const amount = gone.length - Math.max(0, after.last - first - taken.length);
    if (amount <= 0) return [];
    const text = `${server} has emptied ${counted(amount, 'subject')} by max_age without a delete marker`;
    return { symptom: 'lost', amount, parts: ['markers'], text };
  });
}

/** A later update cannot matter to a message. An earlier, higher `max_age` can, through the timer that it has set. */
function expiredByMs(sentMs: number, periods: readonly LimitPeriod[]): number {
  let byMs = sentMs;
  for (const period of periods)
    if (period.fromMs <= byMs) byMs = Math.max(byMs, sentMs + ageMsOf(period) + EXPIRY_GRACE_MS);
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
