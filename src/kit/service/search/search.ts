/** Runs a test without a fault, and then once for each fault point, until a trial does not pass. */
import { reportOn } from '../../../base/check-report.js';
import { explain } from '../../../base/decision.js';
import { checkWord, ruleError } from '../../../base/errors.js';
import { serverText } from '../../../base/server-summary.js';
import { parseCount, parsePositiveDuration } from '../../../base/units.js';
import { checkKeys, checkTexts, nearest, refusal } from '../../../io/usage-errors.js';
import { SharedServers, type NatsOptions } from '../shared-servers.js';
import { checkArmOptions, checkFaults } from './arguments.js';
import type { Baseline } from './baseline.js';
import { Coverage } from './coverage.js';
import { failureLines } from './failure-lines.js';
import { ARM_OPTIONS, type ArmOptions, type ServiceFault } from './fault-point.js';
import { SERVICE_FAULTS } from './faults.js';
import { anotherWay, planSearch, type PlannedTrial, type PlanOptions } from './plan.js';
import { pinLine } from './point-text.js';
import type { SearchFailure, SearchReport, Trial } from './report.js';
import { resultLines } from './result-lines.js';
import {
  runTrial,
  type SearchedTest,
  type TrialFailure,
  type TrialRun,
  type TrialSetup,
} from './trial.js';

/** The options of a fault search. */
export interface SearchOptions extends ArmOptions {
  /** Tries only these faults. Default: all. */
  readonly only?: readonly ServiceFault[];
  /** Leaves out these faults. */
  readonly except?: readonly ServiceFault[];
  /** The names of services that need not meet a fault, such as a database or a mock. */
  readonly ignore?: readonly string[];
  /** How often a failed trial is repeated. No repeat starts after 20 s of repeats. Default 3. */
  readonly repeats?: number;
  /** Determines the moments of the random kills. Default 1. */
  readonly seed?: number;
  /** The time limit of each trial. Default 4m. */
  readonly trialTimeout?: string;
  /** Accepts a step-down, a partition or a restart of servers after which a source gave no work. */
  readonly laterWork?: 'optional';
}

/**
 * What a search needs from the test runner.
 *
 * @internal
 */
export interface SearchHost {
  readonly natsOptions: NatsOptions;
  readonly signal: AbortSignal | undefined;
}

/** @internal */
export interface SearchResult {
  readonly report: SearchReport;
  readonly failure: TrialFailure | null;
}

/** @internal */
export const SEARCH_OPTIONS = [
  'only',
  'except',
  'ignore',
  'repeats',
  'seed',
  'trialTimeout',
  'laterWork',
  ...ARM_OPTIONS,
];

const REPEATS_WITHIN_MS = 20_000;
/** For a point whose trials test nothing. A slow one gets half of them. */
const ATTEMPTS_MAX = 6;
const SLOW_TRIAL_MS = 10_000;

/** @internal */
export class Search {
  readonly #natsOptions: NatsOptions;
  readonly #setup: TrialSetup;
  readonly #planOptions: PlanOptions;
  readonly #ignore: readonly string[];
  readonly #repeats: number;

