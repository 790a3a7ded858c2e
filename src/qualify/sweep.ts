/**
 * A sweep on real servers: runs a cluster for each seed, groups the findings by their symptom, and
 * can shrink the first finding of each group. It always goes on after a finding, so that a known bug
 * hides no other.
 */
import { getOrInsert, maxOf, sumOf } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { decide, examined } from '../run/decide.js';
import type { Verdict } from '../run/types.js';
import type { ServerSetup } from '../testbed/testbed.js';
import { Admission, type Clusters } from './admission.js';
import { findingsOf, labelOf, type Finding } from './findings.js';
import { planExplicit, type ExplicitScenario, type StreamsPlan } from './plan.js';
import { gapOf, runStreams, type StreamsRun } from './run.js';
import { shrink, type Shrunk } from './shrink.js';
import { untestedByAll, type Untested } from './untested.js';

export interface SweepOptions {
  readonly setup: ServerSetup;
  readonly planOf: (seed: number) => StreamsPlan;
  readonly first: number;
  /** Null: as many as begin within the time limit. */
  readonly seeds: number | null;
  readonly timeLimitMs: number | null;
  readonly clusters: Clusters;
  /** No run of the shrinking begins after this time; null: nothing is shrunk. */
  readonly shrinkLimitMs: number | null;
  readonly signal: AbortSignal;
  /** Called with the first finding of a group, and again when it is shrunk. */
  readonly onGroup: (group: Group) => void;
}

export interface Group {
  /** The run that is kept as evidence. */
  run: StreamsRun;
  finding: Finding;
  /** The traits of the first finding. Shrinking may remove some. */
  readonly traits: string;
  readonly seeds: Set<number>;
  streams: number;
  shrunk: Pick<Shrunk, 'failed' | 'repeats' | 'isMinimal'> | null;
}

export interface SeedResult {
  readonly seed: number;
  readonly verdict: Verdict;
  /** Why the run proves less than it should, apart from its findings. */
  readonly gap: string | null;
  readonly streams: number;
  readonly heldStreams: number;
  readonly faults: number;
  /** The longest `stallMs` of the streams that passed: of mirrors and streams with sources, and of the others. */
  readonly stallMs: { readonly copies: number; readonly others: number };
}

export class StreamsSweep {
  readonly results: SeedResult[] = [];
  readonly groups = new Map<string, Group>();
  readonly #options: SweepOptions;
  untested: Untested = new Map();
  /** Whether a run had the fault `upgrade`. */
  hasUpgraded = false;
  phase: 'searching' | 'shrinking' = 'searching';

  constructor(options: SweepOptions) {
    this.#options = options;
  }

  get verdict(): Verdict {
    const { seeds, signal } = this.#options;
    const required = seeds ?? (signal.aborted ? null : 1);
    return decide(this.results, [examined('seeds', this.results.length, required)]);
  }

  total(count: 'streams' | 'heldStreams' | 'faults'): number {
    return sumOf(this.results, (result) => result[count]);
  }

  /** Errors: usage, if the servers refuse a configuration. */
  async run(): Promise<void> {
    await this.#search();
    const { shrinkLimitMs } = this.#options;
    if (shrinkLimitMs === null) return;
    this.phase = 'shrinking';
    await this.#shrink(performance.now() + shrinkLimitMs);
  }

  async #search(): Promise<void> {
    const { planOf, first, seeds, timeLimitMs, clusters } = this.#options;
    const refused = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, refused.signal]);
    const deadlineMs = performance.now() + (timeLimitMs ?? Infinity);
    let next = first;
    const admission = new Admission(clusters);
    const runNext = async (): Promise<boolean> => {
      const isOver = next - first >= (seeds ?? Infinity) || performance.now() >= deadlineMs;
      if (isOver || signal.aborted) return false;
      await this.#runSeed(planOf(next++), signal);
      return true;
    };
    const work = async (): Promise<void> => {
      while (await admission.run(runNext));
    };
    const workers = Array.from({ length: clusters.most }, () =>
      work().catch((error: unknown) => refused.abort(error)),
    );
    await Promise.all(workers);
    refused.signal.throwIfAborted();
  }

  /** If the servers refuse what lockstep has drawn, that costs one seed and not the sweep. */
  async #runSeed(plan: StreamsPlan, signal: AbortSignal): Promise<void> {
    try {
      const run = await runStreams(plan, { setup: this.#options.setup, signal });
      if (!signal.aborted) this.#record(run);
    } catch (error) {
      const { code, message: gap } = toErrorData(error);
      if (code !== 'usage' || !plan.isGenerated || !gap.startsWith(plan.scenario.name)) throw error;
      const counts = { streams: plan.streams.length, heldStreams: 0, faults: 0 };
      const stallMs = { copies: 0, others: 0 };
      this.results.push({ seed: plan.seed, verdict: 'harness', gap, ...counts, stallMs });
    }
  }

  #record(run: StreamsRun): void {
    const { seed, verdict, streams, faults } = run.summary;
    // One fault of a stream has several symptoms, so only the gravest one forms a group.
    const findings = findingsOf(run.summary).filter(
      ({ stream }, at, all) => stream === null || all[at - 1]?.stream !== stream,
    );
    const held = streams.filter((stream) => stream.verdict === 'held');
    const stallOf = (isCopy: boolean): number =>
      maxOf([
        0,
        ...held.flatMap(({ origin, stallMs }) => ((origin !== null) === isCopy ? stallMs : [])),
      ]);
    this.untested = untestedByAll([this.untested, run.untested]);
    this.hasUpgraded ||= run.summary.upgradeTo !== null;
    this.results.push({
      seed,
      verdict,
      gap: gapOf(run.summary),
      streams: run.plan.streams.length,
      heldStreams: held.length,
      faults: faults.filter(({ status }) => status === 'installed').length,
      stallMs: { copies: stallOf(true), others: stallOf(false) },
    });
    for (const finding of findings) {
      const group = getOrInsert(this.groups, labelOf(finding), (): Group => {
        return { run, finding, traits: finding.traits, seeds: new Set(), streams: 0, shrunk: null };
      });
      group.seeds.add(seed);
      if (++group.streams === 1) this.#options.onGroup(group);
    }
  }

  async #shrink(deadlineMs: number): Promise<void> {
    const { setup, clusters, signal, onGroup } = this.#options;
    const admission = new Admission(clusters);
    const run = (scenario: ExplicitScenario): Promise<StreamsRun | null> =>
      admission.run(async () => {
        if (signal.aborted || performance.now() > deadlineMs) return null;
        const plan = planExplicit(scenario, setup.upgradeTo !== undefined);
        // Without an earlier update, the servers may refuse a later one.
        const ended = await runStreams(plan, { setup, signal }).catch(() => null);
        return signal.aborted ? null : ended;
      });
    const shrinking = [...this.groups.values()].map(async (group) => {
      const { run: smallest, finding, ...shrunk } = await shrink(group, run);
      onGroup(Object.assign(group, { run: smallest, finding, shrunk }));
    });
    await Promise.all(shrinking);
  }
}
