/** Runs a test without a fault, and then once for each fault point, until a trial does not pass. */
import { stripVTControlCharacters } from 'node:util';
import { decideOn, explain, type Decision } from '../../../base/decision.js';
import { checkWord, LockstepError, ruleError, toErrorData } from '../../../base/errors.js';
import { serverText, type ServerSummary } from '../../../base/server-summary.js';
import { printable } from '../../../base/text.js';
import { parseCount, parsePositiveDuration } from '../../../base/units.js';
import { checkKeys, refusal } from '../../../io/usage-errors.js';
import { refuseIfEnded, settlesWithin, unlessAborted } from '../../../io/waits.js';
import { reportOn } from '../../../base/check-report.js';
import type { NatsFixture } from '../nats-fixture.js';
import { SharedServers, type NatsOptions } from '../shared-servers.js';
import { captureTimeline, type Timeline } from '../timeline.js';
import {
  ARM_OPTIONS,
  checkArmOptions,
  checkChoice,
  OUTAGES,
  pinLine,
  SERVICE_FAULTS,
  type ArmOptions,
  type FaultPoint,
  type ServiceFault,
} from './fault-point.js';
import { observeBaseline, planSearch, type Baseline, type SearchPlan } from './plan.js';
import {
  failureHead,
  omissionLines,
  passLines,
  undecidedLines,
  type SearchFailure,
  type SearchReport,
  type Trial,
} from './report.js';

/** The argument of a searched test. */
export interface TrialContext {
  /** A new one for each trial, without streams and services. */
  readonly nats: NatsFixture;
}

/** A test without faults. It runs once for each trial, and fails by throwing. */
export type SearchedTest = (context: TrialContext) => Promise<unknown>;

/** The options of a fault search. */
export interface SearchOptions extends ArmOptions {
  /** Tries only these faults. Default: all. */
  readonly only?: readonly ServiceFault[];
  /** Leaves out these faults. */
  readonly except?: readonly ServiceFault[];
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
export interface TrialFailure {
  readonly error: unknown;
  readonly nats: NatsFixture;
  readonly timeline: Timeline;
}

interface TrialRun {
  readonly trial: Trial;
  readonly failure: TrialFailure | null;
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
  'repeats',
  'seed',
  'trialTimeout',
  'laterWork',
  ...ARM_OPTIONS,
];

const REPEATS_WITHIN_MS = 20_000;
const ERROR_LINES_MAX = 12;
/** Errors that prove nothing about the service. */
const UNDECIDED = ['timeout', 'undecided', 'harness'];

/** @internal */
export class Search {
  readonly #test: SearchedTest;
  readonly #host: SearchHost;
  readonly #faults: readonly ServiceFault[];
  readonly #repeats: number;
  readonly #seed: number;
  readonly #trialTimeout: string;
  readonly #needsLaterWork: boolean;
  readonly #armOptions: ArmOptions;
  readonly #trials: Trial[] = [];
  readonly #beganMs = Date.now();
  #baseline: Baseline | null = null;

