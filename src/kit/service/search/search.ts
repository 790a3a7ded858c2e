/** Runs a test without a fault, and then once for each fault point, until a trial does not pass. */
import { reportOn } from '../../../base/check-report.js';
import { explain } from '../../../base/decision.js';
import { checkWord, ruleError } from '../../../base/errors.js';
import { serverText } from '../../../base/server-summary.js';
import { parseCount, parsePositiveDuration } from '../../../base/units.js';
import { checkKeys, checkTexts, nearest, refusal } from '../../../io/usage-errors.js';
import { disposeAll } from '../../../io/closing.js';
import { isDebugging } from '../../environment.js';
import { SharedServers, type NatsOptions } from '../shared-servers.js';
import { checkArmOptions, checkFaults } from './arguments.js';
import { attemptsAt, lostRace } from './attempts.js';
import type { Baseline } from './baseline.js';
import { Coverage } from './coverage.js';
import { failureLines } from './failure-lines.js';
import { ARM_OPTIONS, type ArmOptions, type FaultPoint, type ServiceFault } from './fault-point.js';
import { FAULTS, SERVICE_FAULTS } from './faults.js';
import { runInLanes } from './lanes.js';
import { isSlow, planSearch, untimed, type PlannedTrial, type PlanOptions } from './plan.js';
import { pinLine, pointKey } from './point-text.js';
import { Progress } from './progress.js';
import type { SearchFailure, SearchReport } from './report.js';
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
  /** The names of services and dependencies that need not meet a fault, such as a database or a mock. */
  readonly ignore?: readonly string[];
  /** How often a failed trial is repeated. No repeat starts after 20 s of repeats, or after a trial of a minute. Default 3. */
  readonly repeats?: number;
  /**
   * The quick faults at acks, terms, replies and publishes come at each message of the test. This limits
   * those extra points, for each fault and service. Default 25.
   */
  readonly extraPoints?: number;
  /** Determines the moments of the random kills. Default 1. */
  readonly seed?: number;
  /** The time limit of each trial. Default 5m. */
  readonly trialTimeout?: string;
  /** Accepts a step-down, a partition or a restart of servers after which a source gave no work. */
  readonly laterWork?: 'optional';
  /**
   * How many trials run at the same time, each on servers of its own. They must not share a database or
   * a port: see `nats.index`. Default 1.
   */
  readonly concurrency?: number;
  /** Gets a line when a trial ends, and every 15 s while one waits. Default: it is written to stderr. */
  readonly onProgress?: (line: string) => void;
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
  'extraPoints',
  'seed',
  'trialTimeout',
  'laterWork',
  'concurrency',
  'onProgress',
  ...ARM_OPTIONS,
];

const CONCURRENCY_MAX = 16;
/** A further trial can call for more. The longest such chain is that of the repeats after a reset. */
const FURTHER_LEVELS = 4;
const OBSERVATIONS_MAX = 5;
const REPEATS_WITHIN_MS = 20_000;
const REPEATED_TRIAL_MAX_MS = 60_000;

/** A trial, and the servers on which it ran. */
interface PlacedRun extends TrialRun {
  readonly servers: SharedServers;
}

/** The last trial for a planned point. */
interface PointRun extends PlacedRun {
  /** The point at which it aimed. The trial has the counts at which that was reached. */
  readonly aim: FaultPoint;
  /** If it is a further trial: those that came before it. */
  readonly earlier: readonly PointRun[];
}

/** @internal */
export class Search {
  readonly #natsOptions: NatsOptions;
  readonly #setup: TrialSetup;
  readonly #planOptions: PlanOptions;
  readonly #ignore: readonly string[];
  readonly #repeats: number;
  readonly #concurrency: number;

