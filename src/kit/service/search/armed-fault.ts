/** A fault that waits for its point, is injected once, and then watches the service recover. */
import { LockstepError, toErrorData } from '../../../base/errors.js';
import type { Json } from '../../../base/json.js';
import { counted, duration } from '../../../base/text.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { passes, poll } from '../../../io/waits.js';
import { matches } from '../../../verify/selection.js';
import type { Unfinished } from '../proxy/in-hand.js';
import type { Step, TimedStep } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import type { Position } from '../test-parts.js';
import { leaveAlone } from './alone.js';
import type { Baseline } from './baseline.js';
import { Circumstances } from './circumstances.js';
import { identityOf } from './consumers.js';
import { redeliverEarly } from './early-redelivery.js';
import type { ArmOptions, FaultPoint, FaultTrigger } from './fault-point.js';
import { FAULTS, triggerOf, type SearchFault } from './faults.js';
import { Gate } from './gate.js';
import { missed, siblingsOf, type FaultTarget, type Injection, type Proof } from './injection.js';
import { LagMeter } from './lag.js';
import { pointText } from './point-text.js';
import { isTriggeredBy } from './points.js';
import { Recovery } from './recovery.js';

/** A held message is sent after all if the services have been idle for this long without the point. */
const IDLE_MS = 300;
/** After this time the server knows of the last ack. It is below `IDLE_MS`. */
const RESTING_MS = 100;
const FOR_THE_POINT_MS = 10_000;
const LOOK_EVERY_MS = 10;

/** What a search knows of the test, and `nats.arm()` does not. */
export interface Expected extends Pick<Baseline, 'sentByTest' | 'slowestHandlerMs'> {
  /** For how long the test does not settle without the point, as one that a timer reaches. */
  readonly lingerMs: number;
}

/** @internal */
export class ArmedFault {
  readonly recovery: Recovery;
  readonly circumstances = new Circumstances();
  readonly #point: FaultPoint;
  readonly #fault: SearchFault;
  readonly #trigger: FaultTrigger;
  readonly #options: ArmOptions;
  readonly #target: FaultTarget;
  readonly #expected: Expected | null;
  readonly #gate = new Gate();
  /** Null: the fault does not race with the service. */
  readonly #lag: LagMeter | null;
  #state: 'armed' | 'injecting' | 'alone' | 'over' = 'armed';
  #injection: Promise<void> = Promise.resolve();
  #span = { fromMs: 0, toMs: 0 };
  #endedMs = Infinity;
  #isHelping = false;
  #count = 0;
  /** When the services last came closer to the point. */
  #movedMs = 0;
  #hit: Pick<Injection, 'service' | 'step'> | null = null;
  #proof: (() => Proof) | null = null;
  #error: LockstepError | null = null;

