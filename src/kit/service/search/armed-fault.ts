/** A fault that is injected once at its point, and then watches the service recover. */
import { LockstepError, toErrorData } from '../../../base/errors.js';
import type { Json } from '../../../base/json.js';
import { plain } from '../../../base/one-line.js';
import { counted, duration } from '../../../base/text.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { nearestOrAll } from '../../../io/usage-errors.js';
import { passes, poll } from '../../../io/waits.js';
import type { Unfinished } from '../proxy/in-hand.js';
import { inputsIn, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import type { Destination, Position } from '../test-parts.js';
import type { Aim } from './aimed-frame.js';
import { leaveAlone, shareTheRest } from './alone.js';
import type { Baseline } from './baseline.js';
import { Circumstances } from './circumstances.js';
import { outageMsOf } from './effects/dependency.js';
import { awaitsRepeat, hangMsOf } from './effects/hang.js';
import { refusalMsOf } from './effects/refused-kill.js';
import { haveComeAgain, withReceiver } from './effects/hand-over.js';
import type { Shape } from './exchange-shapes.js';
import { isAtRest, type ArmOptions, type FaultPoint } from './fault-point.js';
import {
  delaysRepeats,
  FAULTS,
  isKillAfterTheEnd,
  isOutsideHandlers,
  isSlowToHeal,
  leavesMessage,
  type SearchFault,
} from './faults.js';
import { Gate } from './gate.js';
import { Help } from './help.js';
import { inputsBefore } from './holds.js';
import { neglectedSources } from './idle-sources.js';
import { IdleWait } from './idle-wait.js';
import { untilFetched } from './idleness.js';
import {
  missed,
  siblingsOf,
  UNTIMED_MS_MAX,
  type FaultTarget,
  type Hit,
  type Injection,
  type Proof,
} from './injection.js';
import { LagMeter } from './lag.js';
import { Latecomers } from './latecomers.js';
import { pointText } from './point-text.js';
import { Recovery } from './recovery.js';
import { isDurableIn, kindNamesOf, withoutIds } from './sites.js';
import { isForTeam } from './team-points.js';
import { returnOf, withTeam } from './together.js';
import { Trigger } from './trigger.js';
import { watchedIn } from './watched.js';
import type { Source } from './work-sources.js';

/** A held message is sent after all if the services have been idle for this long without the point. */
const IDLE_MS = 300;
const FOR_THE_REDELIVERY = { withinMs: 5_000, everyMs: 20 };
const FOR_EARLIER_INPUTS = { withinMs: 10_000, everyMs: 20 };
const FOR_A_CONNECTION = { withinMs: 10_000, everyMs: 10 };
/** NATS clients give up a publish after 5 s by default, and some services after 30 s. */
const GIVES_UP_MS = { publish: 32_000, exchange: 5_000 };
const AFTER_A_HANG_MS = 1_000;
const UNTIMED = 'recoverWithin while lockstep waited to leave an instance alone';
const NOT_HELD =
  'some kills while later messages wait (the service did not finish the earlier ones without them in time)';
const AWAIT_IT = 'await nats.settled() before the checks, and again after a request that they send';

/** What a search knows of the test, and `nats.arm()` does not. */
export interface Expected extends Pick<
  Baseline,
  'services' | 'streams' | 'sends' | 'sentByTest' | 'slowestHandlerMs' | 'heartbeats'
> {
  /** Of the point's exchange; null: its place alone finds it. */
  readonly shape: Shape | null;
  /** Default: by the count. */
  readonly aim?: Aim;
  /** For how long the test does not settle without the point, as one that a timer reaches. */
  readonly lingerMs: number;
}

/** @internal */
export class ArmedFault {
  readonly recovery: Recovery;
  readonly circumstances = new Circumstances();
  readonly #point: FaultPoint;
  readonly #fault: SearchFault;
  readonly #trigger: Trigger;
  readonly #options: ArmOptions;
  readonly #target: FaultTarget;
  readonly #expected: Expected | null;
  readonly #gate = new Gate();
  readonly #help: Help;
  /** Situations that its recovery has not made. */
  readonly #unmet: string[] = [];
  readonly #idleWait: IdleWait;
  readonly #latecomers: Latecomers;
  /** Null: the fault does not race with the service. */
  readonly #lag: LagMeter | null;
  #state: 'armed' | 'injecting' | 'alone' | 'over' = 'armed';
  #injection: Promise<void> = Promise.resolve();
  #earlierInputs: Promise<void> | null = null;
  #span = { fromMs: 0, toMs: 0 };
  #hit: Hit | null = null;
  #proof: (() => Proof) | null = null;
  #error: LockstepError | null = null;
  #seeStep: ((step: TimedStep) => void) | null = null;
  /** Null: not asked for so far. */
  #kindsToCome: Source[] | null = null;

  constructor(
    point: FaultPoint,
    options: ArmOptions,
    target: FaultTarget,
    expected: Expected | null,
  ) {
    const { traffic, signal } = target.parts;
    this.#point = point;
    this.#fault = FAULTS[point.fault];
    this.#trigger = new Trigger(point, {
      target,
      slowestHandlerMs: expected?.slowestHandlerMs ?? 0,
      shape: expected?.shape ?? null,
      baseline: expected,
      aim: expected?.aim ?? 'count',
      onHit: (hit) => void (this.#injection = this.#inject(hit)),
    });
    this.#options = options;
    this.#target = target;
    this.#expected = expected;
    this.#idleWait = new IdleWait(point, target);
    this.#latecomers = new Latecomers(target);
    this.#lag = this.#fault.frame?.passes === true ? new LagMeter() : null;
    this.recovery = new Recovery(
      watchedIn(
        target,
        point,
        (service) => this.#trigger.isWatched(service),
        () => this.#hit?.service ?? null,
        expected?.services,
      ),
    );
    this.#help = new Help({
      point,
      options,
      target,
      gate: this.#gate,
      recovery: this.recovery,
      circumstances: this.circumstances,
      struck: () => this.step,
      slowestHandlerMs: expected?.slowestHandlerMs ?? null,
    });
    signal.addEventListener('abort', () => this.#lag?.[Symbol.dispose]());
    const steps = expected?.services.flatMap((each) => each.steps);
    if (expected !== null) {
      traffic.kindNames = kindNamesOf(expected);
      for (const { name, durables } of expected.streams)
        for (const durable of durables) traffic.earlierDurables.add(`${name}.${durable}`);
      const delivering = steps!.flatMap(({ consumer }) => consumer ?? []);
      const durables = expected.streams.flatMap((each) => each.durables);
      traffic.earlierConsumers = new Set([...delivering, ...durables]);
    }
    for (const { stream, handling } of steps ?? [])
      if (stream !== undefined && handling !== undefined) traffic.answeredStreams.add(stream);
    for (const subject of expected?.heartbeats ?? []) traffic.heartbeats.add(subject);
    traffic.onStep = (step) => this.#onStep(step);
  }

  /** The point as it was reached, so that a pinned test meets the same frame. */
  get point(): FaultPoint {
    return this.#trigger.point;
  }

  get isReached(): boolean {
    return this.#state !== 'armed';
  }

  /** Whether a service may need long to work again. A wait can begin before the point is reached. */
  get isSlowToHeal(): boolean {
    return isSlowToHeal(this.#point.fault);
  }

  /** Whether its point can be told only if the test's messages come one at a time. */
  get needsPacing(): boolean {
    return this.#trigger.needsExchange && this.#trigger.kind !== 'ready';
  }

  /** Resolves when no injection is in progress. */
  get injection(): Promise<void> {
    return this.#injection;
  }

  /** How long the fault has been in progress. */
  get lengthMs(): number {
    return Math.min(Date.now(), this.#span.toMs) - this.#span.fromMs;
  }

  /** The part of that in which it has waited for the service to be idle, or to answer in spite of a hanging request or a refusal. */
  get waitedMs(): number {
    return this.#idleWait.lengthMs + Math.min(this.lengthMs, this.#answerMs);
  }

  /** The time that the point gives a service to answer before its kill. */
  get #answerMs(): number {
    return hangMsOf(this.#point) + refusalMsOf(this.#point);
  }

  /** Why the test has not settled; null: no reason. */
  get busyWith(): string | null {
    if (this.#state === 'injecting') return 'a fault is not over';
    if (this.#state === 'alone') {
      const { name } = this.#hit!.service;
      return this.#point.othersAlone === true
        ? `no other instance has worked since ${name} started again`
        : `${name} has not worked again`;
    }
    const untilMs = this.#target.parts.faults.zeroMs + (this.#expected?.lingerMs ?? 0);
    return !this.isReached && Date.now() < untilMs ? 'the fault has not reached its point' : null;
  }

  /** The step that triggered the fault; null: none. */
  get step(): Step | null {
    return this.#hit?.step ?? null;
  }

  /** What went wrong during the injection; null: nothing. */
  get error(): LockstepError | null {
    return this.#error;
  }

  /** How long the test's requests must wait, because a retry would repair the damage; null: as usual. */
  get patienceMs(): number | null {
    const { hits } = this.#fault;
    // That wait would count toward `recoverWithin`. A search also tries the point without the limit.
    if (this.#help.limitMs > 0 && delaysRepeats(this.#point.fault)) return null;
    if (hits === 'publish') return GIVES_UP_MS.publish;
    if (hits === 'dependency') return outageMsOf(this.#options) + GIVES_UP_MS.exchange;
    if (awaitsRepeat(this.#point)) return null;
    if (this.#answerMs > 0) return this.#answerMs + AFTER_A_HANG_MS;
    return hits === 'exchange' ? GIVES_UP_MS.exchange : null;
  }

  /** Whether the fault made its situation. */
  get proof(): Proof {
    // As when a timer of the service reaches the point during the test's checks.
    if (this.#state === 'injecting')
      return missed('unreached', `the test ended during it: ${AWAIT_IT}`);
    const { excuse } = this.#help;
    if (excuse !== null) return missed('noEffect', excuse);
    if (this.isReached) return this.#proof?.() ?? missed('noEffect', 'the fault did not end');
    const hint = this.#target.parts.traffic.isOpaque ? ', and TLS hides the frames' : '';
    const { triggers, exchanges } = this.#trigger.progress;
    const { service } = this.#point;
    const { services } = this.#target;
    if (service !== undefined && !services.some((each) => this.#trigger.isWatched(each))) {
      const names = services.map(({ name }) => name);
      return missed(
        'unreached',
        `the test started no service ${service}${nearestOrAll(service, names)}`,
      );
    }
    const text =
      exchanges === null
        ? `its trigger was seen ${counted(triggers, 'time')}${hint}`
        : `${counted(exchanges, 'exchange')} followed its trigger, but not that one`;
    return missed('unreached', text);
  }

  /** Why a test that ends at this moment has not passed under this fault; null: no reason. */
  get problem(): LockstepError | null {
    const name = pointText(this.#point);
    const undecided = (text: string): LockstepError => new LockstepError('undecided', text);
    // A search tries such a point another way.
    if (this.#expected !== null && ['armed', 'injecting'].includes(this.#state)) return null;
    if (!this.isReached) return undecided(`${name} was not reached: ${this.proof.text}`);
    if (this.#state === 'injecting') return undecided(`the test ended during ${name}: ${AWAIT_IT}`);
    const { recoverWithin } = this.#options;
    if (this.#error !== null || recoverWithin === undefined) return this.#error;
    const { recoveryMs } = this.recovery;
    if (recoveryMs === null) return undecided(`recoverWithin: no work was seen after ${name}`);
    const { limitMs } = this.#help;
    if (recoveryMs <= limitMs) {
      const neglect = this.neglect(limitMs);
      return neglect === null ? null : undecided(`recoverWithin: ${neglect}`);
    }
    const { excuse } = this.#help;
    if (excuse !== null)
      return this.#expected === null ? undecided(`recoverWithin: after ${name}, ${excuse}`) : null;
    const helped = this.isHelped ? ', and only after lockstep had cut the ack wait short' : '';
    const text = `the service worked again ${duration(recoveryMs)} after ${name}${helped}`;
    return new LockstepError('checkFailed', `${text}; the limit is ${recoverWithin}`);
  }

  /** The sources that gave no work after the fault. Before any work, only the trial without a fault says which there are. */
  get idleSources(): string[] {
    const { recovery } = this;
    const { steps, kindNames } = this.#target.parts.traffic;
    // A core message may be a notice of the start, and a kind that it has not even tried may be an id.
    const stopped = this.unpublishedKinds.filter(
      ({ name, isStored }) =>
        isStored &&
        steps.some(
          ({ kind, subject }) => kind === 'publish' && withoutIds(subject, kindNames) === name,
        ),
    );
    const unseen = [...recovery.unseenAmong(this.#stepsToCome), ...stopped.map(({ name }) => name)];
    return [...new Set([...recovery.idleSources, ...unseen])];
  }

  /** After a fault before any work: what the services that only publish have yet to send. */
  get unpublishedKinds(): Source[] {
    this.#kindsToCome ??= this.#servicesToCome.flatMap(({ steps, readyMs = 0 }) =>
      this.recovery.kindsOfPublisher(steps, readyMs),
    );
    return this.recovery.unpublishedAmong(this.#kindsToCome);
  }

  /** The idle sources that had work for the service by that time. */
  neglectedSources(untilMs?: number): string[] {
    const earlier = this.#expected?.services.flatMap(({ steps }) => steps) ?? [];
    const { steps, ignoredConsumers } = this.#target.parts.traffic;
    const awaited = steps.filter(({ consumer = '' }) => !ignoredConsumers.has(consumer));
    return neglectedSources(this.recovery, awaited, earlier, untilMs);
  }

  /** Says that it has left the work of a source until `settled()` returned, or for this long; null: it has not. */
  neglect(limitMs = Infinity): string | null {
    const { settledMs } = this.#target.parts.traffic;
    const [source] = this.neglectedSources(Math.max(settledMs, Date.now() - limitMs));
    if (source === undefined) return null;
    return `after ${pointText(this.#point)} it got messages of ${plain(source)}, and finished none`;
  }

  /** Of a fault before any work: those of the trial without a fault. */
  get #servicesToCome(): Expected['services'] {
    const { at, service } = this.#point;
    const known = at === 'ready' ? (this.#expected?.services ?? []) : [];
    return known.filter(({ name }) => name === (service ?? name));
  }

  get #stepsToCome(): readonly TimedStep[] {
    return this.#servicesToCome.flatMap(({ steps }) => steps);
  }

  /** Whether the point's own source is among those. */
  get isSourceIdle(): boolean {
    return this.recovery.idleSteps.some((step) => this.#trigger.isAtSource(step));
  }

  /** When the instance that was hit worked again; null: it did not. A fault without a service hits all, and some points ask for the work of others. */
  get recoveryMs(): number | null {
    const isOfAll = this.#point.service === undefined || isForTeam(this.#point);
    const own = isOfAll ? undefined : this.#hit?.service.name;
    return own === undefined ? this.recovery.recoveryMs : this.recovery.recoveryMsOf(own);
  }

  /** Whether the service worked again only after an early redelivery. */
  get isHelped(): boolean {
    const [first] = this.circumstances.earlyDeliveries;
    return (first?.atMs ?? Infinity) <= (this.recovery.workedMs ?? -Infinity);
  }

  /** Keeps some of the test's messages until the fault is over, so that work follows the fault. */
  async beforeSend(position: Position, destination: Destination | null): Promise<void> {
    const watched = this.#target.services.filter((each) => this.#trigger.isWatched(each));
    // A message that is held back would change the batch whose exchange is the point. But `recoverWithin` needs one.
    const keepsBatch =
      isOutsideHandlers(this.#point) && !this.isReached && this.#help.limitMs === 0;
    const number = this.#target.parts.traffic.sentByTest;
    if (watched.length === 0 || keepsBatch) {
      this.#trigger.noteSent(number);
      return;
    }
    const { hold } = this.#point;
    const isDue = position === 'last' || (position !== 'repeat' && number >= (hold ?? Infinity));
    const isHeld = hold !== 0 && isDue;
    if (this.#trigger.kind === 'test') await this.#trigger.onMoment('test', watched[0]!);
    if (isHeld && (this.#trigger.kind !== 'test' || isAtRest(this.#point)))
      await this.#untilPoint(watched, number);
    if (number === hold && this.#comesTooLateFor(hold)) this.#unmet.push(NOT_HELD);
    // Any other message is sent during the fault.
    if (isHeld || (position === 'single' && hold === undefined)) {
      await this.#gate.pass(
        position !== 'last' && number !== this.#expected?.sentByTest,
        destination,
      );
    }
    this.#trigger.noteSent(number);
  }

  /** Whether a kill that was to precede this message has yet to come. A point at that very message needs it. */
  #comesTooLateFor(number: number): boolean {
    if (this.isReached || !isKillAfterTheEnd(this.#point.fault)) return false;
    return inputsBefore(this.#point, number, this.#expected) > 0;
  }

  /** Keeps `nats.service()` from returning during a fault at this moment, so that all work follows it. */
  async onReady(service: Service): Promise<void> {
    const wasReached = this.isReached;
    await this.#trigger.onMoment('ready', service);
    if (wasReached || !this.isReached || this.#trigger.kind !== 'ready') return;
    // The messages before `hold` are to meet the outage of a dependency.
    await this.#gate.pass(this.#fault.hits === 'dependency' && this.#point.hold !== undefined);
    // A client may drop what it publishes before it has connected again, and nobody would see that work.
    await this.#untilConnected(service);
  }

  async #untilConnected(service: Service): Promise<void> {
    const { signal } = this.#target.parts;
    await poll(FOR_A_CONNECTION, () => service.server() !== null || signal.aborted);
  }

  #onStep(step: TimedStep): void {
    this.recovery.add(step);
    this.circumstances.add(step);
    this.#help.add(step);
    if (this.#state === 'injecting') this.#seeStep?.(step);
    if (this.isReached) this.#latecomers.add(step, () => this.#leftBehind);
    // A heartbeat would never let the services look idle.
    if (step.kind !== 'publish' && step.kind !== 'publishAck') this.#trigger.noteWork();
  }

  /** The messages that a kill has left, and that later ones are to overtake. */
  get #leftBehind(): Step[] {
    const { fault, dueAtStart = false, amidNewer = 0 } = this.#point;
    if (this.#expected === null || dueAtStart || amidNewer > 0 || !leavesMessage(fault)) return [];
    return [...this.circumstances.inHand, ...(this.step === null ? [] : [this.step])];
  }

  /** A fault on a frame takes effect before the first `await`, so before the frame is forwarded. */
  async #inject(hit: Hit): Promise<void> {
    const { service, step, exchange } = hit;
    const { fault, sameInstance = false, together = false } = this.#point;
    const alone = this.#point.alone === true || this.#point.othersAlone === true;
    const { recovery } = this;
    const lagMs = this.#lag?.lagMs ?? 0;
    this.#state = 'injecting';
    this.#span = { fromMs: Date.now(), toMs: Infinity };
    this.#hit = hit;
    this.#gate.close();
    recovery.begin();
    try {
      const triggeredMs = Date.now();
      const message =
        this.#fault.frame === null && exchange === null ? await this.#delay(service, step) : null;
      if ((this.#trigger.kind === 'idle' && exchange === null) || this.#point.quiet !== undefined)
        await this.#idleWait.beforeFault(service);
      if (this.#target.parts.signal.aborted) return;
      const given = { point: this.#point, options: this.#options, gate: this.#gate, recovery };
      const isLeft = leavesMessage(fault);
      const handOver = isLeft && alone && this.#sharesTheRest ? () => this.#handOver(on) : null;
      const on: Injection = {
        ...this.#target,
        ...given,
        ...hit,
        message,
        triggeredMs,
        lagMs,
        handOver,
        circumstances: this.circumstances,
        watchSteps: (see) => void (this.#seeStep = see),
        helpNow: () => this.#help.beginEarly(),
        untilPulled: (consumer) => this.#idleWait.beforeStepDown(service, consumer),
      };
      if (step !== null && this.#configOf(step)['ack_policy'] === 'all') this.#help.begin();
      const passing = this.#fault.frame?.passes === true ? step : null;
      this.circumstances.begin(service, passing, fault === 'sigterm');
      const untilBack = together ? returnOf(on) : null;
      const { endedMs, proof } = await this.#fault
        .inject(on)
        .finally(() => (this.#span.toMs = Date.now()));
      const left = { steps: isLeft ? this.circumstances.inHand : [], endedMs };
      this.#proof = () => {
        const own = withReceiver(proof(), left, on);
        return withTeam(
          {
            ...own,
            notTested: [
              ...own.notTested,
              ...this.#idleWait.unmet,
              ...this.#latecomers.unmet,
              ...this.#unmet,
            ],
            ...(this.#trigger.hasMissedItsFrame && { metAnotherFrame: true }),
          },
          on,
        );
      };
      if (this.#help.needsRedeliveryFirst)
        await poll(
          FOR_THE_REDELIVERY,
          () => proof().notTested.length === 0 || on.parts.signal.aborted,
        );
      await untilBack?.();
      // What the others do while it starts or connects does not show that they can go on afterwards.
      const backMs = isForTeam(this.#point) ? Date.now() : endedMs;
      if (alone)
        await this.#recoverAlone(on, backMs, () => !sameInstance || haveComeAgain(left, on));
      else this.#end(backMs);
    } catch (error) {
      const { code, message } = toErrorData(error);
      this.#error = new LockstepError(code, `${fault}: ${message}`);
    } finally {
      this.#state = 'over';
      this.#gate.open();
    }
  }

  /** With `recoverWithin` nothing is redelivered before the instance has worked. */
  get #sharesTheRest(): boolean {
    return this.#help.limitMs === 0 && this.#point.sameInstance !== true;
  }

  async #handOver(on: Injection): Promise<void> {
    if (siblingsOf(on.service, on.services).length === 0) return;
    on.helpNow();
    await shareTheRest(on, () => false);
  }

  /** Requires work of the instance that was hit, or with `othersAlone` of another. */
  async #recoverAlone(on: Injection, endedMs: number, hasTheRest: () => boolean): Promise<void> {
    const { recovery } = this;
    const fromMs = Date.now();
    const { observer } = on.service.proxies;
    const durables = this.#stepsToCome.filter((step) => isDurableIn(this.#expected!.streams, step));
    const isBack = (): boolean =>
      recovery.workedMs !== null &&
      this.idleSources.length === 0 &&
      durables.every(
        (step) => !observer.reads(step.stream!, step.consumer!) || recovery.hasSeen(step),
      );
    if (this.#fault.hits === 'process' && this.#sharesTheRest) {
      this.#beginRecovery(endedMs);
      if (await shareTheRest(on, isBack)) return;
    }
    const workAlone = await leaveAlone(on, isBack, hasTheRest);
    // The wait for its siblings is not its own.
    const waitedMs = recovery.workedMs === null ? Date.now() - fromMs : 0;
    if (this.#help.limitMs > 0 && waitedMs > UNTIMED_MS_MAX) this.#unmet.push(UNTIMED);
    this.#end(endedMs + waitedMs);
    this.#state = 'alone';
    // Until then the test has no work for it, because `onReady` holds the test back.
    if (workAlone !== null && this.#trigger.kind === 'ready')
      await this.#untilConnected(on.service);
    await workAlone?.();
  }

  /** The point of a slow reader has yet to come while its consumers have messages for it. */
  async #untilPoint(watched: readonly Service[], number: number): Promise<void> {
    await (this.#earlierInputs ??= this.#untilReceived(watched, number));
    await this.#trigger.untilIdle(watched, IDLE_MS);
    if (this.#trigger.kind !== 'idle' || this.isReached) return;
    await untilFetched(watched, this.#target.parts, () => this.isReached);
    await this.#trigger.untilIdle(watched, IDLE_MS);
  }

  /** A service that starts slowly, polls, or waits for another one is silent, and yet has earlier messages to come. */
  async #untilReceived(watched: readonly Service[], number: number): Promise<void> {
    const { traffic, signal } = this.#target.parts;
    const needed = inputsBefore(this.#point, number, this.#expected);
    const names = watched.map(({ name }) => name);
    const hasAll = (): boolean =>
      inputsIn(traffic.steps).filter(({ service }) => names.includes(service)).length >= needed;
    await poll(
      FOR_EARLIER_INPUTS,
      () => this.isReached || signal.aborted || traffic.isOpaque || hasAll(),
    );
  }

  /** Waits for the point's delay. Returns the message of the step, if the service has to finish it. */
  async #delay({ proxies }: Service, step: Step | null): Promise<Unfinished | null> {
    const delayMs = parsePositiveDuration('delay', this.#point.delay ?? '1ms');
    const waiting = passes(delayMs, this.#target.parts.signal);
    // A delivery is in hand once its frame has passed.
    await Promise.resolve();
    const message = step && proxies.observer.process.inHand.find(step);
    await waiting;
    return message;
  }

  #end(endedMs: number): void {
    this.#gate.open();
    this.#beginRecovery(endedMs);
  }

  #beginRecovery(endedMs: number): void {
    this.recovery.end(endedMs);
    this.#help.begin();
  }

  #configOf({ stream, consumer }: Step): Json {
    if (stream === undefined || consumer === undefined) return {};
    return this.#target.parts.traffic.stream(stream).consumer(consumer).config;
  }
}
