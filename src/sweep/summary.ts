/**
 * The results of many seeds: the report of one seed, and the summary of all. Plain data, so that it
 * crosses threads and files. A summary states what was asked for, so that shards can be merged and
 * a reader sees what the verdict rests on.
 */
import { tenths } from '../base/duration-text.js';
import { checkGates, type Gate } from './coverage.js';
import { decide, examined } from '../run/decide.js';
import { SweptFaults, unmetFaults, type SweptFault } from './swept-faults.js';
import type { Reason, Verdict } from '../run/types.js';
import {
  type Cells,
  NOTHING_COMPARED,
  type SeedFailure,
  type SeedReport,
  STEP_BUDGET,
} from '../run/seed-report.js';
import type { Evidence } from '../base/decision.js';

/** The settings of a sweep. Shards of one sweep agree in everything but `shard`. */
export interface SweepAsked {
  readonly version: string;
  /** The file as it was given; null: drawn runs. */
  readonly scenario: string | null;
  /** A shard's hash of the scenario's content, which may differ between machines. */
  readonly scenarioHash?: string;
  readonly conditions: 'calm' | 'drawn';
  /** The server whose constants a scenario is played with; not given: lockstep's own. */
  readonly timing?: string;
  readonly beyondQuorum: boolean;
  /** The focus of drawn runs; null: each run draws its own. */
  readonly focus: string | null;
  readonly checkDeterminism: boolean;
  readonly first: number;
  /** Null: no limit, something else ends the sweep. */
  readonly seeds: number | null;
  /** The sweep ends after this many seeds without a new coverage cell. */
  readonly untilPlateau: number | null;
  readonly timeLimitMs: number | null;
  /** Coverage cells that the sweep has to hit. */
  readonly mustHit: readonly string[];
  /** `3/16`: positions 3, 19, 35, … of the seeds; null: all of them. */
  readonly shard: string | null;
}

/** Why a sweep ended. */
export type SweepEnd = 'seeds' | 'plateau' | 'timeLimit' | 'failure' | 'signal';

export interface FailedSeed extends SeedFailure {
  readonly seed: number;
  readonly replay: string;
}

export interface SweepSummary {
  readonly schema: 1;
  readonly verdict: Verdict;
  /** How many seeds were played to their end. */
  readonly seeds: number;
  readonly failed: readonly FailedSeed[];
  readonly seedsPerSecond: number;
  readonly simulatedSeconds: number;
  readonly wallSeconds: number;
  readonly timesRealTime: number;
  readonly coverage: Cells;
  /** The results of `asked.mustHit`, in the same order. */
  readonly gates: readonly Gate[];
  /** The faults of a scenario without `expect.covered`; not given: there are none. */
  readonly faults?: readonly SweptFault[];
  readonly ended: SweepEnd;
  /** Seeds that were given up after the time limit. They may hang, so the sweep does not hold. */
  readonly unfinished?: readonly number[];
  readonly asked: SweepAsked;
  /** The shards of a merged summary, in order. */
  readonly shards?: readonly ShardSummary[];
  /** Measured on request: the same seeds on one core, then on all. */
  readonly scaling?: readonly { readonly cores: number; readonly seedsPerSecond: number }[];
}

export type ShardSummary = Pick<SweepSummary, 'verdict' | 'seeds' | 'ended' | 'wallSeconds'> & {
  readonly shard: string;
};

/** Only a finding ends a sweep that stops early; a seed that showed nothing does not. */
export function isFinding({ verdict, property }: SeedFailure): boolean {
  if (property === STEP_BUDGET) return true;
  return verdict === 'violated' || verdict === 'stalled' || verdict === 'harness';
}

/** Adds up the reports of a sweep. */
export class SweepTally {
  readonly #replayOf: (seed: number) => string;
  readonly #failed: FailedSeed[] = [];
  readonly #cells = new Map<string, number>();
  readonly #faults = new SweptFaults();
  #seeds = 0;
  #simulatedMs = 0;
  #withoutNewCell = 0;

  /** @param replayOf  the command that replays a seed */
  constructor(replayOf: (seed: number) => string) {
    this.#replayOf = replayOf;
  }

  get seeds(): number {
    return this.#seeds;
  }

  get failed(): readonly FailedSeed[] {
    return this.#failed;
  }

  get cells(): number {
    return this.#cells.size;
  }

  get simulatedMs(): number {
    return this.#simulatedMs;
  }

  /** How many seeds have passed since the last new coverage cell. */
  get withoutNewCell(): number {
    return this.#withoutNewCell;
  }

