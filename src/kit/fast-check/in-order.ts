/**
 * Picks one value of a list, each with equal probability, and shrinks to the first value that still
 * fails. `fc.constantFrom` tries only the very first.
 */
import * as fc from 'fast-check';

type Shrinks<T> = ReturnType<fc.Arbitrary<T>['shrink']>;

/** @param values  from the simplest to the most complex */
export function inOrder<const T>(...values: readonly [T, ...T[]]): fc.Arbitrary<T> {
  return new InOrder(values);
}

export class InOrder<T> extends fc.Arbitrary<T> {
  readonly #values: readonly T[];
  readonly #place: fc.Arbitrary<number>;

  constructor(values: readonly T[]) {
    super();
    this.#values = values;
    this.#place = fc.nat({ max: values.length - 1 });
  }

  override generate(random: Parameters<fc.Arbitrary<T>['generate']>[0]): fc.Value<T> {
    return this.#at(this.#place.generate(random, undefined).value);
  }

  override canShrinkWithoutContext(value: unknown): value is T {
    return this.#values.includes(value as T);
  }

  /**
   * Tries all smaller values again each time, because one may fail once other parts have shrunk.
   */
  override shrink(value: T): Shrinks<T> {
    const places = Array(this.#values.indexOf(value)).keys();
    return streamOf([...places].map((place) => this.#at(place)));
  }

  #at(place: number): fc.Value<T> {
    return new fc.Value(this.#values[place]!, undefined);
  }
}

/** fast-check 5 accepts plain iterators, fast-check 4 needs its own class. */
function streamOf<T>(values: readonly fc.Value<T>[]): Shrinks<T> {
  const { stream } = fc as { readonly stream?: typeof fc.stream };
  const iterator = values.values();
  return stream === undefined ? (iterator as unknown as Shrinks<T>) : stream(iterator);
}
