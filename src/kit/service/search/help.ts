/** Decides from when on lockstep shortens the ack wait during and after one fault. */
import { groupBy } from '../../../base/collections.js';
import { attempt } from '../../../base/errors.js';
import { plain } from '../../../base/one-line.js';
import { duration } from '../../../base/text.js';
import { parsePositiveDuration } from '../../../base/units.js';
import { sourceKey } from '../proxy/in-hand.js';
import type { Step, TimedStep } from '../proxy/traffic.js';
import type { Circumstances } from './circumstances.js';
import { redeliverEarly } from './early-redelivery.js';
import type { ArmOptions, FaultPoint, ServiceFault } from './fault-point.js';
import { isOutage } from './faults.js';
import type { Gate } from './gate.js';
import type { FaultTarget } from './injection.js';
import { newInputsIn } from './paths.js';
import type { Recovery } from './recovery.js';

/** For this time after a fault, a service with `AckAll` can take later work first. */
const OVERTAKEN_WITHIN_MS = { outage: 30_000, other: 5_000 };

/** A test that is silent for longer has sent its last message. */
const TEST_PAUSE_MS = 3_000;

/** A service that has started again takes a stored message within this time, also after a warm-up. */
const NEWER_WITHIN_MS = 8_000;

/** These lead a handler to its two ends with an error: a call has failed, or its retry finds the work done. */
const LEAVE_TIMERS: readonly ServiceFault[] = ['dependencyOutage', 'loseDependencyResponse'];

/** @internal */
interface Helped {
  readonly point: FaultPoint;
  readonly options: ArmOptions;
  readonly target: FaultTarget;
  readonly gate: Gate;
  readonly recovery: Recovery;
  readonly circumstances: Circumstances;
  /** The step at which the fault came; null: none. */
  readonly struck: () => Step | null;
  /** Null: not known. */
  readonly slowestHandlerMs: number | null;
}

/** @internal */
export class Help {
  readonly #helped: Helped;
  /** The keys of the consumers that had newer messages when they got help. */
  readonly #backlogged = new Set<string>();
  /** By sequence: the requests for redeliveries that wait for a newer message of the point's consumer. Null: none waits. */
  #deferred: Map<number, () => void> | null;
  #hasBegun = false;
  #isEarly = false;

  constructor(helped: Helped) {
    const { amidNewer, dueAtStart } = helped.point;
    this.#helped = helped;
    this.#deferred = amidNewer !== undefined && dueAtStart !== true ? new Map() : null;
  }

  /** For how long after the fault the service has to do without help: `recoverWithin`, or 0. */
  get limitMs(): number {
    const { recoverWithin } = this.#helped.options;
    return recoverWithin === undefined ? 0 : parsePositiveDuration('recoverWithin', recoverWithin);
  }

  /** Why a recovery beyond that limit says nothing about the service; null: no reason. */
  get excuse(): string | null {
    const { recovery, target } = this.#helped;
    const overMs = this.limitMs === 0 ? 0 : (recovery.recoveryMs ?? 0) - this.limitMs;
    if (overMs <= 0) return null;
    const lateMs = recovery.partIn(target.parts.traffic.failedPublishes);
    if (overMs <= lateMs)
      return `for ${duration(lateMs)} the servers did not take the test's message, so the work came late`;
    const last = this.#withoutNewWork;
    return (
      last &&
      `only a redelivery followed; let the test send one more message on ${plain(last.subject)} before it waits for that`
    );
  }

