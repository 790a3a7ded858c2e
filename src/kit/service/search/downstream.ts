/** The messages that a later service of a pipeline gives up. Nobody misses those, so faults have to meet others. */
import { groupBy, minOf } from '../../../base/collections.js';
import { messageKey, sourceKey } from '../proxy/in-hand.js';
import type { Step, TimedStep } from '../proxy/traffic.js';
import { isTurnedDown } from './paths.js';
import { endsAfter } from './publish-sites.js';

/** The terms, and the naks of messages that never came to another end. */
export function givenUpIn(steps: readonly Step[]): Step[] {
  const ends = steps.filter(({ kind }) => ['ack', 'nak', 'term'].includes(kind));
  const last = new Map(ends.map((step) => [messageKey(step), step]));
  return [...last.values()].filter(({ kind }) => kind !== 'ack');
}

/**
 * Marks the ends of the messages whose results were given up. What all messages of a source share,
 * such as an event that nobody wants, marks none.
 *
 * @param steps  of all services
 */
export function withTermsDownstream(steps: readonly TimedStep[]): TimedStep[] {
  const causes = endsAfter(steps);
  const results = groupBy(
    steps.filter(({ kind }) => kind === 'publishAck'),
    (step) => causes.get(step)?.[0],
  );
  const finished = steps.filter(
    (step) =>
      step.handling !== undefined && ['ack', 'reply'].includes(step.kind) && !isTurnedDown(step),
  );
  const givenUp = new Set(givenUpIn(steps).map(placeOf));
  const lossesOf = (end: TimedStep): number =>
    (results.get(end) ?? []).filter((result) => givenUp.has(placeOf(result))).length;
  const sources = [...groupBy(finished, sourceKey).values()];
  const marked = new Set<Step>();
  // Each round goes one stage upstream.
  for (let before = -1; marked.size > before;) {
    before = marked.size;
    for (const ends of sources) {
      const shared = minOf(ends.map(lossesOf));
      for (const end of ends.filter((each) => lossesOf(each) > shared)) marked.add(end);
    }
    for (const end of marked) givenUp.add(placeOf(end));
  }
  return steps.map((step) => (marked.has(step) ? { ...step, isTerminatedDownstream: true } : step));
}

function placeOf({ stream, seq }: Step): string {
  return `${stream} ${seq}`;
}
