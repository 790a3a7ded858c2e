/** One kind of subject may be published from several places in a service's code. Each gets a point. */
import { getOrInsert, maxOf, minOf, sumOf } from '../../../base/collections.js';
import { sourceKey } from '../proxy/in-hand.js';
import { HTTP, inputsIn, type TimedStep } from '../proxy/traffic.js';
import type { Baseline } from './baseline.js';
import { placeIn, type Goal, type Point } from './goal.js';
import { aimAt, furtherReplies, pathSuffix } from './paths.js';
import { coveredKinds, mayHideAKind } from './silent-kinds.js';
import { isAt, partsOf, siteOf, siteText, sitesIn, strayRule, type Site } from './sites.js';

/** For one handler. */
const PUBLISHES_MAX = 4;

type Part = Site<TimedStep> & Pick<Goal, 'path'>;

/**
 * Splits a site by the kinds of message that the service was handling, and by their paths: of each
 * consumer and subscription, the one that it finished next. What precedes all messages is a part too,
 * and so is each operation on keys.
 */
export function byHandler(
  site: Site<TimedStep>,
  steps: readonly TimedStep[],
  { streams }: Baseline,
): Part[] {
  if (!isPublishing(site.steps)) {
    const further = furtherReplies(steps);
    const covered = coveredKinds(steps, streams);
    const keyOf = (step: TimedStep): string =>
      further.get(step) ?? covered.get(step) ?? (isNeedless(step) ? 'needless' : pathSuffix(step));
    return withAims(partsOf(site, keyOf), (step) => [step]);
  }
  const ends = endsAfter(steps);
  const handlerOf = handlerRule(steps, ends, streams);
  const handlers = new Set(site.steps.filter((step) => ends.has(step)).map(handlerOf));
  const isEarly = earlyRule(steps);
  const keyOf = (step: TimedStep): string =>
    isEarly(step) ? 'start' : handlers.size < 2 ? '' : handlerOf(step);
  const operationOf = operationRule(steps);
  const mixed = partsOf(site, keyOf);
  const ofKeys = partsOf(site, (step) => JSON.stringify([operationOf(step), keyOf(step)]));
  // A handler that writes a key and removes another has to keep its length.
  const keepsMixed =
    ofKeys.length > mixed.length && runsOf(site.steps, steps).length < site.steps.length;
  const parts = [...(keepsMixed ? mixed : []), ...ofKeys].sort(
    (one, other) => Number(isEarly(one.steps[0]!)) - Number(isEarly(other.steps[0]!)),
  );
  return handlers.size < 2 ? parts : withAims(parts, (step) => ends.get(step) ?? []);
}

/** What a publish does to a key. A creation that finds its key stores nothing, so other code follows it. */
export function operationRule(steps: readonly TimedStep[]): (step: TimedStep) => string {
  const stored = new Set(confirmedPublishes(steps).values());
  return (step) => {
    if (step.createsKey !== true) return step.removesKey ?? '';
    return step.kind === 'publishAck' || stored.has(step) ? 'creation' : 'conflict';
  };
}

/** The same for the steps that the same kinds and paths of message were in hand for. */
function handlerRule(
  steps: readonly TimedStep[],
  ends: ReadonlyMap<TimedStep, TimedStep[]>,
  streams: Baseline['streams'],
): (step: TimedStep) => string {
  const kinds = sitesIn(inputsIn(steps), streams);
  return (step) =>
    (ends.get(step) ?? [])
      .map((end) => `${kinds.indexOf(siteOf(end, kinds, streams)!)}${pathSuffix(end)}`)
      .sort()
      .join();
}

function withAims(
  parts: readonly Site<TimedStep>[],
  endsOf: (step: TimedStep) => readonly TimedStep[],
): Part[] {
  return parts.map((part) => {
    const unusual = part.steps.flatMap(endsOf).filter((end) => pathSuffix(end) !== '');
    const [end] = unusual;
    if (end === undefined || parts.length === 1) return part;
    return { ...part, ...aimAt(`${end.stream ?? end.subject}${pathSuffix(end)}`, unusual) };
  });
}

