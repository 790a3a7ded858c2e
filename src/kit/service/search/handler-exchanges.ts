/** Which exchanges with a dependency each message of a handler has needed, and how another trial finds them. */
import { maxOf, minOf } from '../../../base/collections.js';
import type { Exchange } from '../outside/exchanges.js';
import { INPUTS, type TimedStep } from '../proxy/traffic.js';
import type { Where } from './background-points.js';
import { endOf } from './batches.js';
import {
  fits,
  indexesOf,
  shapesOf,
  unorderedShapes,
  withWording,
  type Shape,
} from './exchange-shapes.js';
import { FINAL_FRAMES, isFinalAnswer } from './frame-points.js';
import type { Goal } from './goal.js';
import { AFTERMATH_MS } from './pacer.js';
import { deliveryKey } from './paths.js';
import type { Site, Source } from './sites.js';

/** How much of a long test and a long handler is looked at. */
export const SAMPLE = { messages: 20, exchanges: 500 };

/** The exchanges for one message, which is the nth of its source. */
interface Handled {
  readonly nth: number;
  readonly step: TimedStep;
  readonly own: readonly Exchange[];
  /** The step that finished it. */
  readonly end: TimedStep | undefined;
}

interface Confirmed extends Handled {
  /** How many of its exchanges came before its answer. */
  readonly awaited: number;
}

/** What the messages of one kind needed, when they came one at a time. */
export interface Handler extends Pick<Goal, 'path'> {
  readonly source: Source;
  readonly all: readonly Handled[];
  readonly usual: readonly Handled[];
  readonly typical: Handled;
  /** Some of the last ones that have an ack, a term or a reply. */
  readonly tail: readonly Confirmed[];
  /** Whether the very last got no answer at all. */
  readonly endsUnseen: boolean;
}

export function handlerOf(
  site: Site<TimedStep>,
  steps: readonly TimedStep[],
  exchanges: readonly Exchange[],
): Handler {
  const handledFrom = (first: number): Handled[] =>
    site.steps.slice(first, first + SAMPLE.messages).map((step, at) => ({
      nth: site.places[first + at]!,
      step,
      own: exchangesFor(step, steps, exchanges),
      end: endOf(step, steps),
    }));
  const all = handledFrom(0);
  // The first message opens connections and prepares statements, and the last leaves no later work.
  const usual = all.length > 2 ? all.slice(1, -1) : all.slice(-1);
  const count = usual.map(({ own }) => own.length).sort((one, other) => one - other)[
    usual.length >> 1
  ];
  const typical = usual.find(({ own }) => own.length === count)!;
  const tail = handledFrom(Math.max(0, site.steps.length - SAMPLE.messages)).flatMap((each) => {
    const { end } = each;
    if (end === undefined || !FINAL_FRAMES.includes(end.kind)) return [];
    return { ...each, awaited: each.own.filter(({ atMs }) => atMs <= end.atMs).length };
  });
  const endsUnseen = endOf(site.steps.at(-1)!, steps) === undefined;
  return { source: site.where, all, usual, typical, tail, endsUnseen };
}

/** The same for the message with the most exchanges, if some need more than a typical one. */
export function longestOf(handler: Handler): Handler[] {
  const longest = handler.usual.reduce((one, other) =>
    other.own.length > one.own.length ? other : one,
  );
  return longest.own.length > handler.typical.own.length ? [onlyFor(longest, handler)] : [];
}

/** The same for its first and its last message, if they need other exchanges than a typical one. Polls make the last look so by chance. */
export function edgesOf(handler: Handler, polls: boolean): Handler[] {
  const { all, usual, typical } = handler;
  const has = ({ own }: Handled, { bytes }: Exchange): boolean =>
    own.some((each) => fits(each, { bytes, after: null }));
  const steady = typical.own.filter((exchange) => usual.every((each) => has(each, exchange)));
  const isTypical = (each: Handled): boolean =>
    each.own.length === typical.own.length && steady.every((exchange) => has(each, exchange));
  return [...new Set([all[0]!, ...(polls ? [] : all.slice(-1))])]
    .filter((each) => !isTypical(each))
    .map((each) => onlyFor(each, handler));
}

/**
 * The same for the last message that awaits any exchange, and the last with the usual number of them and with the most, unless
 * the points of the typical one meet them all.
 *
 * @param others  those that have points of their own
 */
export function lastsOf(handler: Handler, polls: boolean, others: readonly Handler[]): Handler[] {
  const { shapes, isRegular } = patternOf(handler, polls);
  const lasts = [
    handler.tail.findLast(({ awaited }) => awaited > 0),
    ...(polls ? [] : [lastUsual(handler), lastLongest(handler)]),
  ];
  return [...new Set(lasts)].flatMap((last) => {
    if (last === undefined || others.some(({ typical }) => typical.step === last.step)) return [];
    const met = shapes.flatMap((shape, at) => {
      if (lastWith(handler, at, isRegular ? null : shape) !== last) return [];
      return isRegular ? at : indexesOf(last.own, shape)[shape.nth - 1]!;
    });
    const awaited = { ...last, own: last.own.slice(0, last.awaited) };
    return new Set(met).size === last.awaited
      ? []
      : onlyFor(awaited, { ...handler, tail: [awaited] });
  });
}

