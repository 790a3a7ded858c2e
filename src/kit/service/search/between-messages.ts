/** The outages between two messages of a path, which show a handle that has become stale. */
import { maxOf, minOf } from '../../../base/collections.js';
import { listed } from '../../../base/text.js';
import { inputsIn, type Step } from '../proxy/traffic.js';
import type { Baseline, KnownService } from './baseline.js';
import type { FaultPoint } from './fault-point.js';
import type { Point } from './goal.js';
import type { Choice } from './idle-points.js';
import { allPathsOf, type Path } from './paths.js';
import { numbersOf } from './sends.js';
import { sitesIn, sourcesIn } from './sites.js';
import { clientsIn } from './work-points.js';

/** Each costs a long outage. */
const WITHIN_PATHS_MAX = 2;

/** From one of the test's messages to another, by their numbers. */
type Span = readonly [first: number, last: number];

/**
 * A path may keep a handle from its first message, which a new connection makes stale. The partition
 * during the work can come before that handle is made, so these points come between two messages.
 */
export const withinPaths: Choice = (_early, service, baseline) =>
  service.isUnconnected ? [] : betweenMessages(service, baseline);

/**
 * After the first message of each kind and path, and before its last, for as many as a few points can.
 *
 * @param holds  the test's messages before which other points come
 */
export function betweenMessages(
  service: KnownService,
  baseline: Baseline,
  holds: readonly number[] = [],
): Point[] {
  const spanOf = spansIn(baseline);
  const groups = [
    ...sitesIn(inputsIn(service.steps), baseline.streams),
    ...pathsToDivide(service, baseline),
  ];
  const end = lastForEachSource(service, baseline);
  const spans = groups
    .map(spanOf)
    .map(([first, last]): Span => [Math.max(first, service.sentBefore ?? 0), Math.min(last, end)])
    .filter((span) => !isDivided(span, holds));
  return cutsThrough(spans, WITHIN_PATHS_MAX).map((number) =>
    atRestBefore(number + 1, service, baseline),
  );
}

/** The last of the test's messages from which on each source gets one, of those that the test feeds itself. */
export function lastForEachSource({ steps }: KnownService, baseline: Baseline): number {
  const spans = sourcesIn(inputsIn(steps), baseline.streams).map(spansIn(baseline));
  return minOf(spans.map(([, last]) => last).filter((last) => last > 0));
}

export function atRestBefore(number: number, service: KnownService, baseline: Baseline): Point {
  return {
    service: service.name,
    // A partition at `idle` would last only until its consumers expire.
    at: 'test',
    nth: number - (service.sentBefore ?? 0),
    hold: number,
    quiet: `${baseline.quietMs}ms`,
  };
}

/**
 * The paths of the test's own messages that no partition is known to have divided, in words.
 *
 * @param passed  the points of the trials that passed
 */
export function undividedPaths(baseline: Baseline, passed: readonly FaultPoint[]): string[] {
  const spanOf = spansIn(baseline);
  const cuts = passed.filter(
    ({ fault, at, amidMessages = false }) =>
      fault === 'partition' && at === 'test' && !amidMessages,
  );
  const left = clientsIn(baseline).flatMap((service) => {
    const holds = cuts.flatMap((cut) => (cut.service === service.name ? (cut.hold ?? []) : []));
    return pathsToDivide(service, baseline).flatMap((path) => {
      const span = spanOf(path);
      return span[1] > 0 && !isDivided(span, holds) ? path.of : [];
    });
  });
  return left.length === 0
    ? []
    : [`a partition between two messages of ${listed([...new Set(left)])}`];
}

function pathsToDivide(service: KnownService, baseline: Baseline): Path[] {
  return allPathsOf(service, baseline).filter(({ steps }) => steps[0]!.among === undefined);
}

function spansIn({
  services,
  sends,
}: Baseline): (group: { readonly steps: readonly Step[] }) => Span {
  const numberOf = numbersOf(services, sends);
  return ({ steps }) => {
    const numbers = steps.flatMap((step) => numberOf(step) ?? []);
    return [minOf(numbers), maxOf(numbers)];
  };
}

function isDivided([first, last]: Span, holds: readonly number[]): boolean {
  return holds.some((hold) => hold > first && hold <= last);
}

/** The numbers of the messages after which a cut divides the most spans that are still whole. */
function cutsThrough(spans: readonly Span[], countMax: number): number[] {
  const wholeAfter = (cut: number): Span[] =>
    spans.filter(([first, last]) => cut < first || cut >= last);
  const [best] = spans
    .flatMap(([first, last]) => (first < last ? first : []))
    .sort((one, other) => wholeAfter(one).length - wholeAfter(other).length);
  return best === undefined || countMax === 0
    ? []
    : [best, ...cutsThrough(wholeAfter(best), countMax - 1)];
}
