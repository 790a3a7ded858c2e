/** What the trials of a search have proved, what they had to prove, and what they left untested. */
import { getOrInsert, groupBy, maxOf } from '../../../base/collections.js';
import { decideOn, type Decision } from '../../../base/decision.js';
import { plain } from '../../../base/one-line.js';
import { counted, duration, grouped, listed } from '../../../base/text.js';
import { STEPS_MAX } from '../proxy/traffic.js';
import { partlyAmidNewer } from './amid-newer.js';
import { servesOnlyHttp, type Baseline, type KnownService } from './baseline.js';
import { undividedPaths } from './between-messages.js';
import {
  advisoryHandlers,
  AFTER_THE_TEST,
  ANYTHING_ELSE,
  BEHIND_TLS,
  nearlyDurables,
  forwardedRequests,
  givenUpDownstream,
  idleInstances,
  kindsMissingIn,
  mergedSites,
  missingProcess,
  otherInstances,
  repeatedSubscriptions,
  repliesInParts,
  shortWindows,
  streamedResponses,
  takeovers,
  successors,
  unansweredDeliveries,
  unusedSources,
} from './blind-spots.js';
import { repairedKinds } from './duplicates.js';
import { AFTER_NOTICE } from './effects/rolling-restart.js';
import { exchangesLeftOut } from './exchange-points.js';
import { longestExpiryMs } from './expiry.js';
import { extraPointsText } from './extra-points.js';
import type { FaultPoint } from './fault-point.js';
import { FAULTS, isOutage, SERVICE_FAULTS } from './faults.js';
import { gapsLeftOut } from './gaps.js';
import { QUICK_MS, type Goal, type Point } from './goal.js';
import { untimedSources } from './idle-sources.js';
import type { Miss } from './injection.js';
import { killGaps, killLags } from './kill-gaps.js';
import type { PlanOptions, SearchPlan } from './plan.js';
import { pointText } from './point-text.js';
import { mixedPublishes, untimedRelays, unwokenRelays } from './publish-sites.js';
import { shortRefusals } from './refusal-points.js';
import { relaysLeftOut } from './relay-points.js';
import type { OmittedFault, Trial } from './report.js';
import { shortenedWaits } from './shortened-waits.js';
import { requestsLeftOut } from './request-points.js';
import { shutdownsLeftOut } from './shutdown-points.js';
import { siteText } from './sites.js';
import { teamSituation } from './team-points.js';
import type { TrialRun } from './trial.js';
import { sourcesLeftOut } from './work-points.js';

export interface CoverageOptions extends PlanOptions {
  readonly ignore: readonly string[];
}

/** A trial whose fault did not make its situation, and no other trial did it in its place. */
export interface Gap {
  readonly trial: Trial;
  readonly miss: Miss;
}

/** How a trial differs from the planned one. */
export interface Detour {
  /** Another trial has called for it. It needs a proof of its own, and gives none for its goal. */
  readonly isFurther?: boolean;
  /** The planned point, if it was tried at the first message instead. */
  readonly replaced?: Point | undefined;
}

interface Result extends Pick<TrialRun, 'trial' | 'arm' | 'proof'>, Pick<Detour, 'replaced'> {
  /** What its proof counts for: its goal, or for a further trial a copy that no other trial has. */
  readonly need: Goal | null;
  /** Null: the trial without a fault. */
  readonly goal: Goal | null;
  /** Whether the test threw an error, which ends the search. */
  readonly isFailure: boolean;
}

/** @internal */
export class Coverage {
  /** Both are null if the test failed without a fault. */
  readonly #baseline: Baseline | null;
  readonly #plan: SearchPlan | null;
  readonly #options: CoverageOptions;
  readonly #results: Result[] = [];

  constructor(baseline: Baseline | null, plan: SearchPlan | null, options: CoverageOptions) {
    this.#baseline = baseline;
    this.#plan = plan;
    this.#options = options;
  }

  add({ trial, arm, proof, failure }: TrialRun, goal: Goal | null, detour: Detour = {}): void {
    const { isFurther = false, replaced } = detour;
    const need = isFurther && goal !== null ? { ...goal } : goal;
    this.#results.push({ trial, arm, proof, goal, need, replaced, isFailure: failure !== null });
  }

