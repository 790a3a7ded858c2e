/** A fault that waits for its point, is injected once, and then watches the service recover. */
import { getOrInsert } from '../../../base/collections.js';
import { LockstepError, toErrorData } from '../../../base/errors.js';
import { counted, duration } from '../../../base/text.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { passes, poll } from '../../../io/waits.js';
import { matches } from '../../../verify/selection.js';
import { INPUTS, OUTPUTS, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Position, TestParts } from '../test-parts.js';
import { redeliverEarly } from './early-redelivery.js';
import {
  FRAME_FAULTS,
  isStepDown,
  pointText,
  triggerOf,
  type ArmOptions,
  type FaultPoint,
  type FaultTrigger,
} from './fault-point.js';
import { inject, type FaultTarget } from './inject.js';
import { LagMeter } from './lag.js';
import { withoutIds } from './sites.js';

/** The test's last message waits for the point until the services have been idle for this long. */
const IDLE_MS = 300;
/** A kill that comes later than this after its frame misses even a slow write. */
const LATE_MS = 15;
const FOR_THE_POINT = { withinMs: 10_000, everyMs: 10 };

export function isTriggeredBy(trigger: FaultTrigger, { kind }: Step): boolean {
  return trigger === 'receive' ? INPUTS.includes(kind) : trigger === kind;
}

/** @internal */
export class ArmedFault {
  readonly #point: FaultPoint;
  readonly #options: ArmOptions;
  readonly #target: FaultTarget;
  readonly #parts: TestParts;
  /** Null: the fault does not race with the service. */
  readonly #lag: LagMeter | null;
  #isLate = false;
  #state: 'armed' | 'injecting' | 'over' = 'armed';
  #injection: Promise<void> = Promise.resolve();
  #count = 0;
  #step: Step | null = null;
  #error: LockstepError | null = null;
  #remark: string | null = null;
  /** When the cause was gone, so that the service could recover. */
  #endedMs = Infinity;

  constructor(point: FaultPoint, options: ArmOptions, target: FaultTarget) {
    this.#point = point;
    this.#options = options;
    this.#target = target;
    this.#parts = target.parts;
    this.#lag = FRAME_FAULTS[point.fault]?.passes === true ? new LagMeter() : null;
    this.#parts.signal.addEventListener('abort', () => this.#lag?.[Symbol.dispose]());
    this.#parts.traffic.intercept = (step) => this.#intercept(step);
  }

  get state(): 'armed' | 'injecting' | 'over' {
    return this.#state;
  }

  /** Resolves when no injection is in progress. */
  get injection(): Promise<void> {
    return this.#injection;
  }

  /** The step that triggered the fault; null: none. */
  get step(): Step | null {
    return this.#step;
  }

  /** What went wrong during the injection; null: nothing. */
  get error(): LockstepError | null {
    return this.#error;
  }

  /** Whether the test's requests must outwait the service, because a retry would repair the damage. */
  get needsPatience(): boolean {
    return this.#point.fault === 'losePublish';
  }

  /** Whether a kill after a frame may have come too late, because this process was held up. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /** What else a reader of a failure should know; null: nothing. */
  get remark(): string | null {
    return this.#remark;
  }

