/**
 * A cluster controlled by a test. The test injects faults and waits for states; the run is checked
 * like a scenario. Its faults are those of scenarios, with the same hosts and syntax.
 */
import { LockstepError } from '../../base/errors.js';
import { loadHasher, type Hasher } from '../../base/hasher.js';
import { slotsOf, type Slot } from '../../base/member.js';
import { grouped } from '../../base/text.js';
import { formatDuration, parsePositiveDuration } from '../../base/units.js';
import {
  eachKind,
  type FaultParameters,
  type StateText,
  type TargetText,
} from '../../scenario/builder.js';
import { planOn } from '../../run/required-faults.js';
import type { ClusterEvent, MirrorPlace, RunningCluster, StreamNames } from '../../run/driver.js';
import { readInput } from '../../io/input-file.js';
import { loadOrigin } from '../../scenario/origins/module-origin.js';
import { planAdded, planScenario } from '../../scenario/parse.js';
import { RunRecord } from '../../run/record.js';
import { resultOf, Run, type Outcome, type PlayResult } from '../../run/run.js';
import type { AddedFaultText } from '../../scenario/schema.js';
import type { FaultKind, Plan, FaultPlan } from '../../scenario/types.js';
import type { CheckedFault, GenericFault, WordsAt } from '../../scenario/literal-checks.js';
import type { FaultKinds, RunEvent } from '../../run/events.js';
import { testLedger, type TestLedger } from '../received/test-ledger.js';
import type { FaultSummary } from '../../run/types.js';
import type { ClusterOptions, WholeScenario } from './cluster-options.js';
import type { TestDriver } from '../../drivers/driver-names.js';
import { driverOf } from '../../drivers/drivers.js';
import { runEventsOf, type ClusterEventKind } from './events.js';
import { MemberStates, type MemberState } from './members.js';
import { uncheckedResult, type ClusterObserver } from './observer.js';
import { Waits, withinOf, type WaitOptions } from './pending-calls.js';
import { FAULT_KINDS } from '../../scenario/faults/catalog.js';
import { RunLimits } from '../../run/limits.js';
import { OVER_BUDGET } from '../../run/faults/budget.js';
import { duration } from '../../base/duration-text.js';
import type { FaultMark } from '../received/fault-marks.js';
import { plain } from '../../base/one-line.js';
import { isStreamName } from '../../nats/connect/subjects.js';
import { checkKeys, refusal } from '../../io/usage-errors.js';

/** One method for each kind of fault. It resolves once the fault is injected. */
export type Strikes = {
  readonly [K in FaultKind]: (
    target: TargetText<K>,
    parameters?: FaultParameters<K>,
  ) => Promise<FaultSummary>;
};

const ORIGIN_DEFAULT = { synthetic: { messages: 10_000 } };
const WITHIN_DEFAULT = '30s';

/**
 * Starts a cluster and waits for its first leader. The first wait opens the origin, so a fault that
 * the test injects before it is armed before any message is delivered.
 *
 * Errors: usage; timeout, if no leader was elected.
 */
export function startCluster(options: ClusterOptions | WholeScenario = {}): Promise<Cluster> {
  return startObserved(options, null);
}

/** Same as startCluster, with an observer. */
export async function startObserved(
  options: ClusterOptions | WholeScenario,
  observer: ClusterObserver | null,
): Promise<Cluster> {
  const { on = 'threads', name = 'a test', replay = '', streams, ...fields } = options;
  const driver = driverOf('on', on);
  if (streams !== undefined) checkStreams(streams);
  const text = { version: 1, name, origin: ORIGIN_DEFAULT, ...fields };
  const plan = planOn(await loadOrigin(planScenario(text, 'startCluster', readInput)), driver.name);
  const record = new RunRecord(plan, driver);
  const members = new MemberStates(slotsOf(plan.replicas));
  const injected = new InjectedFaults(record, members);
  const events: ClusterEvent[] = [];
  const hasher = await loadHasher();
  const faults: FaultKinds = { get: (id) => record.faults.planOf(id).action.kind };
  observer?.begins(plan, on, faults);
  const listen = (event: ClusterEvent): void => {
    events.push(event);
    members.add(event);
    record.add(event);
    injected.add(event);
    observer?.event(event);
  };
  const running = await driver.start(plan, listen, { takesMore: true, streams });
  const run = new Run(running, record, new RunLimits({ timeLimitMs: plan.timeLimitMs }));
  const parts = {
    plan,
    driver: on,
    running,
    run,
    record,
    members,
    events,
    injected,
    hasher,
    replay,
  };
  let isLed = false;
  try {
    isLed = await run.elect();
    if (!isLed) observer?.ended(uncheckedResult(parts));
  } finally {
    if (!isLed) await running[Symbol.asyncDispose]();
  }
  if (isLed) return new Cluster({ ...parts, faults, observer });
  const { verdict, text: why } = record.conclude(null).failure!;
  throw new LockstepError(verdict === 'harness' ? 'harness' : 'timeout', why);
}