/** Whether a step precedes all messages. */
export function earlyRule(steps: readonly TimedStep[]): (step: TimedStep) => boolean {
  const fromMs = inputsIn(steps)[0]?.atMs ?? 0;
  return ({ atMs }) => atMs < fromMs;
}

/**
 * A handler may publish several times at one site, each time with other code. These distances from the
 * first point meet each of them.
 */
export function offsetsIn(
  { steps: own }: Site<TimedStep>,
  steps: readonly TimedStep[],
  { streams, sentByTest }: Baseline,
): number[] {
  if (!isPublishing(own)) return [0];
  const sizes = sitesIn(inputsIn(steps), streams).map((site) => site.steps.length);
  const runs = runsOf(own, steps);
  const inHandlers = sumOf(runs, ({ length }) => length);
  if (2 * inHandlers < own.length) return withoutEnds(own.length, sizes, sentByTest);
  const lengths = runs.map(({ length }) => length);
  if (maxOf(lengths) > PUBLISHES_MAX) return overlapping(own.length, inHandlers / minOf(sizes));
  const first = placeIn(own.length, 0) - 1;
  return [...new Set([minOf(lengths), maxOf(lengths), lengths.at(-1)!])].flatMap((length) => {
    const alike = runs.filter((run) => run.length === length);
    const run = alike.find((each) => own.indexOf(each.at(-1)!) >= first) ?? alike[0]!;
    return run.map((step) => (own.indexOf(step) - first + own.length) % own.length);
  });
}

/** The position of the same step in the last handler that has as many, or else that of the last step. */
export function lastLike(
  at: number,
  { steps: own }: Site<TimedStep>,
  steps: readonly TimedStep[],
): number {
  const runs = isPublishing(own) ? runsOf(own, steps) : [];
  const run = runs.find((each) => each.includes(own[at]!));
  if (run === undefined || run.length > PUBLISHES_MAX) return own.length - 1;
  const last = runs.findLast(({ length }) => length === run.length)!;
  return own.indexOf(last[run.indexOf(own[at]!)]!);
}

/** Handlers that run side by side may take turns, or all come to the same publish together. */
function overlapping(count: number, perMessage: number): number[] {
  const each = Math.min(PUBLISHES_MAX, Math.round(perMessage)) || 1;
  const share = Math.floor(count / each);
  const stride = share - ((share - 1) % each);
  return rangeOf(0, each).map((nth) => nth * stride);
}

/**
 * No ack follows the publishes of an ordered consumer or of a relay. They may belong to the messages of
 * one kind or of all, and the kinds may take turns or come one after the other.
 *
 * @param sizes  how many messages of each kind the service received
 */
function withoutEnds(count: number, sizes: readonly number[], sentByTest: number): number[] {
  const all = sumOf(sizes, (size) => size) || sentByTest;
  const messages = [all, ...sizes].find((size) => count % size === 0);
  if (messages === undefined && (all === 0 || count < all)) return [0];
  const each = Math.min(PUBLISHES_MAX, Math.round(count / (messages ?? all)));
  // Publishes that are left over may be those of the start.
  const kinds = messages === undefined ? 2 : sizes.includes(messages) ? 1 : sizes.length || 1;
  const shared = Math.min(PUBLISHES_MAX, kinds);
  const later = rangeOf(1, shared - 1).flatMap((nth) =>
    rangeOf(Math.floor((nth * count) / shared), each),
  );
  // Half of the messages may cause two publishes, and the others none.
  const length = Math.min(PUBLISHES_MAX, count, Math.max(2, each * shared));
  return [...new Set([...rangeOf(0, length), ...later])];
}

