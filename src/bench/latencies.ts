/** Times by the thousand as a histogram: it keeps three digits of each. */
import { build, encodeIntoCompressedBase64, type Histogram } from 'hdr-histogram-js';

const UNITS_A_MS = 1_000;
/** An hour. */
const MOST = 3_600_000 * UNITS_A_MS;

/** As data; times are milliseconds, null without any. */
export interface LatencySummary {
  readonly count: number;
  readonly p50: number | null;
  readonly p99: number | null;
  readonly most: number | null;
  /** All of them, in microseconds: as tools for HdrHistogram read it (V2, compressed, base64). */
  readonly histogram: string;
}

export class Latencies {
  readonly #histogram: Histogram = build({
    bitBucketSize: 64,
    autoResize: true,
    highestTrackableValue: 2,
    lowestDiscernibleValue: 1,
    numberOfSignificantValueDigits: 3,
    useWebAssembly: false,
  });

  get count(): number {
    return this.#histogram.totalCount;
  }

  add(ms: number): void {
    this.#histogram.recordValue(Math.min(MOST, Math.max(1, Math.round(ms * UNITS_A_MS))));
  }

  addAll(others: Latencies): void {
    this.#histogram.add(others.#histogram);
  }

  /** Milliseconds that this part of the times, 0 to 100, does not exceed; null without any. */
  percentile(percent: number): number | null {
    if (this.count === 0) return null;
    return this.#histogram.getValueAtPercentile(percent) / UNITS_A_MS;
  }

  summary(): LatencySummary {
    const [p50, p99, most] = [50, 99, 100].map((percent) => this.percentile(percent));
    const histogram = encodeIntoCompressedBase64(this.#histogram);
    return { count: this.count, p50: p50!, p99: p99!, most: most!, histogram };
  }
}