interface ClusterParts {
  readonly plan: Plan;
  readonly driver: TestDriver;
  readonly running: RunningCluster;
  readonly run: Run;
  readonly record: RunRecord;
  readonly members: MemberStates;
  readonly events: readonly ClusterEvent[];
  readonly injected: InjectedFaults;
  readonly hasher: Hasher;
  readonly replay: string;
  readonly faults: FaultKinds;
  readonly observer: ClusterObserver | null;
}

/**
 * Time passes only while the test waits. On sim, virtual time advances then. On threads, the main
 * thread then does its part of the test's faults.
 */
export class Cluster implements AsyncDisposable {
  readonly plan: Plan;
  readonly driver: TestDriver;
  /** Every event so far, as the driver reported it. `eventsOf` has the documented shape. */
  readonly events: readonly ClusterEvent[];
  /** The calls that the test made, and whether it awaited them. */
  readonly waits = new Waits();
  readonly #parts: ClusterParts;
  readonly #adding = new Set<Promise<void>>();
  #verified: Promise<PlayResult> | null = null;
  /** The result, once the cluster is checked or closed. */
  #result: PlayResult | null = null;
  #closed: Promise<void> | null = null;

  constructor(parts: ClusterParts) {
    this.#parts = parts;
    this.plan = parts.plan;
    this.driver = parts.driver;
    this.events = parts.events;
  }

  /** The current leader; null: there is none. */
  leader(): Slot | null {
    return this.#parts.running.leader();
  }

  /**
   * The events of these kinds so far, in order of time; without a kind, all events. On nats there
   * are no proposals, because servers do not report them.
   *
   * Errors: usage, for an unknown kind.
   */
  eventsOf<Kind extends ClusterEventKind = ClusterEventKind>(...kinds: Kind[]): RunEvent<Kind>[] {
    return runEventsOf(this.events, this.#parts.faults, kinds) as RunEvent<Kind>[];
  }

  /** The last known state of every member, by slot. */
  states(): readonly MemberState[] {
    const { members, running } = this.#parts;
    return members.list(running.living());
  }

  /**
   * The URL for a client of the test on nats: the first server, without credentials. Null on
   * threads and sim: their members are threads and objects, and no client can connect to them.
   */
  get url(): string | null {
    return this.#parts.running.place?.url ?? null;
  }

  /** The mirror's stream on nats. Null on threads and sim, which have no named streams. */
  get mirror(): MirrorPlace | null {
    return this.#parts.running.place?.mirror ?? null;
  }

  /** The safety properties that were broken so far. Messages are compared only by `verify`. */
  get violations(): PlayResult['violations'] {
    return this.#parts.record.violations();
  }

  /** The origin's deliveries and gaps so far. */
  get ledger(): TestLedger {
    return testLedger(this.#parts.running.ledger, () => this.#parts.injected.marks());
  }

  /** The origin's deliveries at the end of the run. */
  get origin(): { readonly last: number; readonly messages: number } {
    const { last, messages } = this.#parts.running.origin;
    return { last, messages };
  }

  /** Injects faults that fire in the same turn in which the state is reached. */
  when(state: StateText, options: WaitOptions = {}): Strikes {
    const within = withinOf('when', options);
    const inject = (text: AddedFaultText): Promise<FaultSummary> =>
      this.inject({ ...text, when: state, ...(within === undefined ? {} : { within }) });
    return eachKind(inject) as Strikes;
  }

  /**
   * Injects a fault, immediately unless it has a trigger, and resolves when the fault is installed.
   * The result of `verify` shows its effect.
   *
   * Errors: usage; timeout: its time, state or target did not come (the message contains the last
   * state seen); overBudget: it would break more than the cluster tolerates; unsupported: the
   * driver does not support it.
   */
  inject<const T extends AddedFaultText, U = never, Word extends Lowercase<string> = never>(
    text: T & (CheckedFault<T, Word> | GenericFault<U> | WordsAt<FaultKind, Word>),
  ): Promise<FaultSummary>;
  inject(text: AddedFaultText): Promise<FaultSummary> {
    const kind = FAULT_KINDS.find((known) => Object.hasOwn(text, known));
    return this.waits.add(kind ?? 'inject', this.#inject(text));
  }

  async #inject(text: AddedFaultText): Promise<FaultSummary> {
    this.#checkRunning();
    const { record, running } = this.#parts;
    const fault = planAdded(text, this.plan, record.faults.plans);
    const at = record.faults.plans.length;
    const adding = this.#parts.run.add(fault);
    this.#adding.add(adding);
    await adding;
    const what = `${fault.action.kind} (${fault.id})`;
    try {
      await this.#until(what, injectionTimeoutMs(fault), {
        isMet: () => record.faults.isDecided(fault.id),
        seen: () => 'neither its time nor its target',
      });
    } catch (error) {
      running.disarm(at);
      throw error;
    }
    const summary = record.fault(fault.id);
    if (summary.status === 'installed') return summary;
    throw notInstalled(what, summary);
  }