  /** Without those that tested nothing, unless nothing took their place. */
  get trials(): Trial[] {
    const gaps = this.gaps.map(({ trial }) => trial);
    return this.#results
      .filter(
        ({ trial, isFailure }) => trial.outcome === 'passed' || isFailure || gaps.includes(trial),
      )
      .map(({ trial }) => trial);
  }

  /** Those of `trials` that met an extra point. */
  get extraTrials(): Set<Trial> {
    return new Set(
      this.#results.flatMap(({ trial, goal }) => (goal?.isExtra === true ? trial : [])),
    );
  }

  get omitted(): readonly OmittedFault[] {
    return this.#plan?.omitted ?? [];
  }

  get gaps(): Gap[] {
    return this.#unproved
      .filter((result) => !isExcused(result))
      .map(({ trial, proof }) => ({ trial, miss: proof!.miss! }));
  }

  /** The services that the test started, but that no fault could meet. */
  get unmet(): KnownService[] {
    return this.#services.filter((service) =>
      service.isUnconnected
        ? !servesOnlyHttp(service)
        : service.steps.length === 0 && !this.#baseline!.isOpaque,
    );
  }

  /** The dependencies that the test named, but with which no service exchanged anything once it was ready. */
  get unused(): string[] {
    const { faults, ignore } = this.#options;
    if (!faults.some((fault) => FAULTS[fault].withholds !== undefined)) return [];
    const { dependencies = [], services = [] } = this.#baseline ?? {};
    const used = new Set(
      services.flatMap(({ exchanges }) => exchanges.map(({ dependency }) => dependency)),
    );
    return dependencies.filter((name) => !used.has(name) && !ignore.includes(name));
  }

  get decision(): Decision {
    const planned = this.#plan?.trials.map(({ goal }) => goal) ?? [];
    const needs = new Set([...planned, ...this.#results.flatMap(({ need }) => need ?? [])]);
    // Another trial of its goal must not excuse one that has timed out.
    const hasFailure = this.#results.some(({ isFailure }) => isFailure);
    const excused = hasFailure ? 0 : this.#unproved.filter(isExcused).length;
    const services = this.#services.length + this.unused.length;
    return decideOn([
      {
        unit: 'fault points',
        required: this.#plan === null ? null : Math.max(1, needs.size - excused),
        examined: this.#proved.size,
        violations: this.#results.filter(({ trial }) => trial.outcome === 'failed').length,
      },
      {
        unit: 'services',
        required: services,
        examined: this.#services.length - this.unmet.length,
        violations: 0,
      },
    ]);
  }

  /** The widest gaps come first, since the last line of a pass has room for only a few. */
  get notTested(): string[] {
    if (this.#baseline === null) return [];
    const { isCut, isOpaque, streams } = this.#baseline;
    const all = [
      ...(isOpaque ? [BEHIND_TLS] : []),
      ...this.#servicesWithoutFault(),
      ...this.#faultsLeftOut(),
      ...this.#singleReplicas(),
      ...this.#failingHandlers(),
      ...(this.#baseline.hasSettled === false ? [AFTER_THE_TEST] : []),
      ...streamedResponses(this.#baseline),
      ...repliesInParts(this.#baseline),
      ...nearlyDurables(this.#baseline),
      ...forwardedRequests(this.#baseline),
      ...killGaps(this.#results),
      ...unansweredDeliveries(this.#baseline),
      ...this.#services.flatMap(unusedSources),
      ...this.#services.flatMap(repeatedSubscriptions),
      ...this.#services.flatMap(advisoryHandlers),
      ...this.#services.flatMap(missingProcess),
      ...this.#services.flatMap(otherInstances),
      ...this.#services.flatMap(idleInstances),
      ...this.#services.flatMap(takeovers),
      ...this.#services.flatMap(successors),
      ...this.#services.flatMap(({ steps }) => repairedKinds(steps, streams)),
      ...mergedSites(this.#baseline),
      ...mixedPublishes(this.#baseline),
      ...unwokenRelays(this.#baseline),
      ...shortRefusals(this.#plan?.trials ?? [], this.#baseline),
      ...(this.#options.faults.includes('sigterm') ? shutdownsLeftOut(this.#baseline) : []),
      ...this.#partitionsLeftOut(),
      ...this.#services
        .filter(servesOnlyHttp)
        .map(({ name }) => `an outage of NATS for ${name}, which never connected to its NATS_URL`),
      ...this.#expiries(),
      ...givenUpDownstream(this.#baseline),
      ...shortWindows(this.#baseline),
      ...excusesOf(this.#unproved.filter(isExcused), this.#proved),
      ...this.#situations(),
      ...partlyAmidNewer(this.#results),
      ...this.#teamsLeftOut(),
      ...this.#withoutNotice(),
      ...this.#withoutLaterWork(),
      ...this.#kindsWithoutLaterWork(),
      ...this.#kindsSentTooEarly(),
      ...this.#untimed(),
      ...this.#substitutes(),
      ...this.#missedPaths(),
      ...this.#extraPointsLeftOut(),
      ...(this.#options.faults.includes('killAfterAck') ? gapsLeftOut(this.#baseline) : []),
      ...killLags(this.#results),
      ...shortenedWaits(this.#results.map(({ trial }) => trial)),
      ...(isCut ? [`kinds of message after the first ${grouped(STEPS_MAX)} frames`] : []),
      ANYTHING_ELSE,
    ];
    return [...new Set(all)];
  }

  get #services(): KnownService[] {
    return (this.#baseline?.services ?? []).filter(
      ({ name }) => !this.#options.ignore.includes(name),
    );
  }

  /** Without the extra points, which need no later work. */
  get #aimed(): Result[] {
    return this.#results.filter(({ goal }) => goal?.isExtra !== true);
  }

  get #tested(): Set<string> {
    return new Set(this.#results.flatMap(({ proof }) => proof?.tested ?? []));
  }

  get #passed(): FaultPoint[] {
    return this.#results.flatMap(({ trial }) =>
      trial.outcome === 'passed' ? (trial.point ?? []) : [],
    );
  }

  /** A goal whose second trial timed out is not proved by its first. */
  get #proved(): Set<Goal> {
    const failed = this.#results.find(({ isFailure }) => isFailure)?.goal;
    const passed = this.#results.filter(
      ({ trial, goal }) => trial.outcome === 'passed' && goal !== failed,
    );
    return new Set(passed.flatMap(({ need }) => need ?? []));
  }

  /** The last trial of each goal that has no proof. */
  get #unproved(): Result[] {
    const proved = this.#proved;
    const missed = this.#results.filter(
      ({ need, proof, isFailure }) =>
        need && !proved.has(need) && proof!.miss !== null && !isFailure,
    );
    return [...new Map(missed.map((result) => [result.need, result])).values()];
  }

  /** Those that some trials did not make, and no other did. */
  #situations(): string[] {
    const tested = this.#tested;
    return this.#results
      .flatMap(({ proof }) => proof?.notTested ?? [])
      .filter((each) => !tested.has(each));
  }

  /** In the trials with `alone`, only the instance that was hit has to work. */
  #teamsLeftOut(): string[] {
    const tested = this.#tested;
    return this.#passed
      .flatMap(({ fault, service, alone }) =>
        alone === true && service !== undefined ? (teamSituation(fault, service) ?? []) : [],
      )
      .filter((each) => !tested.has(each));
  }

  #partitionsLeftOut(): string[] {
    if (!this.#options.faults.includes('partition')) return [];
    return [
      ...sourcesLeftOut(this.#baseline!),
      ...undividedPaths(this.#baseline!, this.#passed),
      ...requestsLeftOut(this.#baseline!, this.#tested),
      ...relaysLeftOut(this.#baseline!, this.#tested),
    ];
  }

  #withoutNotice(): string[] {
    const restarts = this.#plan?.trials.filter(
      ({ point }) => point.fault === 'rollingRestart' && point.at !== 'idle',
    );
    return restarts?.some(({ point }) => point.amidMessages !== true) ? [AFTER_NOTICE] : [];
  }

  #failingHandlers(): string[] {
    const { dependencies, bypassed } = this.#baseline!;
    const points = this.#passed;
    const unmet = dependencies.filter((name) =>
      points.every(({ dependency }) => dependency !== name),
    );
    return [
      ...(unmet.length === 0 ? [] : [`a handler that fails because of ${listed(unmet)}`]),
      ...bypassed.map(
        (name) => `a client of ${name} whose address is not in a service's env or command`,
      ),
      ...exchangesLeftOut(this.#baseline!),
    ];
  }

  #servicesWithoutFault(): string[] {
    const points = this.#passed;
    return this.#baseline!.services.filter(
      ({ name }) => !points.some(({ service }) => service === name),
    ).map(({ name }) => `a fault that is aimed at ${name}`);
  }

  #faultsLeftOut(): string[] {
    const { faults } = this.#options;
    const left = SERVICE_FAULTS.filter((fault) => !faults.includes(fault));
    if (left.length === 0) return [];
    return [left.length > faults.length ? `any fault but ${listed(faults)}` : listed(left)];
  }

  #extraPointsLeftOut(): string[] {
    const missed = this.#unproved.filter(({ goal }) => goal!.isExtra === true);
    return [
      ...extraPointsText(this.#plan?.beyondLimit ?? [], 'raise extraPoints'),
      ...extraPointsText(
        missed.map(({ trial }) => trial.point!),
        'their trials tested nothing',
      ),
    ];
  }

  #singleReplicas(): string[] {
    if (!this.#options.faults.some((fault) => FAULTS[fault].hits === 'leader')) return [];
    const single = this.#baseline!.streams.flatMap((stream) => {
      if (!stream.isReplicated) return stream.name;
      return stream.hasConsumer && !stream.hasReplicatedConsumer
        ? `the consumers of ${stream.name}`
        : [];
    });
    return single.length === 0 ? [] : [`step-downs of ${listed(single)} (one replica)`];
  }

  #expiries(): string[] {
    const { faults, arm } = this.#options;
    if (!faults.includes('partition')) return [];
    return this.#services.flatMap(({ name, expiriesMs }) =>
      [...expiriesMs.values()]
        .filter((ms) => ms !== Infinity)
        .map(
          (ms) =>
            `the expiry of a consumer of ${name} ${ms > longestExpiryMs(arm) ? `after ${duration(ms)}` : 'before its first message'}`,
        ),
    );
  }

  #kindsWithoutLaterWork(): string[] {
    const faultsOf = new Map<string, string[]>();
    for (const fault of this.#options.faults.filter(isOutage)) {
      const own = this.#results.filter(
        ({ trial, proof }) => trial.point?.fault === fault && proof!.later,
      );
      const later = own.flatMap(({ proof }) => proof!.later!);
      const kinds = this.#services.flatMap((service) => {
        const names = new Set(service.steps.map((step) => step.service));
        return kindsMissingIn(
          later.filter((step) => names.has(step.service)),
          service,
          this.#baseline!.streams,
        );
      });
      if (own.length > 0 && kinds.length > 0)
        getOrInsert(faultsOf, listed([...new Set(kinds)]), () => []).push(fault);
    }
    return Array.from(
      faultsOf,
      ([kinds, faults]) => `new messages of ${kinds} after ${listed(faults)}`,
    );
  }

  /** A fault in one handler can harm another. Each goal is a place in the code, so each counts by itself. */
  #kindsSentTooEarly(): string[] {
    const followed = this.#aimed.filter(
      ({ trial: { point, recoveryMs }, proof }) =>
        proof?.later && !isOutage(point!.fault) && recoveryMs !== null,
    );
    const missing = [...new Set(followed.map(({ goal }) => goal))].flatMap((goal) => {
      const own = followed.filter((result) => result.goal === goal);
      const service = this.#services.find(({ name }) => name === own[0]!.trial.point!.service);
      if (service === undefined) return [];
      const names = new Set(service.steps.map((step) => step.service));
      const later = own
        .flatMap(({ proof }) => proof!.later!)
        .filter((step) => names.has(step.service));
      const kinds = kindsMissingIn(later, service, this.#baseline!.streams);
      return kinds.length === 0 ? [] : [kinds];
    });
    const kinds = listed([...new Set(missing.flat())]);
    return missing.length === 0
      ? []
      : [`new messages of ${kinds} after the fault in ${counted(missing.length, 'trial')}`];
  }

  #untimed(): string[] {
    if (this.#options.arm.recoverWithin === undefined) return [];
    const { length } = this.#results.filter(
      ({ trial, arm }) => trial.outcome === 'passed' && arm.recoverWithin === undefined,
    );
    return [
      ...untimedRelays(this.#baseline!),
      ...untimedSources(this.#results),
      ...(length === 0
        ? []
        : [`recoverWithin in ${counted(length, 'trial')} (they need not leave work to time)`]),
    ];
  }

  /** A point that was tried another way may test less than the planned one. */
  #substitutes(): string[] {
    return this.#results.flatMap(({ trial: { point, outcome }, goal, replaced }) => {
      const planned = goal?.points[0];
      if (planned === undefined || outcome !== 'passed') return [];
      const { fault, at, subject, consumer, nth } = point!;
      if (at === 'ready' && planned.at !== 'ready')
        return `new work after ${fault} in the middle of work`;
      if (replaced !== undefined && isOutage(fault))
        return `new work after ${pointText({ fault, ...replaced })}`;
      // The message of a rare path may not have come, so that the first one took its place.
      const missed = replaced ?? (nth === 1 ? this.#unreachedIn(goal!) : undefined);
      if (missed !== undefined && !isOutage(fault))
        return `${pointText({ fault, ...missed })}, which was not reached`;
      const isWider = goal!.points.every(
        (each) => each.subject !== subject || each.consumer !== consumer,
      );
      return isWider
        ? `some points at ${siteText(planned)} (it came too late for them, or under another name)`
        : [];
    });
  }

  /** A later point of the goal that its trials did not reach. */
  #unreachedIn(goal: Goal): Point | undefined {
    return goal.points.find(({ nth = 1 }) => {
      const own = this.#results.filter(
        (each) => each.goal === goal && each.trial.point!.nth === nth,
      );
      return nth > 1 && own.length > 0 && own.every(({ proof }) => proof?.miss === 'unreached');
    });
  }

  /** Messages can come in another order in each trial, so the count of a point may lead to one of another path. */
  #missedPaths(): string[] {
    const aimed = this.#results.filter(
      ({ goal, trial }) => goal?.path && trial.outcome === 'passed',
    );
    const isHit = ({ goal, proof }: Result): boolean =>
      proof!.deliveries?.some((each) => goal!.path!.deliveries.includes(each)) === true;
    const hit = new Set(aimed.filter(isHit).map(({ goal }) => goal));
    const missed = aimed.filter(({ goal }) => !hit.has(goal));
    return Array.from(
      groupBy(missed, ({ goal }) => goal!.path!.of),
      ([of, own]) => {
        const faults = listed([...new Set(own.map(({ trial }) => trial.point!.fault))]);
        return `some points of ${faults} in the handler of ${plain(of)}, which may have met other messages`;
      },
    );
  }

  #withoutLaterWork(): string[] {
    if (this.#baseline!.isOpaque) return [];
    const passed = this.#aimed.filter(({ trial }) => trial.outcome === 'passed' && trial.reached);
    const followed = new Set(
      passed.flatMap(({ trial, goal }) => (trial.recoveryMs === null ? [] : goal)),
    );
    // While all stay connected, another instance may finish the work. The same point also comes without that.
    const idle = passed.filter(
      ({ goal, trial }) => !followed.has(goal) && trial.point!.alone !== false,
    );
    if (idle.length === 0) return [];
    const first = pointText(idle[0]!.trial.point!);
    const others = idle.length === 1 ? '' : ` and ${counted(idle.length - 1, 'other point')}`;
    return [`new work after ${first}${others}`];
  }
}