  add({ seed, failure, simulatedMs, cells, faults = [] }: SeedReport): void {
    this.#seeds++;
    this.#simulatedMs += simulatedMs;
    if (failure !== null) this.#failed.push({ seed, ...failure, replay: this.#replayOf(seed) });
    this.#faults.add(faults);
    const known = this.#cells.size;
    addCells(this.#cells, cells);
    this.#withoutNewCell = this.#cells.size > known ? 0 : this.#withoutNewCell + 1;
  }

  summary(
    wallMs: number,
    ended: SweepEnd,
    asked: SweepAsked,
    unfinished: readonly number[] = [],
  ): SweepSummary {
    const coverage = sortedCells(this.#cells);
    const gates = checkGates(asked.mustHit, coverage);
    const faults = this.#faults.list();
    return {
      schema: 1,
      verdict: sweepVerdict({
        failed: this.#failed,
        seeds: this.#seeds,
        ended,
        asked,
        gates,
        faults,
        coverage,
        unfinished,
      }),
      seeds: this.#seeds,
      failed: this.#failed,
      ...ratesOf(this.#seeds, this.#simulatedMs, wallMs),
      coverage,
      gates,
      ...(faults.length === 0 ? {} : { faults }),
      ended,
      ...(unfinished.length > 0 && { unfinished }),
      asked,
    };
  }
}

type SweepFacts = Pick<
  SweepSummary,
  'failed' | 'seeds' | 'ended' | 'asked' | 'gates' | 'faults' | 'coverage' | 'unfinished'
>;

/** A shard is not judged by gates and faults: another shard may have hit what this one missed. */
function sweepVerdict(facts: SweepFacts): Verdict {
  const { failed, asked, gates, faults = [] } = facts;
  const ofWhole = [...missedGates(gates), ...unmetFaults(faults), ...nothingCompared(facts)];
  return decide([...failed, ...(asked.shard === null ? ofWhole : [])], [seedEvidence(facts)]);
}

/**
 * The faults of one generated run may leave nothing to compare, and a single seed keeps the verdict
 * of its run. If all of several seeds end like that, the cluster may not work at all.
 */
export function nothingCompared({
  seeds,
  coverage,
}: Pick<SweepSummary, 'seeds' | 'coverage'>): Reason[] {
  if (seeds < 2 || coverage[NOTHING_COMPARED] !== seeds) return [];
  return [{ verdict: 'inconclusive', text: 'no seed left a message to compare' }];
}

/**
 * The seeds that were run, against those that were asked for. A time limit ends a sweep as planned
 * only if nothing else was asked for: otherwise a finding may be in a seed that was not run.
 */
export function seedEvidence({
  seeds,
  ended,
  asked,
  unfinished = [],
}: Pick<SweepSummary, 'seeds' | 'ended' | 'asked' | 'unfinished'>): Evidence {
  if (unfinished.length > 0) return examined('seeds', seeds, seeds + unfinished.length);
  if (ended === 'signal') return examined('seeds', seeds, null);
  if (ended === 'plateau') return examined('seeds', seeds, asked.untilPlateau);
  if (asked.seeds === null) return examined('seeds', seeds, asked.untilPlateau === null ? 1 : null);
  const [index = 1, of = 1] = asked.shard?.split('/').map(Number) ?? [];
  return examined('seeds', seeds, Math.max(1, Math.ceil((asked.seeds - index + 1) / of)));
}

export function missedGates(gates: readonly Gate[]): Reason[] {
  const missed = gates.filter(({ times }) => times === 0);
  return missed.map(({ mustHit }) => ({ verdict: 'uncovered', text: mustHit }));
}

/** Adds the cells of one seed or shard to the sum. */
export function addCells(sum: Map<string, number>, cells: Cells): void {
  for (const [cell, count] of Object.entries(cells)) sum.set(cell, (sum.get(cell) ?? 0) + count);
}

export function sortedCells(cells: ReadonlyMap<string, number>): Record<string, number> {
  return Object.fromEntries([...cells].sort(([one], [other]) => (one < other ? -1 : 1)));
}

export function ratesOf(
  seeds: number,
  simulatedMs: number,
  wallMs: number,
): Pick<SweepSummary, 'seedsPerSecond' | 'simulatedSeconds' | 'wallSeconds' | 'timesRealTime'> {
  return {
    seedsPerSecond: tenths((seeds * 1_000) / wallMs),
    simulatedSeconds: tenths(simulatedMs / 1_000),
    wallSeconds: tenths(wallMs / 1_000),
    timesRealTime: tenths(simulatedMs / wallMs),
  };
}