  /** Waits until every living member holds all messages of the origin. Errors: timeout. */
  caughtUp(options: WaitOptions = {}): Promise<void> {
    return this.waits.add('caughtUp', this.#caughtUp(options));
  }

  async #caughtUp(options: WaitOptions): Promise<void> {
    const within = withinOf('caughtUp', options) ?? WITHIN_DEFAULT;
    const { record, running } = this.#parts;
    const { last } = running.origin;
    await this.#until('all to catch up', parsePositiveDuration('within', within), {
      isMet: () => record.isCaughtUp(running.living(), last) && !record.isChangingMembers,
      seen: () => `${this.#living((each) => grouped(each.last))} of ${grouped(last)}`,
    });
  }

  /**
   * Waits for a leader that runs and reaches a majority. It does not open the origin. Errors:
   * timeout.
   */
  elected(options: WaitOptions = {}): Promise<Slot> {
    return this.waits.add('elected', this.#elected(options));
  }

  async #elected(options: WaitOptions): Promise<Slot> {
    const within = withinOf('elected', options) ?? WITHIN_DEFAULT;
    const withinMs = parsePositiveDuration('within', within);
    await this.#until('a leader', withinMs, {
      isOpen: false,
      isMet: () => this.#parts.record.liveness.canLead(this.leader()),
      seen: () => this.#living(({ role, term }) => `${role} in term ${term}`),
    });
    return this.leader()!;
  }

  /**
   * Lets at least this much time pass on the driver's clock. Time passes only while a test waits.
   * With a background loop, a simulated run would depend on all that the test awaits.
   */
  pass(duration: string): Promise<void> {
    return this.waits.add('pass', this.#pass(duration));
  }

  async #pass(duration: string): Promise<void> {
    const ms = parsePositiveDuration('duration', duration);
    const { running } = this.#parts;
    let untilMs: number | null = null;
    await this.#until(`${duration} to pass`, Number.POSITIVE_INFINITY, {
      isMet: () => running.now() >= (untilMs ??= running.now() + ms),
      seen: () => 'less',
    });
  }

  /**
   * Executes the run to its end like a scenario (all caught up, or no more progress), stops the
   * cluster and checks every copy. The cluster cannot be used afterwards.
   */
  verify(): Promise<PlayResult> {
    this.#verified ??= this.#conclude();
    return this.waits.add('verify', this.#verified);
  }

  /** Whether the cluster was checked or is being checked. */
  get isJudged(): boolean {
    return this.#verified !== null;
  }

  /** Whether the cluster was checked or closed. */
  get isOver(): boolean {
    return this.#verified !== null || this.#closed !== null;
  }

  /** Stops everything that was started. Repeated calls have no effect. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  /** Replays all events so far to a new observer. */
  retell(observer: ClusterObserver): void {
    const { plan, driver, faults } = this.#parts;
    observer.begins(plan, driver, faults);
    this.events.forEach(observer.event);
    if (this.#result !== null) observer.ended(this.#result);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    const { record, running } = this.#parts;
    try {
      if (this.#result !== null) return;
      record.cutShort('the cluster was closed before it was checked');
      this.#ended(uncheckedResult(this.#parts));
    } finally {
      await running[Symbol.asyncDispose]();
    }
  }

  #ended(result: PlayResult): PlayResult {
    this.#result = result;
    this.#parts.observer?.ended(result);
    return result;
  }

  async #conclude(): Promise<PlayResult> {
    const { record, hasher, replay } = this.#parts;
    let outcome: Outcome | null = null;
    try {
      await this.#open();
      await this.#parts.run.finish();
      outcome = await this.#parts.run.compare(hasher);
    } catch (error) {
      if (this.#closed !== null) {
        const text = 'the cluster was closed while it was being checked: await expect(cluster)';
        throw new LockstepError('usage', `${text}, or verify()`);
      }
      record.failed(error);
    }
    return this.#ended(resultOf(record, outcome, replay));
  }

  /** Waits until pending faults are armed, then opens the origin for delivery. */
  async #open(): Promise<void> {
    await Promise.all(this.#adding);
    await this.#parts.run.open();
  }

  async #until(what: string, withinMs: number, wait: Wait): Promise<void> {
    try {
      if (wait.isOpen !== false) await this.#open();
      await this.#steps(what, withinMs, wait);
    } catch (error) {
      // If the cluster was closed or checked during the wait, that explains more than this error.
      this.#checkRunning();
      throw error;
    }
  }

  async #steps(what: string, withinMs: number, { isMet, seen }: Wait): Promise<void> {
    const { running, run } = this.#parts;
    const sinceMs = running.now();
    while (!isMet()) {
      this.#checkRunning();
      if (running.now() - sinceMs > withinMs) {
        const text = `waited ${formatDuration(withinMs)} for ${what}; last seen ${seen()}`;
        throw new LockstepError('timeout', text);
      }
      await run.step();
    }
  }

  #checkRunning(): void {
    const { record } = this.#parts;
    if (record.harnessFailed) {
      const failure = record.conclude(null).reasons.find(({ verdict }) => verdict === 'harness');
      throw new LockstepError('harness', failure!.text);
    }
    const { exceededBudget = null } = this.#parts.running;
    if (exceededBudget !== null) throw new LockstepError('timeout', exceededBudget.text);
    const over = this.#closed !== null ? 'closed' : this.#verified !== null ? 'judged' : null;
    if (over !== null) throw new LockstepError('usage', `the cluster was ${over} already`);
  }

  #living(text: (state: MemberState) => string): string {
    const texts = this.states()
      .filter(({ alive }) => alive)
      .map((state) => `${state.slot} ${text(state)}`);
    return texts.length === 0 ? 'no running replica' : texts.join(', ');
  }
}

