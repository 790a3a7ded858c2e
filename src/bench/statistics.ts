/** Numbers that stand for many. */
import type { Figure, Ratio, Unit } from './types.js';

/** The middle one; of an even number of values the mean of the two in the middle. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((one, other) => one - other);
  const half = sorted.length >> 1;
  const [low = NaN, high = NaN] = [sorted[half - 1 + (sorted.length % 2)], sorted[half]];
  return (low + high) / 2;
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
  const servers = figures.filter(({ name, on }) => on === 'nats' && !UNLIKE.includes(name));
  return servers.flatMap(({ name, unit, median: nats }) => {
    const ours = figures.find((each) => each.on === 'threads' && each.name === name);
    // A fault is not comparable if only one side elected a leader.
    const elections = figures.filter((each) => each.name === `${name.split(',')[0]!}, leader`);
    if (ours === undefined || elections.length === 1) return [];
    const threads = ours.median;
    return { name, unit, threads, nats, ratio: isRate(unit) ? threads / nats : nats / threads };
  });
}
