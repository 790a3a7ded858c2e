/**
 * Recognises an exchange of one trial in another. Polls and other messages shift the places of
 * exchanges, and TLS hides their bytes. What stays is the size of a request and of the one before it.
 */
import { isNear, type Exchange } from '../outside/exchanges.js';

export interface Shape {
  readonly bytes: number;
  /** The size of the request before it on its connection; null: any. */
  readonly after: number | null;
  /** It has the words of this digest. */
  readonly wording?: string;
  /** The sizes of its response, as of a poll that has found something. */
  readonly response?: { readonly min: number; readonly max: number };
  /** Its place among the exchanges that fit, from 1. */
  readonly nth: number;
}

export function fits(
  { bytes, wordings, responseBytes, previous }: Exchange,
  shape: Omit<Shape, 'nth'>,
): boolean {
  const { min, max } = shape.response ?? { min: 0, max: Infinity };
  if (!isNear(bytes, shape.bytes) || responseBytes < min || responseBytes > max) return false;
  if (shape.wording !== undefined && !wordings.includes(shape.wording)) return false;
  return shape.after === null || (previous !== null && isNear(previous.bytes, shape.after));
}

export function indexesOf(exchanges: readonly Exchange[], shape: Omit<Shape, 'nth'>): number[] {
  return exchanges.flatMap((each, at) => (fits(each, shape) ? at : []));
}

/** The shape of the exchange at this place, with its leading words too. Undefined: TLS hides them. */
export function withWording(
  exchanges: readonly Exchange[],
  at: number,
  shape: Shape,
): Shape | undefined {
  const [wording] = exchanges[at]!.wordings;
  if (wording === undefined) return undefined;
  const worded = { ...shape, wording };
  return { ...worded, nth: indexesOf(exchanges, worded).indexOf(at) + 1 };
}

export function bySizeAlone(exchange: Exchange): Exchange {
  return { ...exchange, previous: null };
}

/** The shape of each exchange. A request before the first of them belongs to other work. */
export function shapesOf(exchanges: readonly Exchange[]): Shape[] {
  const fromMs = exchanges[0]?.atMs ?? 0;
  return exchanges.map(({ bytes, previous }, at) => {
    const size = {
      bytes,
      after: previous !== null && previous.atMs >= fromMs ? previous.bytes : null,
    };
    return { ...size, nth: exchanges.slice(0, at + 1).filter((each) => fits(each, size)).length };
  });
}

/**
 * The shapes of calls that a handler may make side by side, by their sizes alone. Null: nothing suggests
 * that, or their sizes vary.
 *
 * @param all  the exchanges for each of several messages
 */
export function unorderedShapes(
  exchanges: readonly Exchange[],
  all: readonly (readonly Exchange[])[],
): Shape[] | null {
  const shapes = shapesOf(exchanges.map(bySizeAlone));
  const places = all.map((own) => shapes.map((shape) => indexesOf(own, shape)[shape.nth - 1]));
  if (places.flat().includes(undefined)) return null;
  const isShuffled = places.some((own) => own.some((place, at) => place! < (own[at - 1] ?? 0)));
  const changesConnection = all.some((own) =>
    own.some(
      ({ previous }, at) => at > 0 && previous !== null && previous.atMs !== own[at - 1]!.atMs,
    ),
  );
  return isShuffled || changesConnection ? shapes : null;
}