  constructor(
    point: FaultPoint,
    options: ArmOptions,
    target: FaultTarget,
    expected: Expected | null,
  ) {
    const { traffic, signal } = target.parts;
    this.#point = point;
    this.#fault = FAULTS[point.fault];
    this.#trigger = triggerOf(point);
    this.#options = options;
    this.#target = target;
    this.#expected = expected;
    this.#lag = this.#fault.frame?.passes === true ? new LagMeter() : null;
    this.recovery = new Recovery({
      teamOf: (name) => (this.#isWatched(name) ? this.#teamOf(name) : null),
      counts: (name) => !this.#isLeftOut(name),
      consumerOf: (step) => identityOf(step.consumer ?? '', this.#configOf(step)),
      isSubscribed: ({ service, consumer }) =>
        consumer === undefined ||
        this.#service(service).proxies.observer.consuming.some(
          (each) => each.consumer === consumer,
        ),
    });
    signal.addEventListener('abort', () => this.#lag?.[Symbol.dispose]());
    traffic.intercept = (step) => !isTriggeredBy(this.#trigger, step) || this.#onTrigger(step);
    traffic.onWork = (step) => {
      if (this.#trigger === 'work') this.#onTrigger(step);
    };
    traffic.onStep = (step) => this.#onStep(step);
  }

  get isReached(): boolean {
    return this.#state !== 'armed';
  }

  /** Resolves when no injection is in progress. */
  get injection(): Promise<void> {
    return this.#injection;
  }

  /** How long the fault has been in progress. */
  get lengthMs(): number {
    return Math.min(Date.now(), this.#span.toMs) - this.#span.fromMs;
  }

  /** Why the test has not settled; null: no reason. */
  get busyWith(): string | null {
    if (this.#state === 'injecting') return 'a fault is not over';
    if (this.#state === 'alone') return `${this.#hit!.service.name} has not worked again`;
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

  /** Whether the test's requests must outwait the service, because a retry would repair the damage. */
  get needsPatience(): boolean {
    return this.#fault.hits === 'publish' && this.#trigger === 'publish';
  }

  /** Whether the fault made its situation. */
  get proof(): Proof {
    if (this.isReached) return this.#proof?.() ?? missed('noEffect', 'the fault did not end');
    const hint = this.#target.parts.traffic.isOpaque ? ', and TLS hides the frames' : '';
    return missed('unreached', `its trigger was seen ${counted(this.#count, 'time')}${hint}`);
  }

  /** Why a test that ends at this moment has not passed under this fault; null: no reason. */
  get problem(): LockstepError | null {
    const name = pointText(this.#point);
    const undecided = (text: string): LockstepError => new LockstepError('undecided', text);
    // A search tries such a point another way.
    if (!this.isReached)
      return this.#expected === null
        ? undecided(`${name} was not reached: ${this.proof.text}`)
        : null;
    if (this.#state === 'injecting') {
      return undecided(`the test ended during ${name}: await nats.settled() before the checks`);
    }
    const { recoverWithin } = this.#options;
    if (this.#error !== null || recoverWithin === undefined) return this.#error;
    const { recoveryMs } = this.recovery;
    if (recoveryMs === null) return undecided(`recoverWithin: no work was seen after ${name}`);
    if (recoveryMs <= this.#limitMs) return null;
    const helped = this.isHelped ? ', and only after lockstep had cut the ack wait short' : '';
    const text = `the service worked again ${duration(recoveryMs)} after ${name}${helped}`;
    return new LockstepError('checkFailed', `${text}; the limit is ${recoverWithin}`);
  }

  /** Whether the service worked again only after an early redelivery. */
  get isHelped(): boolean {
    const [first] = this.circumstances.earlyDeliveries;
    return (first?.atMs ?? Infinity) <= (this.recovery.workedMs ?? -Infinity);
  }

  /** Keeps some of the test's messages until the fault is over, so that work follows the fault. */
  async beforeSend(position: Position): Promise<void> {
    const watched = this.#target.services.filter(({ name }) => this.#isWatched(name));
    if (watched.length === 0) return;
    const number = this.#target.parts.traffic.sentByTest;
    const { hold } = this.#point;
    const isHeld = position === 'last' || number >= (hold ?? Infinity);
    if (this.#trigger === 'test') {
      if (this.#isDue()) this.#injection = this.#inject(watched[0]!, null);
    } else if (isHeld) await this.#untilIdle(watched, IDLE_MS);
    // Any other message is sent during the fault.
    if (isHeld || (position === 'single' && hold === undefined)) {
      await this.#gate.pass(position !== 'last' && number !== this.#expected?.sentByTest);
    }
  }

  get #limitMs(): number {
    const { recoverWithin } = this.#options;
    return recoverWithin === undefined ? 0 : parsePositiveDuration('recoverWithin', recoverWithin);
  }

  /** It also ends when the point is reached. */
  async #untilIdle(services: readonly Service[], forMs: number): Promise<void> {
    const fromMs = Date.now();
    const handlerMs = 2 * (this.#expected?.slowestHandlerMs ?? 0);
    const withinMs = FOR_THE_POINT_MS + handlerMs;
    const isIdle = (): boolean => {
      const quietMs = Date.now() - Math.max(fromMs, this.#movedMs);
      const hands = services.map(({ proxies }) => proxies.observer.process.inHand);
      // Until its first reply, a responder looks like a subscriber that never replies.
      return (
        quietMs > forMs &&
        hands.every(({ isBusy, isEmpty }) => isEmpty || (!isBusy && quietMs > handlerMs))
      );
    };
    const isOver = (): boolean => this.isReached || this.#target.parts.signal.aborted;
    await poll({ withinMs, everyMs: LOOK_EVERY_MS }, () => isOver() || isIdle());
  }

  #onStep(step: TimedStep): void {
    this.recovery.add(step);
    this.circumstances.add(step);
    // A heartbeat would never let the services look idle.
    if (step.kind !== 'publish' && step.kind !== 'publishAck') this.#movedMs = Date.now();
  }

  /** Returns whether the frame passes. */
  #onTrigger(step: Step): boolean {
    const { stream, consumer, subject } = this.#point;
    const { frame, hits } = this.#fault;
    const isCounted =
      this.#isWatched(step.service) &&
      (stream === undefined || hits === 'leader' || stream === step.stream) &&
      (consumer === undefined || consumer === step.consumer) &&
      (subject === undefined || matches(subject, step.subject));
    if (!isCounted) return true;
    this.#movedMs = Date.now();
    if (!this.#isDue()) return true;
    const service = this.#service(step.service);
    const isIdle = this.#trigger === 'idle';
    this.#injection = isIdle ? this.#injectWhenIdle(service) : this.#inject(service, step);
    return frame?.passes ?? true;
  }

  #isDue(): boolean {
    if (this.isReached || this.#target.parts.signal.aborted) return false;
    return ++this.#count === (this.#point.nth ?? 1);
  }

  async #injectWhenIdle(service: Service): Promise<void> {
    await this.#untilIdle([service, ...siblingsOf(service, this.#target.services)], RESTING_MS);
    await this.#inject(service, null);
  }

  /** A fault on a frame takes effect before the first `await`, so before the frame is forwarded. */
  async #inject(service: Service, step: Step | null): Promise<void> {
    const { fault, alone = false } = this.#point;
    const { recovery } = this;
    const lagMs = this.#lag?.lagMs ?? 0;
    this.#state = 'injecting';
    this.#span = { fromMs: Date.now(), toMs: Infinity };
    this.#hit = { service, step };
    this.#gate.close();
    recovery.begin();
    try {
      const triggeredMs = Date.now();
      const message = this.#fault.frame === null ? await this.#delay(service, step) : null;
      if (this.#target.parts.signal.aborted) return;
      const given = { point: this.#point, options: this.#options, gate: this.#gate, recovery };
      const on = { ...this.#target, ...given, service, step, message, triggeredMs, lagMs };
      if (step !== null && this.#configOf(step)['ack_policy'] === 'all') this.#help();
      this.circumstances.begin(service, this.#fault.frame?.passes === true ? step : null);
      const { endedMs, proof } = await this.#fault
        .inject(on)
        .finally(() => (this.#span.toMs = Date.now()));
      this.#proof = proof;
      const fromMs = Date.now();
      const workAlone = alone ? await leaveAlone(on) : null;
      // The wait for its siblings is not its own.
      this.#end(endedMs + Date.now() - fromMs);
      this.#state = 'alone';
      await workAlone?.();
    } catch (error) {
      const { code, message } = toErrorData(error);
      this.#error = new LockstepError(code, `${fault}: ${message}`);
    } finally {
      this.#state = 'over';
      this.#gate.open();
    }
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
    this.recovery.end(endedMs);
    this.#endedMs = endedMs;
    this.#gate.open();
    this.#help();
  }

  /** Begins to redeliver early, unless it has begun. */
  #help(): void {
    const { redelivery } = this.#options;
    if (redelivery === 'ackWait' || this.#isHelping) return;
    this.#isHelping = true;
    void redeliverEarly(this.#target, {
      slowestHandlerMs: this.#expected?.slowestHandlerMs ?? null,
      isOnItsOwn: (stream, isCumulative) => {
        if (this.#limitMs === 0) return this.#endedMs === Infinity && !isCumulative;
        const { workedMs, idleSources } = this.recovery;
        const isDue = workedMs === null || idleSources.includes(stream);
        return isDue && Date.now() <= this.#endedMs + this.#limitMs;
      },
      onWait: redelivery === 'early' ? null : (reason) => void (this.circumstances.remark = reason),
    });
  }

  #configOf({ stream, consumer }: Step): Json {
    if (stream === undefined || consumer === undefined) return {};
    return this.#target.parts.traffic.stream(stream).consumer(consumer).config;
  }

  #service(name: string): Service {
    return this.#target.services.find((each) => each.name === name)!;
  }

  #isWatched(name: string): boolean {
    const wanted = this.#point.service;
    return wanted === undefined || wanted === name || wanted === this.#service(name).group;
  }

  /** The first of the instances that share their work. */
  #teamOf(name: string): string {
    const service = this.#service(name);
    const team = [service, ...siblingsOf(service, this.#target.services)];
    return this.#target.services.find((each) => team.includes(each))!.name;
  }

  /** Whether it is a sibling whose work must not stand for that of the instance that was hit. */
  #isLeftOut(name: string): boolean {
    if (this.#point.alone !== true || this.#hit === null) return false;
    return siblingsOf(this.#hit.service, this.#target.services).includes(this.#service(name));
  }
}
