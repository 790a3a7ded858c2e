/** Compares the delete markers of the replicas, which no ledger has. */
import { counted, grouped } from '../base/text.js';
import { removesMessages, writesMarkers, type LimitPeriod } from './limits.js';
import type { ReportedCopy } from './misreports.js';
import type { TestedStream } from './stream.js';
import { proven, type Obstacle } from './symptoms.js';

export function unevenMarkers(
  stream: Pick<TestedStream, 'markers' | 'periods'>,
  copies: readonly ReportedCopy[],
): Obstacle[] {
  // A server that writes markers allows times to live by itself.
  const expires = (period: LimitPeriod): boolean =>
    writesMarkers(period) || period.facts.config['allow_msg_ttl'] === true;
  const keepsAll = !stream.periods(0).some((each) => removesMessages(each) || expires(each));
  // A marker is a rollup, so only the newest one of a subject has to stay.
  const newest = new Map<string, number>();
  for (const [seq, { subject }] of stream.markers)
    newest.set(subject, Math.max(newest.get(subject) ?? 0, seq));
  const all = new Map(copies.flatMap(({ markers = [] }) => [...markers]));
  return copies.flatMap(({ server, before, markers = new Map<number, string>() }) => {
    const other = [...markers].filter(([seq, subject]) => all.get(seq) !== subject);
    const lacking = [...all].filter(
      ([seq, subject]) =>
        keepsAll && seq <= before.last && newest.get(subject) === seq && !markers.has(seq),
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