  /** The streams and subjects that gave a service work before the end of the fault, but none later. */
  get idleSources(): string[] {
    const inputs = this.#steps.filter(({ kind }) => INPUTS.includes(kind));
    const later = this.#firstLaterInputs();
    const idle = inputs.filter((step) => !later.has(this.#keyOf(step)));
    return [...new Set(idle.map(sourceOf))];
  }

  /**
   * The time from the end of the fault until the slowest source of the service's work gave it a new
   * message, and it responded; null: no work was seen after the fault.
   */
  get recoveryMs(): number | null {
    const own = this.#steps;
    const later = own.filter(({ atMs }) => atMs >= this.#endedMs);
    const inputMs = [...this.#firstLaterInputs().values()].at(-1);
    if (inputMs === undefined && own.some(({ kind }) => INPUTS.includes(kind))) return null;
    const output = later.find(({ kind, atMs }) => OUTPUTS.includes(kind) && atMs >= (inputMs ?? 0));
    const workedMs = output?.atMs ?? inputMs;
    return workedMs === undefined ? null : workedMs - this.#endedMs;
  }

  /** Why a test that ends at this moment has not passed under this fault; null: no reason. */
  get problem(): LockstepError | null {
    const name = pointText(this.#point);
    const undecided = (text: string): LockstepError => new LockstepError('undecided', text);
    if (this.#state === 'armed') {
      const hint = this.#parts.traffic.isOpaque ? ', and TLS hides the frames' : '';
      const seen = `its trigger was seen ${counted(this.#count, 'time')}${hint}`;
      return undecided(`${name} was not reached: ${seen}`);
    }
    if (this.#state === 'injecting') {
      return undecided(`the test ended during ${name}: await nats.settled() before the checks`);
    }
    const { recoverWithin } = this.#options;
    if (this.#error !== null || recoverWithin === undefined) return this.#error;
    const { recoveryMs } = this;
    if (recoveryMs === null) return undecided(`recoverWithin: no work was seen after ${name}`);
    if (recoveryMs <= parsePositiveDuration('recoverWithin', recoverWithin)) return null;
    const text = `the service worked again ${duration(recoveryMs)} after ${name}`;
    return new LockstepError('checkFailed', `${text}, and the limit is ${recoverWithin}`);
  }

  /** Keeps some of the test's messages until the fault is over, so that work follows the fault. */
  async beforeSend(position: Position): Promise<void> {
    const service = this.#target.services.find(({ name }) => this.#isWatched(name));
    if (service === undefined) return;
    const { traffic } = this.#parts;
    const { hold } = this.#point;
    const isSingle = position === 'single';
    // It is sent during the fault, if the fault has begun.
    const isEarly = position === 'early' || (isSingle && traffic.sentSingly < (hold ?? 1));
    if (triggerOf(this.#point) === 'test') {
      if (this.#isDue()) this.#injection = this.#inject(service.name);
    } else if (position === 'last' || (hold !== undefined && !isEarly)) {
      const fromMs = Date.now();
      const idleMs = (): number => Date.now() - Math.max(fromMs, traffic.lastActivity.atMs);
      await poll(FOR_THE_POINT, () => this.#state !== 'armed' || idleMs() > IDLE_MS);
    }
    if (!isEarly) await this.#injection;
  }

  /** The steps of the watched services that were not lost. */
  get #steps(): TimedStep[] {
    const { steps } = this.#parts.traffic;
    return steps.filter(({ isLost, service }) => !isLost && this.#isWatched(service));
  }

  /** When each source first gave a service work after the fault, in order. */
  #firstLaterInputs(): Map<string, number> {
    const firsts = new Map<string, number>();
    for (const step of this.#steps) {
      if (step.atMs < this.#endedMs || !INPUTS.includes(step.kind)) continue;
      getOrInsert(firsts, this.#keyOf(step), () => step.atMs);
    }
    return firsts;
  }

  /** The instances of a service share their work. */
  #keyOf(step: Step): string {
    const { group } = this.#target.services.find(({ name }) => name === step.service)!;
    return `${group} ${sourceOf(step)}`;
  }

  #intercept(step: Step): boolean {
    const { fault, stream, consumer, subject } = this.#point;
    const isCounted =
      isTriggeredBy(triggerOf(this.#point), step) &&
      this.#isWatched(step.service) &&
      (stream === undefined || isStepDown(fault) || stream === step.stream) &&
      (consumer === undefined || consumer === step.consumer) &&
      (subject === undefined || matches(subject, step.subject));
    if (!isCounted || !this.#isDue()) return true;
    this.#step = step;
    this.#injection = this.#inject(step.service);
    this.#isLate = (this.#lag?.lagMs ?? 0) > LATE_MS;
    return FRAME_FAULTS[fault]?.passes ?? true;
  }

  #isDue(): boolean {
    if (this.#state !== 'armed' || this.#parts.signal.aborted) return false;
    return ++this.#count >= (this.#point.nth ?? 1);
  }

  #isWatched(service: string): boolean {
    const wanted = this.#point.service;
    if (wanted === undefined || wanted === service) return true;
    return this.#target.services.some(({ name, group }) => name === service && group === wanted);
  }

  /** A fault on a frame takes effect before the first `await`, so before the frame is forwarded. */
  async #inject(serviceName: string): Promise<void> {
    const point = this.#point;
    const { signal } = this.#parts;
    const service = this.#target.services.find(({ name }) => name === serviceName)!;
    const delayMs = parsePositiveDuration('delay', point.delay ?? '1ms');
    this.#state = 'injecting';
    try {
      if (!(point.fault in FRAME_FAULTS) && !(await passes(delayMs, signal))) return;
      this.#endedMs = await inject(point, this.#options, service, this.#target);
    } catch (error) {
      const { code, message } = toErrorData(error);
      this.#error = new LockstepError(code, `${point.fault}: ${message}`);
    }
    this.#state = 'over';
    const { redelivery } = this.#options;
    if (redelivery === 'ackWait') return;
    const onWait = (reason: string): void => void (this.#remark = reason);
    void redeliverEarly(this.#target, redelivery === 'early' ? null : onWait);
  }
}

function sourceOf({ stream, subscription = '' }: Step): string {
  return stream ?? withoutIds(subscription);
}
