/** The points at the exchanges that no typical message needs, from the trial without pacing. */
import { groupBy, pushAll } from '../../../base/collections.js';
import type { Exchange } from '../outside/exchanges.js';
import { fits, indexesOf, withWording, type Shape } from './exchange-shapes.js';
import type { Goal, Point } from './goal.js';

/** How many exchanges of a long test are looked at. */
const SAMPLE = 5_000;

export interface Where {
  readonly service: string;
  readonly dependency: string;
}

/** The results of the paced trial, whose messages came one at a time. */
interface Paced {
  /** The shapes that the points in handlers cover. */
  readonly known: readonly Shape[];
  /** The exchanges at those points. */
  readonly struck: readonly Exchange[];
  /** The exchanges for all messages. */
  readonly inHandlers: readonly Exchange[];
}

/** An exchange by its index, and what recognises it in another trial. */
interface Choice {
  readonly at: number;
  readonly shape: Shape;
}

export function backgroundGoals(
  exchanges: readonly Exchange[],
  paced: Paced,
  where: Where,
): Goal[] {
  const [known, struck] = [[...paced.known], [...paced.struck]];
  // One instance may do work that the others do not, as the holder of a lease does.
  return samplesOf(exchanges).flatMap((own) => {
    const sized = bySize(own, { ...paced, known });
    const worded = byWording(own, [...struck, ...sized.map(({ at }) => own[at]!)]);
    pushAll(
      known,
      sized.map(({ shape }) => shape),
    );
    pushAll(
      struck,
      [...sized, ...worded].map(({ at }) => own[at]!),
    );
    return [...sized, ...worded]
      .flatMap((choice) => [choice, ...withOtherResponse(own, choice)])
      .map((choice) => ({ ...goalOf(choice, where), ...wordedOf(own, choice) }));
  });
}

/**
 * An exchange of a handler, early if it can be, at which other messages wait in the service, if there is one.
 *
 * @param earliestOf  chooses among this many exchanges of that shape, from 1
 */
export function amidBurst(
  exchanges: readonly Exchange[],
  [first]: readonly Shape[],
  earliestOf: (count: number) => number,
  isAmidBacklog: (exchange: Exchange) => boolean,
  where: Where & Pick<Point, 'hold'>,
): Goal[] {
  if (first === undefined) return [];
  const own = samplesOf(exchanges)[0]!;
  const indexes = indexesOf(own, first);
  const nthOf = (among: readonly Exchange[]): number => {
    const earliest = earliestOf(among.length);
    const places = among.flatMap((each, at) => (isAmidBacklog(each) ? at + 1 : []));
    return places.find((place) => place >= earliest) ?? places.at(-1) ?? earliest;
  };
  const nth = nthOf(indexes.map((at) => own[at]!));
  const at = indexes[nth - 1];
  if (at !== undefined) return [goalOf({ at, shape: { ...first, nth } }, where)];
  // The sizes differ from message to message, so the place has to do.
  const exchange = nthOf(own);
  return exchange > own.length
    ? []
    : [{ points: [{ ...where, at: 'ready', exchange }], mayNotRecur: true }];
}

/**
 * Those that came more than once belong to a poll, to a path that few messages take, or to requests that
 * lockstep does not see. Those that no message of the paced trial needed belong to a batch or a timer.
 */
function bySize(own: readonly Exchange[], { known, inHandlers }: Paced): Choice[] {
  const paced = inHandlers.slice(0, SAMPLE);
  const shapes = [...known];
  const choices: Choice[] = [];
  for (const [at, exchange] of own.entries()) {
    if (shapes.some((shape) => fits(exchange, shape))) continue;
    const size = { bytes: exchange.bytes, after: exchange.previous?.bytes ?? null };
    const again = own.findIndex((other, place) => place > at && fits(other, size));
    if (again < 0 && paced.some((other) => fits(other, { ...size, after: null }))) continue;
    const shape = { ...size, nth: again < 0 ? 1 : 2 };
    shapes.push(shape);
    choices.push({ at: Math.max(at, again), shape });
  }
  return choices;
}

/** Different calls of an HTTP API are alike in size. Words that came only once may be an id. */
function byWording(own: readonly Exchange[], struck: readonly Exchange[]): Choice[] {
  const met = new Set(struck.flatMap(({ wordings }) => wordings));
  const seen = new Set<string>();
  return own.flatMap(({ bytes, wordings }, at) => {
    const wording = wordings.find((each) => seen.has(each) && !met.has(each));
    for (const each of wordings) (wording === undefined ? seen : met).add(each);
    if (wording === undefined) return [];
    const shape = { bytes, after: null, wording };
    return { at, shape: { ...shape, nth: indexesOf(own, shape).indexOf(at) + 1 } };
  });
}

/**
 * A poll that has found something. Empty responses differ a little too, so the largest step in size
 * divides them. The larger ones get a point, and so do the smaller ones if they are rarer.
 */
function withOtherResponse(own: readonly Exchange[], { shape }: Choice): Choice[] {
  const answered = indexesOf(own, shape).flatMap((at) => own[at]!.responseBytes || []);
  const sizes = [...new Set(answered)].sort((one, other) => one - other);
  const [step] = sizes
    .slice(1)
    .map((size, at) => ({ from: sizes[at]!, factor: size / sizes[at]! }))
    .sort((one, other) => other.factor - one.factor);
  if (step === undefined) return [];
  const sides = [
    { min: 1, max: step.from },
    { min: step.from + 1, max: Infinity },
  ].map((response) => ({ ...shape, response, nth: 1 }));
  const [small, large] = sides.map((each) => indexesOf(own, each).length);
  return sides
    .slice(small! < large! ? 0 : 1)
    .map((each) => ({ at: indexesOf(own, each)[0]!, shape: each }));
}

/** The request before an exchange may have been a ping. */
function wordedOf(own: readonly Exchange[], { at, shape }: Choice): Pick<Goal, 'wordedShape'> {
  const wordedShape = withWording(own, at, { ...shape, after: null });
  return shape.after === null || wordedShape === undefined ? {} : { wordedShape };
}

/** Places count for each instance by itself. */
function samplesOf(exchanges: readonly Exchange[]): Exchange[][] {
  return Array.from(groupBy(exchanges, ({ service }) => service).values(), (own) =>
    own.slice(0, SAMPLE),
  );
}

function goalOf({ at, shape }: Choice, where: Where): Goal {
  return { points: [{ ...where, at: 'ready', exchange: at + 1 }], shape, mayNotRecur: true };
}
