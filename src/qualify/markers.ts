/** Which delete markers the replicas have to hold. No ledger has them. */
import { countsBy, minOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { mergedSubjects } from './copied-markers.js';
import { CLOCK_SLACK_MS, markerLivesMs, removesMessages, writesMarkers } from './limits.js';
import type { ReportedCopy } from './misreports.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

/** A server rounds the time of a marker down to seconds, and has its own clock. */
const LIFE_SLACK_MS = 2_000;

type Stream = Pick<TestedStream, 'markers' | 'periods' | 'sent' | 'subjectOf'> & {
  readonly origins: readonly Pick<TestedStream, 'ledger' | 'periods'>[];
};

/** By subject: the sequence of its newest marker. */
export function newestMarkers(
  markers: Iterable<readonly [number, { readonly subject: string }]>,
): Map<string | null, number> {
  const newest = new Map<string | null, number>();
  for (const [seq, { subject }] of markers)
    newest.set(subject, Math.max(newest.get(subject) ?? 0, seq));
  return newest;
}

export function unevenMarkers(stream: Stream, copies: readonly ReportedCopy[]): Obstacle[] {
  const hasToStay = stayRule(stream);
  // A marker is a rollup, so only the newest one of a subject has to stay.
  const newest = newestMarkers(stream.markers);
  const all = new Map(copies.flatMap(({ markers = [] }) => [...markers]));
  return copies.flatMap((copy) => {
    const { server, before, markers = new Map<number, string>() } = copy;
    const other = [...markers].filter(([seq, subject]) => all.get(seq) !== subject);
    const lacking = [...all].filter(
      ([seq, subject]) =>
        seq <= before.last &&
        newest.get(subject) === seq &&
        !markers.has(seq) &&
        hasToStay(seq, copy),
    );
    return [
      ...proven('changed', 'marker subjects', other, ([seq], amount) => {
        return `${server} has ${counted(amount, 'delete marker')} on other subjects than another replica, such as ${grouped(seq)}`;
      }),
      ...proven('diverged', 'markers', lacking, ([seq], amount) => {
        return `${server} lacks ${counted(amount, 'delete marker')} of another replica, such as ${grouped(seq)}`;
      }),
    ];
  });
}

/** By sequence: until when a marker has to stay. A later message or marker on its subject can remove one sooner. */
export function markerEndsMs(stream: Stream): Map<number, number> {
  const { markers, subjectOf } = stream;
  if (markers.size === 0) return new Map();
  const newest = newestMarkers(markers);
  const entries = stream.sent.map((message) => ({ message, subject: subjectOf(message) }));
  // If a copy merges subjects, each of them can send it a marker that nobody has read.
  const merged = mergedSubjects(stream.origins.length > 0 ? entries : []);
  for (const { message, subject } of entries) {
    const seq = merged.has(subject) ? null : message.seq;
    if ((seq ?? Infinity) > (newest.get(subject) ?? 0)) newest.delete(subject);
  }
  const expiresMs = expiryRule(stream);
  return new Map(Array.from(newest.values(), (seq) => [seq, expiresMs(seq) - CLOCK_SLACK_MS]));
}

/** Returns whether nothing can have removed the newest marker of a subject from a replica of a copy. */
function stayRule(stream: Stream): (seq: number, copy: ReportedCopy) => boolean {
  const { origins, markers, subjectOf } = stream;
  if (origins.length === 0 || markers.size === 0) return () => false;
  const expiresMs = expiryRule(stream);
  const hasLimits = stream.periods(0).some(removesMessages);
  const sent = countsBy(stream.sent, subjectOf);
  return (seq, { after }) => {
    // A limit removes the oldest message of the stream, or makes room for a later one of the subject.
    const isSafe =
      after.messages > 0 && after.first <= seq && sent.get(markers.get(seq)!.subject) === 1;
    return Date.now() + LIFE_SLACK_MS < expiresMs(seq) && (!hasLimits || isSafe);
  };
}

/** Returns the earliest end of a marker's own time. */
function expiryRule(stream: Stream): (seq: number) => number {
  const { origins, markers, subjectOf } = stream;
  const periods = stream.periods(Infinity);
  // A server that writes markers allows times to live by itself.
  if (!periods.some((each) => writesMarkers(each) || each.facts.config['allow_msg_ttl'] === true))
    return () => Infinity;
  const inputs = origins.map((origin) => ({
    periods: origin.periods(Infinity),
    subjects: new Set(origin.ledger.messages.map(subjectOf)),
  }));
  return (seq) => {
    const { subject, storedMs, isFromSource = false } = markers.get(seq)!;
    const writers = [{ periods }, ...inputs.filter(({ subjects }) => subjects.has(subject))];
    // A stream with sources gives it a new time.
    const livesMs = writers.flatMap((each) =>
      markerLivesMs(each.periods, isFromSource ? null : storedMs),
    );
    return storedMs + minOf(livesMs);
  };
}
