/**
 * Values over time in a bounded number of buckets, in one pass and without knowing how long a run
 * is: when the buckets are used up, each two become one.
 */

/** How two neighbouring buckets become one; undefined: the bucket is empty. */
type Join<T> = (earlier: T, later: T) => T;

/** The common axis: times since the first event that was seen. */
export class TimeAxis {
  readonly #most: number;
  readonly #series: BucketSeries<unknown>[] = [];
  #widthMs = 1;
  #used = 0;

  /** @param most  an even number of buckets */
  constructor(most: number) {
    this.#most = most;
  }

  get widthMs(): number {
    return this.#widthMs;
  }

  /** How many buckets there are up to the latest time. */
  get used(): number {
    return this.#used;
  }

  series<T>(join: Join<T>): BucketSeries<T> {
    const series = new BucketSeries<T>(join);
    this.#series.push(series as BucketSeries<unknown>);
    return series;
  }

  /** The bucket of a time, 0 or later. */
  at(ms: number): number {
    while (ms >= this.#most * this.#widthMs) {
      this.#widthMs *= 2;
      this.#used = Math.ceil(this.#used / 2);
      for (const series of this.#series) series.halve();
    }
    const bucket = Math.floor(ms / this.#widthMs);
    this.#used = Math.max(this.#used, bucket + 1);
    return bucket;
  }
}

export class BucketSeries<T> {
  readonly #join: Join<T>;
  #values: (T | undefined)[] = [];

  constructor(join: Join<T>) {
    this.#join = join;
  }

  add(bucket: number, value: T): void {
    const there = this.#values[bucket];
    this.#values[bucket] = there === undefined ? value : this.#join(there, value);
  }

  get(bucket: number): T | undefined {
    return this.#values[bucket];
  }

  halve(): void {
    const values = this.#values;
    const halved: (T | undefined)[] = [];
    for (let at = 0; at < values.length; at += 2) {
      const [earlier, later] = [values[at], values[at + 1]];
      halved.push(
        earlier === undefined || later === undefined
          ? (earlier ?? later)
          : this.#join(earlier, later),
      );
    }
    this.#values = halved;
  }
}
