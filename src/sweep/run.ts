/**
 * Runs one sweep from its first seed to its summary. It plays the seeds on several cores and ends
 * when the first of these occurs: no more seeds, a plateau, the time limit, a failure, a signal.
 */
import { defined } from '../base/collections.js';
import { isObject, merged } from '../base/json.js';
import { loadOrigin } from '../scenario/origins/module-origin.js';
import type { ScenarioSource } from '../scenario/parse.js';
import type { Scenario } from '../scenario/schema.js';
import type { CorePool } from './seed-pool.js';
import type { SweepSubject } from './seeds.js';
import { seedsOf, sweep } from './sweep.js';
import {
  isFinding,
  type SweepAsked,
  type SweepEnd,
  type SweepSummary,
  type SweepTally,
} from './summary.js';
import type { SeedReport } from '../run/seed-report.js';

/** How long the seeds that are running at the time limit may still take. */
const GRACE_MS = 10_000;

export interface SweepRequest {
  readonly asked: SweepAsked;
  readonly subject: SweepSubject;
  readonly cores: number;
  /** Cores shared with other sweeps; default: this sweep uses its cores alone. */
  readonly shared?: CorePool | undefined;
  readonly shard: Shard | null;
}

/** Returns the scenario with these settings of the simulator; default: its own. */
export function onSimulator(
  source: ScenarioSource,
  settings: NonNullable<Scenario['sim']>,
): ScenarioSource {
  const { raw } = source;
  const given = defined(settings);
  if (Object.keys(given).length === 0 || !isObject(raw)) return source;
  return { ...source, raw: { ...raw, sim: merged(raw['sim'], given) } };
}

/**
 * Shard `index` of `of`, counted from 1, gets every `of`-th seed. Ranges would need a last seed,
 * and one shard could get a whole series of slow seeds.
 */
export interface Shard {
  readonly index: number;
  readonly of: number;
}

/** The number of seeds in this shard, at most; null: no limit. */
export function ownSeeds({ asked: { seeds }, shard }: SweepRequest): number | null {
  return seeds === null ? null : Math.ceil(seeds / (shard?.of ?? 1));
}

export interface SweepEnding {
  /** Whether the sweep continues after a failed seed. */
  readonly keepGoing?: boolean;
  readonly signal?: AbortSignal;
  /** Called when a seed failed. `soFar` returns the summary up to now. */
  readonly onFailure?: (soFar: () => SweepSummary) => void;
}

/**
 * Errors: usage, for a problem with the user's own origin; harness, if the worker is not built.
 *
 * @param tally  a new one; it is updated as seeds end, so that progress can be shown
 */
export async function executeSweep(
  request: SweepRequest,
  tally: SweepTally,
  { keepGoing = false, signal, onFailure }: SweepEnding = {},
): Promise<SweepSummary> {
  const { asked, subject, cores, shared, shard } = request;
  const { first, seeds, timeLimitMs, untilPlateau } = asked;
  // Each seed opens the origin again. Load it once here, so that a problem with it is not reported
  // as the failure of a seed.
  if (subject.kind === 'scenario') await loadOrigin(subject.plan);
  const abort = new AbortController();
  let ended = 'seeds' as SweepEnd;
  const end = (by: SweepEnd): void => {
    if (!abort.signal.aborted) ended = by;
    abort.abort();
  };
  const enoughBy = ({ failure }: SeedReport, { withoutNewCell }: SweepTally): SweepEnd | null => {
    if (failure !== null && isFinding(failure) && !keepGoing) return 'failure';
    return untilPlateau !== null && withoutNewCell >= untilPlateau ? 'plateau' : null;
  };
  const interrupt = (): void => end('signal');
  signal?.addEventListener('abort', interrupt);
  if (signal?.aborted === true) interrupt();
  const draining = new AbortController();
  const timeUp = (): void => {
    // A sweep that was asked for more cannot hold, whatever its last seeds show.
    if (seeds !== null || untilPlateau !== null) return end('timeLimit');
    if (!abort.signal.aborted) ended = 'timeLimit';
    draining.abort();
  };
  const limit = timeLimitMs === null ? null : setTimeout(timeUp, timeLimitMs);
  const startedAt = performance.now();
  const summary = (by: SweepEnd, unfinished?: readonly number[]): SweepSummary =>
    tally.summary(performance.now() - startedAt, by, asked, unfinished);
  try {
    const unfinished = await sweep({
      subject,
      shared,
      // A thread without a seed would only load the simulator.
      cores: Math.min(cores, ownSeeds(request) ?? Infinity),
      seeds: seedsOf(first, seeds, shard),
      checkDeterminism: asked.checkDeterminism,
      signal: abort.signal,
      drain: { signal: draining.signal, graceMs: GRACE_MS },
      onReport: (report) => {
        tally.add(report);
        if (report.failure !== null) onFailure?.(() => summary('signal'));
        const enough = enoughBy(report, tally);
        if (enough !== null) end(enough);
        return enough === null;
      },
    });
    return summary(ended, ended === 'timeLimit' ? unfinished : []);
  } finally {
    if (limit !== null) clearTimeout(limit);
    signal?.removeEventListener('abort', interrupt);
  }
}