/** Whether the point is an extra one, the handler was done before even the earliest signal, or an exchange did not come again. */
function isExcused({ goal, proof, trial: { point } }: Result): boolean {
  if (goal?.isExtra === true) return true;
  if (goal?.mayNotRecur === true) return proof?.miss === 'unreached';
  const isEarliest = (point?.delay ?? '1ms') === '1ms';
  return (goal?.handler ?? goal?.path) !== undefined && proof?.miss === 'handlerDone' && isEarliest;
}

function excusesOf(excused: readonly Result[], proved: ReadonlySet<Goal>): string[] {
  const handlers = excused.flatMap(({ goal }) => goal!.handler ?? []);
  const quick = [...new Set(handlers.map(({ of }) => of))];
  const wasMet = [...proved].some(({ handler }) => handler && quick.includes(handler.of));
  const signals = wasMet ? 'some signals' : 'a signal';
  const longestMs = maxOf(handlers.map(({ lengthMs }) => lengthMs));
  const why =
    longestMs < QUICK_MS
      ? 'too quick'
      : `mostly too quick, but up to ${duration(Math.ceil(longestMs))}`;
  return [
    ...(quick.length === 0 ? [] : [`${signals} in the handler of ${listed(quick)} (${why})`]),
    ...excused.flatMap(({ goal, trial: { point } }) =>
      goal!.mayNotRecur === true
        ? `an exchange of ${point!.service!} with ${point!.dependency!} that did not come again`
        : [],
    ),
  ];
}