  /** With `AckAll`, help begins with the fault. The ack of a held message would cover the lost one. */
  get needsRedeliveryFirst(): boolean {
    return (
      needsRedelivery(this.#helped.point) && this.#hasBegun && !this.#isEarly && this.limitMs === 0
    );
  }

  /** Begins to redeliver early, unless it has begun. */
  begin(): void {
    const { point, options, target, recovery, circumstances, slowestHandlerMs } = this.#helped;
    const { redelivery } = options;
    if (redelivery === 'ackWait' || this.#hasBegun) return;
    this.#hasBegun = true;
    void redeliverEarly(target, {
      slowestHandlerMs,
      awaitsReports: redelivery !== 'early' && LEAVE_TIMERS.includes(point.fault),
      letsNewerPass: point.dueAtStart !== true && point.amidNewer === undefined,
      schedule: (message, ask) => this.#schedule(message, ask),
      isFed: (stream) => this.#isFed(stream),
      isAmidFault: () => point.fault === 'rollingRestart' && recovery.endedMs === Infinity,
      isOnItsOwn: (stream, isCumulative) => this.#isOnItsOwn(stream, isCumulative),
      onBacklog: ({ stream, name }) => this.#backlogged.add(sourceKey({ stream, consumer: name })),
      onHastened: (ms) =>
        void (circumstances.shortenedMs = Math.max(circumstances.shortenedMs, ms)),
      onWait: redelivery === 'early' ? null : (reason) => void (circumstances.remark = reason),
    });
  }

  /** Helps before the fault is over, for the messages that it has already left unfinished. */
  beginEarly(): void {
    this.#isEarly = true;
    this.begin();
  }

  /** Call it with each step. */
  add(step: Step): void {
    if (step.kind !== 'delivery' || !this.#deferred?.size || !this.#isOwn(step)) return;
    // After a short ack wait it has come by itself, and a nak would take it from its handler.
    if (this.#deferred.delete(step.seq!)) return;
    const all = [...this.#deferred].sort(([one], [other]) => one - other);
    this.#deferred = null;
    // The point's own message is the newest, and no older one may come before it.
    for (const [, ask] of [...all.slice(-1), ...all.slice(0, -1)]) attempt(ask);
  }

  #schedule(message: Pick<Step, 'stream' | 'consumer' | 'seq'>, ask: () => void): void {
    if (Date.now() > this.#helped.recovery.endedMs + NEWER_WITHIN_MS) this.#deferred = null;
    if (this.#deferred === null || !this.#isOwn(message)) return ask();
    this.#deferred.set(message.seq!, ask);
  }

  /** A point names its consumer only if its own service has several on that stream. */
  #isOwn(message: Pick<Step, 'stream' | 'consumer'>): boolean {
    const struck = this.#helped.struck();
    return struck !== null && sourceKey(struck) === sourceKey(message);
  }

  /** A step of a slow source, if each of those had nothing to deliver but what lockstep asked for. */
  get #withoutNewWork(): Step | null {
    const { recovery, target, circumstances } = this.#helped;
    const helped = groupBy(circumstances.earlyDeliveries, sourceKey);
    // A test may have waited for that redelivery before it sent more.
    const isInTime = (step: TimedStep): boolean =>
      this.#backlogged.has(sourceKey(step)) ||
      step.atMs <= (helped.get(sourceKey(step))?.[0]!.atMs ?? Infinity);
    const later = newInputsIn(target.parts.traffic.steps).filter(
      (step) => step.atMs >= recovery.endedMs && isInTime(step),
    );
    const fed = new Set(later.map(sourceKey));
    const slow = recovery.slowerThan(this.limitMs);
    return slow.map(sourceKey).every((key) => helped.has(key) && !fed.has(key)) ? slow[0]! : null;
  }

  #isFed(stream: string): boolean {
    const { target, gate } = this.#helped;
    const mayPause =
      !target.isSettling() && Date.now() < target.parts.traffic.sentMs + TEST_PAUSE_MS;
    return gate.waiting === 0 && (mayPause || target.stream(stream).isPublishing);
  }

  #isOnItsOwn(stream: string, isCumulative: boolean): boolean {
    const { recovery } = this.#helped;
    const { endedMs } = recovery;
    if (isCumulative && this.#letsLaterWorkPass) return true;
    if (this.limitMs === 0) return endedMs === Infinity && !isCumulative && !this.#isEarly;
    return recovery.awaitsWorkFrom(stream) && Date.now() <= endedMs + this.limitMs;
  }

  /** Without help, the ack of a later message covers those that a fault has left. */
  get #letsLaterWorkPass(): boolean {
    const { point, recovery, slowestHandlerMs } = this.#helped;
    const { fault } = point;
    const withinMs = OVERTAKEN_WITHIN_MS[isOutage(fault) ? 'outage' : 'other'];
    const untilMs = recovery.endedMs + withinMs + (slowestHandlerMs ?? 0);
    return !needsRedelivery(point) && recovery.workedMs === null && Date.now() < untilMs;
  }
}

function needsRedelivery({ fault, dueAtStart }: FaultPoint): boolean {
  return fault === 'killBeforeAck' || (fault !== 'killBeforeReply' && dueAtStart === true);
}
