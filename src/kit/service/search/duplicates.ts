/**
 * A test often sends a message twice. The service does nothing for the second one, unless a fault has
 * lost the first. So a fault at either says nothing about the other messages.
 */
import { groupBy } from '../../../base/collections.js';
import { attemptKey } from '../proxy/in-hand.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import { isTurnedDown } from './paths.js';
import { siteText, sitesIn, type KnownStream, type Source } from './sites.js';

/** One for a point, and one to follow it. */
const SINGLES_MIN = 2;

interface Kind {
  readonly where: Source;
  /** The keys of equal messages, in order. */
  readonly equals: readonly string[][];
  /** Whether enough of its messages have no equal, and are not turned down. */
  readonly hasSingles: boolean;
}

/** Marks the steps about equal messages. The first of each stays unmarked if its kind has too few others. */
export function withDuplicates(
  steps: readonly TimedStep[],
  streams: readonly KnownStream[],
): TimedStep[] {
  const marks = new Map(
    kindsWithDuplicates(steps, streams).flatMap(({ equals, hasSingles }) =>
      equals.flatMap((keys) =>
        keys
          .map((key, at) => [key, { among: at === 0 ? 'originals' : 'duplicates' }] as const)
          .slice(hasSingles ? 0 : 1),
      ),
    ),
  );
  return steps.map((step) => ({ ...step, ...marks.get(attemptKey(step)) }));
}

/** The kinds whose points meet messages that have a duplicate, in words. */
export function repairedKinds(
  steps: readonly TimedStep[],
  streams: readonly KnownStream[],
): string[] {
  return kindsWithDuplicates(steps, streams)
    .filter(({ hasSingles }) => !hasSingles)
    .map(({ where }) => `a message of ${siteText(where)} that no duplicate follows`);
}

function kindsWithDuplicates(steps: readonly TimedStep[], streams: readonly KnownStream[]): Kind[] {
  const turnedDown = new Set(steps.filter(isTurnedDown).map(attemptKey));
  return sitesIn(inputsIn(steps), streams).flatMap(({ where, steps: own }) => {
    const all = Array.from(groupBy(own, contentOf).values(), (each) => [
      ...new Set(each.map(attemptKey)),
    ]);
    const equals = all.filter(({ length }) => length > 1);
    // If more than a pair are all equal, their content is not what tells them apart.
    if (equals.length === 0 || (all.length === 1 && all[0]!.length > 2)) return [];
    const singles = all.filter((keys) => keys.length === 1 && !turnedDown.has(keys[0]!));
    return { where, equals, hasSingles: singles.length >= SINGLES_MIN };
  });
}

function contentOf({ fingerprint, label, headersDigest = '' }: Step): string {
  return fingerprint ?? `${label} ${headersDigest}`;
}