function lastUsual({ tail, typical }: Handler): Confirmed | undefined {
  return tail.findLast(({ own }) => own.length === typical.own.length);
}

/** The usual message may only read. The first one opens connections. */
function lastLongest({ tail, all }: Handler): Confirmed | undefined {
  const later = tail.filter(({ step }) => step !== all[0]!.step);
  const most = maxOf(later.map(({ awaited }) => awaited));
  return later.findLast(({ awaited }) => awaited === most);
}

function onlyFor(message: Handled, handler: Handler): Handler {
  const tail = handler.tail.slice(-1).filter(({ step }) => step === message.step);
  return { ...handler, typical: message, usual: [message], tail };
}

/** If each message has the same number of exchanges in a fixed order, and nothing comes in between, their places are certain. */
function patternOf(
  { all, usual, typical: { own } }: Handler,
  polls: boolean,
): { readonly shapes: readonly Shape[]; readonly isRegular: boolean } {
  const unordered = polls
    ? null
    : unorderedShapes(
        own,
        usual.map((each) => each.own),
      );
  const isRegular =
    !polls && unordered === null && usual.every((each) => each.own.length === own.length);
  const shapes = unordered ?? shapesOf(own);
  return { shapes: polls ? withWordings(shapes, own, all.slice(1)) : shapes, isRegular };
}

/** A poll can be as long as a call of the handler. The words tell them apart, if all messages have led to the same. */
function withWordings(
  shapes: readonly Shape[],
  own: readonly Exchange[],
  others: readonly Handled[],
): Shape[] {
  return shapes.map((shape, at) => {
    const worded = withWording(own, at, shape) ?? shape;
    const isSteady = (each: Handled): boolean =>
      each.own.some(({ wordings }) => wordings[0] === worded.wording);
    return others.length > 1 && others.every(isSteady) ? worded : shape;
  });
}

export function handlerGoals(handler: Handler, polls: boolean, where: Where): Goal[] {
  const { source, usual, typical, path } = handler;
  const { nth, own, end } = typical;
  const { shapes, isRegular } = patternOf(handler, polls);
  const confirmedMs = end !== undefined && isFinalAnswer(end) ? end.atMs : -Infinity;
  return shapes.map((shape, at) => {
    const places = usual.flatMap((each) => indexesOf(each.own, shape)[shape.nth - 1] ?? []);
    const last = lastWith(handler, at, isRegular ? null : shape);
    const exchange = (isRegular ? at : commonest(places)) + 1;
    return {
      points: [{ ...where, ...source, nth, exchange }],
      ...(!isRegular && { shape }),
      ...(path && { path }),
      ...(last !== undefined && { lastNth: last.nth }),
      ...(own[at]!.responseBytes === 0 && { isUnanswered: true }),
      ...((own[at]!.respondedMs ?? own[at]!.atMs) > confirmedMs && { isUnconfirmed: true }),
    };
  });
}

/**
 * The last message that awaits this exchange of the typical one. Later ones may have nothing to write.
 *
 * @param shape  null: its place is certain
 */
function lastWith(handler: Handler, at: number, shape: Shape | null): Confirmed | undefined {
  if (shape !== null)
    return handler.tail.findLast(
      ({ own, awaited }) => indexesOf(own.slice(0, awaited), shape).length >= shape.nth,
    );
  const last = lastUsual(handler);
  return at < (last?.awaited ?? 0) ? last : undefined;
}

/** A poll shifts a place only now and then, and always upwards. */
function commonest(places: readonly number[]): number {
  const count = (place: number): number => places.filter((each) => each === place).length;
  return places.toSorted((one, other) => count(other) - count(one) || one - other)[0]!;
}

/** From the arrival of a message until the next one, but not long after its end. */
export function exchangesFor(
  input: TimedStep,
  steps: readonly TimedStep[],
  exchanges: readonly Exchange[],
): Exchange[] {
  const later = steps.filter(({ service, atMs }) => service === input.service && atMs > input.atMs);
  const endMs =
    later.find((each) => each.handling && deliveryKey(each) === deliveryKey(input))?.atMs ??
    input.atMs;
  const next = later.find(({ kind, atMs }) => INPUTS.includes(kind) && atMs > endMs);
  const untilMs = minOf([next?.atMs ?? Infinity, endMs + AFTERMATH_MS]);
  return exchanges
    .filter(
      ({ service, atMs }) => service === input.service && atMs >= input.atMs && atMs < untilMs,
    )
    .slice(0, SAMPLE.exchanges);
}