  /** Errors: usage. */
  constructor(test: SearchedTest, options: SearchOptions, { natsOptions, signal }: SearchHost) {
    if (typeof test !== 'function') throw refusal('search', test, "the test's function");
    checkKeys('search', options, SEARCH_OPTIONS);
    const {
      only = SERVICE_FAULTS,
      except = [],
      ignore = [],
      repeats = 3,
      extraPoints = 25,
      seed = 1,
      trialTimeout: timeout = '5m',
      laterWork,
      concurrency = 1,
      onProgress,
      ...arm
    } = options;
    checkFaults('search: only', only);
    checkFaults('search: except', except);
    checkTexts('search: ignore', ignore, 'the name of a service');
    checkArmOptions('search', arm);
    parsePositiveDuration('search: trialTimeout', timeout);
    checkWord('search: laterWork', laterWork, 'optional');
    if (!['undefined', 'function'].includes(typeof onProgress))
      throw refusal('search: onProgress', onProgress, 'a function');
    const lanes = parseCount('search: concurrency', concurrency, { min: 1, max: CONCURRENCY_MAX });
    const faults = SERVICE_FAULTS.filter((each) => only.includes(each) && !except.includes(each));
    if (faults.length === 0) throw ruleError('search', 'only and except leave no fault');
    const needsLaterWork = laterWork === undefined;
    this.#natsOptions = natsOptions;
    this.#setup = {
      test,
      timeout,
      arm,
      needsLaterWork,
      signal,
      progress: new Progress(onProgress),
    };
    this.#concurrency = isDebugging() ? 1 : lanes;
    this.#ignore = ignore;
    this.#repeats = parseCount('search: repeats', repeats, { min: 0 });
    this.#planOptions = {
      faults,
      seed: parseCount('search: seed', seed, { min: 0 }),
      arm,
      needsLaterWork,
      extraPoints: parseCount('search: extraPoints', extraPoints, { min: 0 }),
    };
  }

  /** Errors: usage, if there is no nats-server; harness; interrupted. */
  async run(): Promise<SearchResult> {
    const beganMs = Date.now();
    // Servers of its own, because its faults would hit tests that run at the same time.
    const lanes = await SharedServers.startSeveral(this.#concurrency, this.#natsOptions);
    await using _lanes = { [Symbol.asyncDispose]: () => disposeAll(lanes) };
    const servers = lanes[0]!;
    const first = await this.#runWithoutFault(servers);
    const { baseline } = first;
    const plan = baseline && planSearch(baseline, this.#planOptions);
    const runs = plan === null ? [] : await this.#tryAll(lanes, plan.trials, baseline!);
    const coverage = new Coverage(baseline, plan, { ...this.#planOptions, ignore: this.#ignore });
    coverage.add(first, null);
    for (const [at, run] of runs.entries()) {
      const { goal, point } = plan!.trials[at]!;
      const replaced =
        (run.earlier[0] ?? run).aim.nth === 1 && (point.nth ?? 1) > 1 ? point : undefined;
      for (const [nth, each] of [...run.earlier, run].entries())
        coverage.add(each, goal, nth === 0 ? { replaced } : { isFurther: true });
    }
    const last = runs.at(-1) ?? { ...first, servers };
    const failure = last.failure && (await this.#repeat(last, baseline));
    const { decision, trials, omitted, notTested } = coverage;
    const server = (lanes.find(({ summary }) => summary.upgradeTo !== null) ?? servers).summary;
    const lines = explain(decision, () =>
      failure === null
        ? resultLines(coverage, serverText(server), Date.now() - beganMs)
        : [...failureLines(last, failure, lanes.length > 1), `on ${serverText(server)}`],
    );
    const facts = { lines, trials, omitted, notTested, failure, server };
    return { report: { ...reportOn(decision, () => lines), ...facts }, failure: last.failure };
  }

  /** If services use dependencies, a second trial tells which exchanges each kind of message needs. */
  async #runWithoutFault(servers: SharedServers): Promise<TrialRun> {
    const first = await observe(servers, this.#setup, 'without a fault');
    const { baseline } = first;
    if (baseline === null) return first;
    checkIgnored(this.#ignore, baseline);
    const isWanted = this.#planOptions.faults.some(
      (fault) => FAULTS[fault].withholds !== undefined,
    );
    if (!isWanted || baseline.sentByTest === 0 || baseline.dependencies.length === 0) return first;
    const setup = { ...this.#setup, paced: baseline.sentByTest };
    const paced = await observe(servers, setup, 'one message at a time');
    return paced.baseline === null
      ? paced
      : { ...first, baseline: { ...baseline, paced: paced.baseline } };
  }

  /** The results in the order of the plan, up to the first failure. */
  async #tryAll(
    lanes: readonly SharedServers[],
    planned: readonly PlannedTrial[],
    baseline: Baseline,
  ): Promise<PointRun[]> {
    const { progress, signal: outer } = this.#setup;
    const jobs = planned.map((each) => ({
      isSlow: isSlow(each.point.fault),
      run: async (lane: number, own: AbortSignal): Promise<PointRun> => {
        const signal = outer === undefined ? own : AbortSignal.any([outer, own]);
        const run = await this.#tryPoint(
          lanes[lane]!,
          { ...this.#setup, signal },
          each,
          baseline,
          lanes.length === 1,
        );
        progress.decided(run);
        return run;
      },
    }));
    progress.plan(planned.map(({ point }) => point));
    const runs = await runInLanes(jobs, lanes.length, ({ failure }) => failure !== null);
    if (lanes.length === 1 || runs.some(({ failure }) => failure !== null)) return runs;
    for (const [at, { proof }] of runs.entries()) {
      const { goal } = planned[at]!;
      const isProved = runs.some(
        (run, other) => run.proof!.miss === null && planned[other]!.goal === goal,
      );
      if (!lostRace(proof!, goal) || isProved) continue;
      runs[at] = await this.#tryPoint(lanes[0]!, this.#setup, planned[at]!, baseline, true);
      progress.ended(runs[at], 'without other trials');
      if (runs[at].failure !== null) return runs.slice(0, at + 1);
    }
    return runs;
  }

  /** Also runs the further trials that the first one calls for, while they pass. */
  async #tryPoint(
    servers: SharedServers,
    setup: TrialSetup,
    planned: PlannedTrial,
    baseline: Baseline,
    isAlone: boolean,
  ): Promise<PointRun> {
    const runs: PointRun[] = [];
    const waiting = [{ trial: planned, level: 0 }];
    for (const { trial, level } of waiting) {
      if (runs.length > 0) setup.progress.ended(runs.at(-1)!, 'one of several');
      const run = await this.#untilProved(servers, setup, trial, baseline, isAlone);
      runs.push(run);
      if (run.failure !== null) break;
      for (const fields of level < FURTHER_LEVELS ? (run.proof?.further ?? []) : []) {
        const point = { ...run.aim, ...fields };
        if (waiting.some((each) => pointKey(each.trial.point) === pointKey(point))) continue;
        const isUntimed = trial.isUntimed === true || fields.hold === 0;
        waiting.push({ trial: { ...trial, point, isUntimed }, level: level + 1 });
      }
    }
    return { ...runs.at(-1)!, earlier: runs.slice(0, -1) };
  }

  /** Tries other ways until a trial fails, or its fault has made its situation. */
  async #untilProved(
    servers: SharedServers,
    setup: TrialSetup,
    planned: PlannedTrial,
    baseline: Baseline,
    isAlone: boolean,
  ): Promise<PointRun> {
    const attempts = attemptsAt(planned, baseline, isAlone);
    const arm = planned.isUntimed === true ? untimed(setup.arm) : setup.arm;
    for (let fault = attempts.next().value!; ;) {
      const run = await runTrial(servers, { ...setup, arm }, fault);
      const next = attempts.next(run);
      if (next.done === true) return { ...run, servers, aim: fault.point, earlier: [] };
      setup.progress.missed(run.trial);
      fault = next.value;
    }
  }

  /** As the pinned test would run it. */
  async #repeat(
    { trial: first, servers, arm }: PlacedRun,
    baseline: Baseline | null,
  ): Promise<SearchFailure> {
    const { point, reached, elapsedMs } = first;
    const fault = point && { point, expected: { ...baseline!, lingerMs: 0, shape: null } };
    const untilMs = elapsedMs > REPEATED_TRIAL_MAX_MS ? 0 : Date.now() + REPEATS_WITHIN_MS;
    let repeats = 0;
    let failedAgain = 0;
    for (; reached && repeats < this.#repeats && Date.now() < untilMs; repeats++) {
      const run = await runTrial(servers, { ...this.#setup, arm }, fault);
      this.#setup.progress.ended(run, 'repeat');
      if (run.trial.reached && run.failure !== null) failedAgain++;
    }
    return { point, pin: point && pinLine(point, arm), repeats, failedAgain };
  }
}

/**
 * A trial without a fault. A request that lockstep has sent again looks like a duplicate of the test, and gets
 * points as one. Those meet nothing if a busy machine caused it, so the trial with the fewest counts.
 */
async function observe(servers: SharedServers, setup: TrialSetup, role: string): Promise<TrialRun> {
  // A trial that has failed has no baseline, and ends the search.
  const lateIn = ({ baseline }: TrialRun): number => baseline?.lateReplies ?? 0;
  let best = await runTrial(servers, setup, null);
  setup.progress.ended(best, role);
  for (let count = 1; count < OBSERVATIONS_MAX && lateIn(best) > 0; count++) {
    const run = await runTrial(servers, setup, null);
    setup.progress.ended(run, `${role}, again because a reply was late`);
    if (lateIn(run) <= lateIn(best)) best = run;
  }
  return best;
}

/** Errors: usage. */
function checkIgnored(ignore: readonly string[], { services, dependencies }: Baseline): void {
  const names = [...services.map(({ name }) => name), ...dependencies];
  const stray = ignore.find((name) => !names.includes(name));
  if (stray !== undefined)
    throw refusal('search: ignore', stray, `a service of this test${nearest(stray, names)}`);
}
