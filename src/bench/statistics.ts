/** Statistics of samples, and ratios between drivers. */
import { Bench } from 'tinybench';
import { MIRROR_ON_DISK, type Figure, type Ratio, type Unit } from './types.js';

type Summary = Required<Pick<Figure, 'median' | 'mean' | 'marginOfError'>>;

/**
 * Has tinybench summarize samples that were timed elsewhere: one run of a cluster yields several
 * figures, and a task of tinybench only one. All is NaN unless there are samples, all finite.
 */
export function summarize(samples: readonly number[]): Summary {
  // tinybench takes no negative durations.
  const floor = samples.reduce((least, sample) => Math.min(least, sample), 0);
  const left = [...samples];
  const bench = new Bench({ iterations: samples.length, time: 0, warmup: false });
  bench.add('samples', () => ({ overriddenDuration: left.pop()! - floor }), { async: false });
  const { result } = bench.runSync()[0]!;
  if (result.state !== 'completed' || !samples.every(Number.isFinite)) {
    return { median: NaN, mean: NaN, marginOfError: NaN };
  }
  const { p50, mean, moe } = result.latency;
  return { median: p50 + floor, mean: mean + floor, marginOfError: moe };
}

export function median(samples: readonly number[]): number {
  return summarize(samples).median;
}

export function perSecond(count: number, ms: number | null): number | null {
  return ms === null ? null : (count * 1_000) / ms;
}

const RATES: readonly Unit[] = ['msgs/s', 'seeds/s', 'x'];

/** Whether a larger figure is the better one. */
export function isRate(unit: Unit): boolean {
  return RATES.includes(unit);
}

/** Threads time these in the leader at a constant rate, servers in a client that waits for each. */
const UNLIKE = ['commit', 'commit p99'];

/** Of every figure that was measured alike on threads and on servers. */
export function ratiosOf(figures: readonly Figure[]): Ratio[] {
  const ours = figures.filter(({ name, on }) => on === 'threads' && !UNLIKE.includes(name));
  return ours.flatMap(({ name, unit, median: threads }) => {
    // Servers always store in files.
    const partner = name === MIRROR_ON_DISK ? 'mirror' : name;
    const nats = figures.find((each) => each.on === 'nats' && each.name === partner)?.median;
    // A fault is not comparable if only one side elected a leader.
    const elections = figures.filter((each) => each.name === `${name.split(',')[0]!}, leader`);
    if (nats === undefined || elections.length === 1) return [];
    return { name, unit, threads, nats, ratio: isRate(unit) ? threads / nats : nats / threads };
  });
}
