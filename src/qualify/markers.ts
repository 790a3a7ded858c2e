/** Compares the delete markers of the replicas, which no ledger has. */
import { countsBy, minOf } from '../base/collections.js';
import { counted, grouped } from '../base/text.js';
import { markerLivesMs, removesMessages, writesMarkers } from './limits.js';
import type { ReportedCopy } from './misreports.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

/** A server rounds the time of a marker down to seconds, and has its own clock. */
const LIFE_SLACK_MS = 2_000;

type Stream = Pick<TestedStream, 'markers' | 'periods' | 'subjectOf'> & {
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

/** Returns whether nothing can have removed the newest marker of a subject from a replica of a copy. */
function stayRule(stream: Stream): (seq: number, copy: ReportedCopy) => boolean {
  const { origins, markers, subjectOf } = stream;
  if (origins.length === 0 || markers.size === 0) return () => false;
  const periods = stream.periods(0);
  // A server that writes markers allows times to live by itself.
  const expires = periods.some(
    (each) => writesMarkers(each) || each.facts.config['allow_msg_ttl'] === true,
  );
  const inputs = origins.map((origin) => ({
    origin,
    subjects: new Set(origin.ledger.messages.map(subjectOf)),
  }));
  const hasLimits = periods.some(removesMessages);
  const sent = countsBy(
    origins.flatMap(({ ledger }) => ledger.messages),
    subjectOf,
  );
  return (seq, { after }) => {
    const { subject, storedMs, isFromSource = false } = markers.get(seq)!;
    const writers = [
      stream,
      ...inputs.flatMap(({ origin, subjects }) => (subjects.has(subject) ? origin : [])),
    ];
    // A stream with sources gives it a new time.
    const livesMs = writers.flatMap((each) =>
      markerLivesMs(each.periods(Infinity), isFromSource ? null : storedMs),
    );
    const isAlive = !expires || Date.now() + LIFE_SLACK_MS < storedMs + minOf(livesMs);
    // A limit removes the oldest message of the stream, or makes room for a later one of the subject.
    const isSafe = after.messages > 0 && after.first <= seq && sent.get(subject) === 1;
    return isAlive && (!hasLimits || isSafe);
  };
}