interface Wait {
  /** False: does not open the origin. */
  readonly isOpen?: false;
  readonly isMet: () => boolean;
  /** The state seen instead, for the timeout error. */
  readonly seen: () => string;
}

/**
 * How long to wait for a fault after its time or state has come. Up to 10 s of this go to finding
 * its target.
 */
const INJECTION_MS = 20_000;

function injectionTimeoutMs({ trigger }: FaultPlan): number {
  switch (trigger.kind) {
    case 'state':
      return trigger.withinMs + INJECTION_MS;
    case 'time':
      return trigger.atMs + INJECTION_MS;
    case 'after':
      return trigger.delayMs + INJECTION_MS;
  }
}

function notInstalled(what: string, { status, reason = status }: FaultSummary): LockstepError {
  const code =
    reason === OVER_BUDGET ? 'overBudget' : status === 'skipped' ? 'unsupported' : 'timeout';
  return new LockstepError(code, `${what} was ${status}: ${reason}`);
}

class InjectedFaults {
  readonly #record: RunRecord;
  readonly #members: MemberStates;
  readonly #injected: { readonly id: string; readonly seq: number }[] = [];

  constructor(record: RunRecord, members: MemberStates) {
    this.#record = record;
    this.#members = members;
  }

  add(event: ClusterEvent): void {
    if (event.kind !== 'fault' || event.state !== 'installed') return;
    this.#injected.push({ id: event.id, seq: this.#members.highest });
  }

  marks(): FaultMark[] {
    return this.#injected.map(({ id, seq }) => {
      const { kind, target, atMs } = this.#record.fault(id);
      return { text: `the ${kind} of ${target} at ${duration(atMs ?? 0)}`, seq };
    });
  }
}

/** Errors: usage. */
function checkStreams(streams: StreamNames): void {
  checkKeys('streams', streams, ['origin', 'mirror']);
  for (const [which, name] of Object.entries(streams) as [string, unknown][]) {
    if (typeof name === 'string' && isStreamName(name)) continue;
    throw refusal(`streams.${which}`, name, 'the name of a stream, such as ORDERS');
  }
  const { origin = 'ORIGIN', mirror = 'MIRROR' } = streams;
  if (origin !== mirror) return;
  throw new LockstepError('usage', `streams: two streams cannot both be called ${plain(origin)}`);
}