/** The sites whose publishes cannot all be told apart, in words. */
export function mixedPublishes({ services, streams }: Baseline): string[] {
  return services.flatMap(({ steps }) => {
    const inputs = inputsIn(steps);
    const ends = endsAfter(steps);
    const handlerOf = handlerRule(steps, ends, streams);
    const publishes = steps.filter(({ kind }) => kind === 'publish');
    return sitesIn(publishes, streams).flatMap(({ where, steps: own }) => {
      const lengths = runsOf(own, steps).map(({ length }) => length);
      const inHandlers = sumOf(lengths, (length) => length);
      if (own.length > 1 && inHandlers < own.length)
        return `some publishes on ${siteText(where)} (not all belong to an acknowledged message)`;
      const isShared = new Set(own.map(({ service }) => service)).size > 1;
      // If handlers take turns, publishes come before each end.
      const mayOverlap =
        (maxOf(lengths) > 1 && (lengths.length < inputs.length || isShared)) ||
        mayHideAKind(
          own,
          own.flatMap((step) => ends.get(step) ?? []),
          steps,
          streams,
        ) ||
        own.some((step) => (ends.get(step)?.length ?? 0) > 1) ||
        ((isShared || endOutOfTurn(steps)) && new Set(own.map(handlerOf)).size > 1);
      return maxOf(lengths) > PUBLISHES_MAX || new Set(lengths).size > 2 || mayOverlap
        ? `some of a handler's publishes on ${siteText(where)} (lockstep cannot tell them apart)`
        : [];
    });
  });
}

/** Whether messages were finished in another order than they came or were stored in. */
function endOutOfTurn(steps: readonly TimedStep[]): boolean {
  const ends = steps.filter(({ handling }) => handling !== undefined);
  return ends.slice(1).some(({ handling, stream, seq = 0 }, at) => {
    const before = ends[at]!;
    const isOlder = stream === before.stream && seq < (before.seq ?? 0);
    return isOlder || handling!.receivedMs < before.handling!.receivedMs;
  });
}

/**
 * The sites whose last publish to a stream is outside any handler, in words. Later work may be all that
 * makes a relay try again. But no point can show that, because a correct one may sweep only now and then.
 */
export function unwokenRelays({ services, streams }: Baseline): string[] {
  const stored = streams.flatMap(({ subjects }) => subjects);
  return services.flatMap(({ steps }) => {
    const ends = endsAfter(steps);
    const publishes = steps.filter(({ kind }) => kind === 'publish');
    return sitesIn(publishes, streams)
      .filter(({ source }) => stored.includes(source.subject!))
      .filter(({ steps: own }) => own.length > 1 && !ends.has(own.at(-1)!))
      .map(({ where }) => `a lost publish on ${siteText(where)} that no later work follows`);
  });
}

/** The work of a service that gets messages is to finish them, so what else it publishes is not timed. In words. */
export function untimedRelays({ services, streams }: Baseline): string[] {
  const readers = services.filter(({ steps }) => inputsIn(steps).length > 0);
  return readers.flatMap(({ steps }) => {
    const [ends, isEarly] = [endsAfter(steps), earlyRule(steps)];
    const apart = steps.filter(
      (step) => step.kind === 'publish' && !ends.has(step) && !isEarly(step),
    );
    return sitesIn(apart, streams).map(
      ({ where }) => `recoverWithin for a relay or a timer on ${siteText(where)}`,
    );
  });
}

/** Whether the point's publish, and each like it after the start, is for a message that comes again if its handler fails. */
export function isOnlyForRepeated(
  point: Point,
  { services, streams }: Baseline,
  kind: 'publish' | 'publishAck' = 'publish',
): boolean {
  const { steps } = services.find(({ name }) => name === point.service)!;
  const ends = endsAfter(steps);
  const isEarly = earlyRule(steps);
  const own = steps.filter((step) => step.kind === kind);
  // A lost acknowledgement meets one publish, but a refusal may meet all that fit the point.
  const isStray = strayRule(point, kind === 'publishAck' ? own : [], streams);
  return own
    .filter((step) => isAt(point, step, false))
    .filter((step, at) => at + 1 === point.nth || !(isEarly(step) || isStray(step)))
    .every((step) => ends.get(step)?.every(comesAgain) === true);
}

