/** The result of a farm: a sweep of new seeds that keeps replays and plants a known fault. */
import { decide, examined } from '../../run/decide.js';
import type { SweepSummary } from '../summary.js';
import type { Reason } from '../../run/types.js';
import type { SeedFailure } from '../../run/seed-report.js';

export interface KeptReplay {
  readonly file: string;
  readonly seed: number;
  /** Null: the replay holds in this version. */
  readonly failure: SeedFailure | null;
  /** Whether this farm found it. */
  readonly isNew: boolean;
}

export interface Planted {
  /** How often the known fault was run and found. */
  readonly found: number;
  /** Seeds in which the known fault was not found. */
  readonly missed: readonly number[];
}

export interface FarmResult {
  readonly kept: readonly KeptReplay[];
  readonly planted: Planted;
  /** How many seeds failed on each property. `failed` has only the first one of each. */
  readonly failures: Readonly<Record<string, number>>;
}

export type FarmSummary = SweepSummary & { readonly farm: FarmResult };

/** A kept replay that still fails counts, and so does a known fault that was not found. */
export function farmSummary(summary: SweepSummary, farm: FarmResult): FarmSummary {
  const { kept, planted } = farm;
  const { verdict } = summary;
  const reasons: readonly Reason[] = [
    ...(verdict === 'held' ? [] : [{ verdict, text: 'new seeds' }]),
    ...kept.flatMap(({ failure }) => failure ?? []),
    ...planted.missed.map((seed) => ({ verdict: 'harness', text: `seed ${seed}` }) as const),
  ];
  return { ...summary, verdict: decide(reasons, [examined('canaries', planted.found, 1)]), farm };
}