  /** Errors: usage. */
  constructor(test: SearchedTest, options: SearchOptions, { natsOptions, signal }: SearchHost) {
    if (typeof test !== 'function') throw refusal('search', test, "the test's function");
    checkKeys('search', options, SEARCH_OPTIONS);
    const {
      only = SERVICE_FAULTS,
      except = [],
      ignore = [],
      repeats = 3,
      seed = 1,
      trialTimeout: timeout = '4m',
      laterWork,
      ...arm
    } = options;
    checkFaults('search: only', only);
    checkFaults('search: except', except);
    checkTexts('search: ignore', ignore, 'the name of a service');
    checkArmOptions('search', arm);
    parsePositiveDuration('search: trialTimeout', timeout);
    checkWord('search: laterWork', laterWork, 'optional');
    const faults = SERVICE_FAULTS.filter((each) => only.includes(each) && !except.includes(each));
    if (faults.length === 0) throw ruleError('search', 'only and except leave no fault');
    const needsLaterWork = laterWork === undefined;
    this.#natsOptions = natsOptions;
    this.#setup = { test, timeout, arm, needsLaterWork, signal };
    this.#ignore = ignore;
    this.#repeats = parseCount('search: repeats', repeats, { min: 0 });
    this.#planOptions = {
      faults,
      seed: parseCount('search: seed', seed, { min: 0 }),
      arm,
      needsLaterWork,
    };
  }

  /** Errors: usage, if there is no nats-server; harness; interrupted. */
  async run(): Promise<SearchResult> {
    const beganMs = Date.now();
    // Servers of its own, because its faults would hit tests that run at the same time.
    await using servers = await SharedServers.start(this.#natsOptions);
    let last = await runTrial(servers, this.#setup, null);
    const { baseline } = last;
    if (baseline !== null) checkIgnored(this.#ignore, baseline);
    const plan = baseline && planSearch(baseline, this.#planOptions);
    const coverage = new Coverage(baseline, plan, { ...this.#planOptions, ignore: this.#ignore });
    coverage.add(last, null);
    for (const planned of plan?.trials ?? []) {
      if (last.failure !== null) break;
      last = await this.#tryPoint(servers, planned, baseline!);
      coverage.add(last, planned.goal);
    }
    const failure = last.failure && (await this.#repeat(servers, last.trial, baseline));
    const { decision, trials, omitted, notTested } = coverage;
    const server = servers.summary;
    const lines = explain(decision, () =>
      failure === null
        ? resultLines(coverage, serverText(server), Date.now() - beganMs)
        : [...failureLines(last, failure), `on ${serverText(server)}`],
    );
    const facts = { lines, trials, omitted, notTested, failure, server };
    return { report: { ...reportOn(decision, () => lines), ...facts }, failure: last.failure };
  }

  /** Tries other ways until a trial fails, or its fault has made its situation. */
  async #tryPoint(
    servers: SharedServers,
    { point: first, goal }: PlannedTrial,
    baseline: Baseline,
  ): Promise<TrialRun> {
    let point = first;
    let lingerMs = 0;
    for (let attempts = 1; ; attempts++) {
      const run = await runTrial(servers, this.#setup, {
        point,
        expected: { ...baseline, lingerMs },
      });
      const { failure, proof, trial } = run;
      const limit = trial.elapsedMs > SLOW_TRIAL_MS ? ATTEMPTS_MAX / 2 : ATTEMPTS_MAX;
      const isHopeless = proof!.miss === 'handlerDone' && goal.handler?.isQuick === true;
      const next = failure !== null || isHopeless ? null : anotherWay(point, proof!, baseline);
      if (next === null || attempts >= limit) return run;
      if (proof!.miss === 'unreached') lingerMs = 2 * baseline.elapsedMs;
      point = next;
    }
  }

  async #repeat(
    servers: SharedServers,
    { point, reached }: Trial,
    baseline: Baseline | null,
  ): Promise<SearchFailure> {
    const fault = point && { point, expected: { ...baseline!, lingerMs: 0 } };
    const untilMs = Date.now() + REPEATS_WITHIN_MS;
    let repeats = 0;
    let failedAgain = 0;
    for (; reached && repeats < this.#repeats && Date.now() < untilMs; repeats++) {
      const { trial, failure } = await runTrial(servers, this.#setup, fault);
      if (trial.reached && failure !== null) failedAgain++;
    }
    return { point, pin: point && pinLine(point, this.#setup.arm), repeats, failedAgain };
  }
}

/** Errors: usage. */
function checkIgnored(ignore: readonly string[], { services }: Baseline): void {
  const names = services.map(({ name }) => name);
  const stray = ignore.find((name) => !names.includes(name));
  if (stray !== undefined)
    throw refusal('search: ignore', stray, `a service of this test${nearest(stray, names)}`);
}