/** Whether the point's publish is for such a message, and so is each like it that follows, up to `count` in all. */
export function areForRepeated(point: Point, { services }: Baseline, count: number): boolean {
  const { steps } = services.find(({ name }) => name === point.service)!;
  const ends = endsAfter(steps);
  const first = (point.nth ?? 1) - 1;
  return publishesAt(point, steps)
    .slice(first, first + count)
    .every((step) => ends.get(step)?.every(comesAgain) === true);
}

export function comesAgain({ stream, subscription }: TimedStep): boolean {
  return stream !== undefined || subscription === HTTP;
}

export function publishesAt(point: Point, steps: readonly TimedStep[]): TimedStep[] {
  return steps.filter((step) => step.kind === 'publish' && isAt(point, step, false));
}

/** Whether the handler of the point's publish makes a further one there, which a refusal would fail too. */
export function isFollowedInHandler(point: Point, { services }: Baseline): boolean {
  const { steps } = services.find(({ name }) => name === point.service)!;
  const own = publishesAt(point, steps);
  const step = own[(point.nth ?? 1) - 1]!;
  return runsOf(own, steps).some((run) => run.slice(0, -1).includes(step));
}

/** The publishes that come before the same end of a handler. */
function runsOf(own: readonly TimedStep[], steps: readonly TimedStep[]): TimedStep[][] {
  const ends = endsAfter(steps);
  const runs = new Map<TimedStep, TimedStep[]>();
  for (const step of own)
    if (ends.has(step)) getOrInsert(runs, ends.get(step)![0]!, () => []).push(step);
  return [...runs.values()];
}

function rangeOf(from: number, length: number): number[] {
  return Array.from({ length }, (_, at) => from + at);
}

/**
 * For each step at which its instance had a message in hand, the next step of each source that finished
 * one of those. The earliest comes first. A handler need not await a publish, so its acknowledgement goes by the publish.
 */
export function endsAfter(steps: readonly TimedStep[]): Map<TimedStep, TimedStep[]> {
  const ends = new Map<TimedStep, TimedStep[]>();
  const next = new Map<string, Map<string, TimedStep>>();
  for (const step of steps.toReversed()) {
    const bySource = getOrInsert(next, step.service, () => new Map<string, TimedStep>());
    if (step.handling !== undefined) bySource.set(sourceKey(step), step);
    const open = [...bySource.values()].filter((end) => step.atMs >= end.handling!.receivedMs);
    if (open.length > 0)
      ends.set(
        step,
        open.sort((one, other) => one.atMs - other.atMs),
      );
  }
  for (const [ack, publish] of confirmedPublishes(steps)) {
    const own = ends.get(publish);
    if (own === undefined) ends.delete(ack);
    else ends.set(ack, own);
  }
  return ends;
}

/** The publish of each acknowledgement. Equal ones are confirmed in order, but some ask for no response. */
function confirmedPublishes(steps: readonly TimedStep[]): Map<TimedStep, TimedStep> {
  const confirmed = new Map<TimedStep, TimedStep>();
  const waiting = new Map<string, TimedStep[]>();
  for (const step of steps.toReversed().filter((each) => isPublishing([each]))) {
    const acks = getOrInsert(waiting, `${step.service} ${step.label}`, () => []);
    if (step.kind === 'publishAck') acks.push(step);
    else if (acks.length > 0) confirmed.set(acks.shift()!, step);
  }
  return confirmed;
}

/** As the ack with which a framework follows a term. */
function isNeedless({ kind, handling }: TimedStep): boolean {
  return kind !== 'reply' && handling === undefined;
}

function isPublishing([first]: readonly TimedStep[]): boolean {
  return first!.kind === 'publish' || first!.kind === 'publishAck';
}
