/** Finds the stalls between two faults. The second one may end a stall, as a restart often does. */
import { maxOf } from '../base/collections.js';
import { duration } from '../base/text.js';
import { refusingLimits } from './config.js';
import type { Disturbances, Span } from './disturbances.js';
import type { Sightings } from './sightings.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';

/** @param limitMs  the longest time without progress that is no stall */
export function pausesOf(
  stream: TestedStream,
  disturbances: Disturbances,
  limitMs: number,
): Obstacle[] {
  const { origin, origins, ledger, watch, consumers } = stream;
  const stalled = (spans: readonly Span[], what: Obstacle): Obstacle[] => {
    const longestMs = maxOf(spans.map((span) => disturbances.calmMs(span)));
    const text = `for ${duration(longestMs)} without a fault ${what.text}`;
    return longestMs > limitMs ? [{ ...what, isFinal: true, text }] : [];
  };
  const hasRefusingLimit = [stream, ...origins]
    .flatMap((each) => each.periods(0))
    .some(({ facts }) => refusingLimits(facts.config).size > 0);
  const storedMs =
    origin === null
      ? ledger.messages.flatMap(({ acknowledgedMs }) => acknowledgedMs ?? [])
      : advancesIn(watch.sightings);
  const symptom = origin === null ? 'unavailable' : 'stuck';
  const own = stalled(hasRefusingLimit ? [] : spansBetween(storedMs), {
    symptom,
    parts: ['pauses'],
    text: 'it stored no message',
  });
  // The consumers of a copy also wait for that copy.
  if (own.length > 0 || (hasRefusingLimit && origin !== null)) return own;
  return consumers.flatMap(({ name, waits }) => {
    const text = `its consumer ${name} delivered none of the messages that waited`;
    return stalled(waits, { symptom: 'undelivered', consumer: name, parts: ['pauses'], text });
  });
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

function spansBetween(timesMs: readonly number[]): Span[] {
  const sorted = timesMs.toSorted((one, other) => one - other);
  return sorted.slice(1).map((untilMs, at) => ({ fromMs: sorted[at]!, untilMs }));
}