  /** Errors: usage. */
  constructor(test: SearchedTest, options: SearchOptions, host: SearchHost) {
    if (typeof test !== 'function') throw refusal('search', test, "the test's function");
    checkKeys('search', options, SEARCH_OPTIONS);
    const {
      only = SERVICE_FAULTS,
      except = [],
      repeats = 3,
      seed = 1,
      trialTimeout = '4m',
      laterWork,
      ...armOptions
    } = options;
    checkFaults('search: only', only);
    checkFaults('search: except', except);
    checkArmOptions('search', armOptions);
    parsePositiveDuration('search: trialTimeout', trialTimeout);
    checkWord('search: laterWork', laterWork, 'optional');
    this.#needsLaterWork = laterWork === undefined;
    this.#test = test;
    this.#host = host;
    this.#faults = SERVICE_FAULTS.filter((each) => only.includes(each) && !except.includes(each));
    if (this.#faults.length === 0) throw ruleError('search', 'only and except leave no fault');
    this.#repeats = parseCount('search: repeats', repeats, { min: 0 });
    this.#seed = parseCount('search: seed', seed, { min: 0 });
    this.#trialTimeout = trialTimeout;
    this.#armOptions = armOptions;
  }

  /** Errors: usage, if there is no nats-server; harness; interrupted. */
  async run(): Promise<SearchResult> {
    // Servers of its own, because its faults would hit tests that run at the same time.
    await using servers = await SharedServers.start(this.#host.natsOptions);
    let last = await this.#runTrial(servers, null);
    this.#trials.push(last.trial);
    const plan =
      this.#baseline === null ? null : planSearch(this.#baseline, this.#faults, this.#seed);
    for (const point of plan?.points ?? []) {
      if (last.failure !== null) break;
      last = await this.#runTrial(servers, point);
      if (last.failure === null && last.trial.isLate) last = await this.#runTrial(servers, point);
      this.#trials.push(last.trial);
    }
    const failure = last.failure === null ? null : await this.#repeat(servers, last.trial);
    return { report: this.#report(plan, last, failure, servers.summary), failure: last.failure };
  }

  async #repeat(servers: SharedServers, { point, reached }: Trial): Promise<SearchFailure> {
    const untilMs = Date.now() + REPEATS_WITHIN_MS;
    let repeats = 0;
    let failedAgain = 0;
    for (; reached && repeats < this.#repeats && Date.now() < untilMs; repeats++) {
      const { trial, failure } = await this.#runTrial(servers, point);
      if (trial.reached && failure !== null) failedAgain++;
    }
    return { point, pin: point && pinLine(point, this.#armOptions), repeats, failedAgain };
  }

  async #runTrial(servers: SharedServers, point: FaultPoint | null): Promise<TrialRun> {
    refuseIfEnded(this.#host.signal);
    const fromMs = Date.now();
    await using nats = await servers.openFixture();
    if (point !== null) nats.arm(point, this.#armOptions);
    let failure: TrialFailure | null = null;
    try {
      await this.#runTest(nats);
      if (point === null) this.#baseline = await observeBaseline(nats);
    } catch (thrown) {
      refuseIfEnded(this.#host.signal);
      // If the injection went wrong or a server crashed, the test's own error is only a consequence.
      failure = {
        error: nats.armed?.error ?? crashIn(nats) ?? thrown,
        nats,
        timeline: captureTimeline(nats),
      };
    }
    const withoutFailure = this.#lacksLaterWork(point, nats) ? 'undecided' : 'passed';
    const trial = {
      point,
      outcome: failure === null ? withoutFailure : outcomeOf(failure.error),
      reached: nats.parts.isUnderFault(),
      recoveryMs: nats.armed?.recoveryMs ?? null,
      idleSources: nats.armed?.idleSources ?? [],
      isLate: nats.armed?.isLate ?? false,
      exits: nats.services.reduce((sum, { exits }) => sum + exits, 0),
      elapsedMs: Date.now() - fromMs,
    } as const;
    return { trial, failure };
  }

  /** With TLS no work can be seen, and only the test's own checks show it. */
  #lacksLaterWork(point: FaultPoint | null, { armed, parts }: NatsFixture): boolean {
    if (point === null || !this.#needsLaterWork || parts.traffic.isOpaque) return false;
    if (armed === null || !OUTAGES.includes(point.fault)) return false;
    return armed.recoveryMs === null || armed.idleSources.length > 0;
  }

  async #runTest(nats: NatsFixture): Promise<void> {
    const limit = this.#trialTimeout;
    const running = unlessAborted(Promise.resolve(this.#test({ nats })), this.#host.signal);
    if (!(await settlesWithin(parsePositiveDuration('trialTimeout', limit), running))) {
      const waits = nats.parts.waits.unfinished();
      throw new LockstepError(
        'timeout',
        [`the trial took more than ${limit}`, ...waits].join('; '),
      );
    }
    await running;
    const [problem] = nats.problems;
    if (problem !== undefined) throw problem;
  }

  #report(
    plan: SearchPlan | null,
    last: TrialRun,
    failure: SearchFailure | null,
    server: ServerSummary,
  ): SearchReport {
    const trials = this.#trials;
    const omitted = plan?.omitted ?? [];
    const decision = decide(plan, trials);
    const lines = explain(decision, () => {
      if (failure !== null) return [...failureLines(last, failure), `on ${serverText(server)}`];
      const head =
        decision.outcome === 'passed'
          ? passLines(trials, Date.now() - this.#beganMs)
          : undecidedLines(trials);
      const omissions = omissionLines(omitted, this.#baseline?.unconnected ?? []);
      return [...head, ...omissions, `on ${serverText(server)}`];
    });
    return { ...reportOn(decision, () => lines), lines, trials, omitted, failure, server };
  }
}

function decide(plan: SearchPlan | null, trials: readonly Trial[]): Decision {
  return decideOn([
    {
      unit: 'fault points',
      required: plan === null ? null : Math.max(1, plan.points.length),
      examined: trials.filter(({ reached, outcome }) => reached && outcome !== 'undecided').length,
      violations: trials.filter(({ outcome }) => outcome === 'failed').length,
    },
  ]);
}

function crashIn({ crashed: [text] }: NatsFixture): LockstepError | null {
  return text === undefined ? null : new LockstepError('harness', text);
}

function outcomeOf(error: unknown): Trial['outcome'] {
  const isUndecided = error instanceof LockstepError && UNDECIDED.includes(error.code);
  return isUndecided ? 'undecided' : 'failed';
}

function failureLines(run: TrialRun, failure: SearchFailure): string[] {
  const { error, timeline, nats } = run.failure!;
  const message = nats.parts.traffic.redactor.redact(
    stripVTControlCharacters(toErrorData(error).message),
  );
  const remark = nats.armed?.remark ?? null;
  const indent = (line: string): string => `  | ${printable(line)}`;
  return [
    failureHead(run.trial, failure),
    ...message.split('\n', ERROR_LINES_MAX).map(indent),
    ...timeline.summary(),
    ...(remark === null ? [] : [printable(remark)]),
    ...(failure.pin === null ? [] : [`pin it: ${printable(failure.pin)}`]),
  ];
}

/** Errors: usage. */
function checkFaults(where: string, faults: unknown): void {
  if (!Array.isArray(faults)) throw refusal(where, faults, "a list of faults, such as ['sigterm']");
  for (const fault of faults) checkChoice(where, fault, SERVICE_FAULTS);
}
