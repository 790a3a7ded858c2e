/** Counts what the services do, until they reach the point of a fault. */
import { poll } from '../../../io/waits.js';
import type { Exchange, ExchangePart } from '../outside/exchanges.js';
import type { Step } from '../proxy/traffic.js';
import type { Service } from '../service.js';
import { AimedFrame, type Aim } from './aimed-frame.js';
import type { Baseline } from './baseline.js';
import { actsAsDurable } from './consumers.js';
import { fits, type Shape } from './exchange-shapes.js';
import { isAtRest, type FaultPoint, type FaultTrigger } from './fault-point.js';
import { FAULTS, triggerOf } from './faults.js';
import { isTriggeredBy } from './frame-points.js';
import { countedSource, sentBeforeIdle, waitsForReady } from './holds.js';
import { siblingsOf, type FaultTarget, type Hit } from './injection.js';
import { detourRule } from './paths.js';
import { isAt, strayRule, type Source } from './sites.js';

/** After this time the server knows of the last ack. */
const RESTING_MS = 100;
const FOR_THE_POINT_MS = 10_000;
const LOOK_EVERY_MS = 10;

interface Setting {
  readonly target: FaultTarget;
  readonly slowestHandlerMs: number;
  /** Of the point's exchange; null: its place alone finds it. */
  readonly shape: Shape | null;
  /** The trial without a fault; null: the count alone finds the point. */
  readonly baseline: Pick<Baseline, 'services' | 'streams' | 'sends'> | null;
  readonly aim: Aim;
  /** Called once. At a frame or an exchange, that has not passed yet. */
  readonly onHit: (hit: Hit) => void;
}

/** After the trigger: the exchanges of that instance so far, and those that had the shape. */
interface Watch extends Omit<Hit, 'exchange'> {
  /** The count of the trigger. */
  readonly nth: number;
  readonly seen: Set<Exchange>;
  readonly fitting: Set<Exchange>;
}

/** @internal */
export class Trigger {
  readonly kind: FaultTrigger;
  readonly #point: FaultPoint;
  readonly #setting: Setting;
  /** The part of an exchange at which the fault comes; null: it needs no exchange. */
  readonly #part: ExchangePart | null;
  readonly #where: Source;
  readonly #isStray: (step: Step) => boolean;
  readonly #frame: AimedFrame;
  /** The point waits until the test has sent its message of this number. With 0 it does not wait. */
  #awaited: number;
  #count = 0;
  /** The count at which the trigger came; null: it has not. */
  #dueAt: number | null = null;
  /** By instance. */
  readonly #watches = new Map<string, Watch>();
  /** The place of the exchange, if another instance has reached it than the one of the point. */
  #elsewhere: Pick<FaultPoint, 'nth' | 'exchange'> | null = null;
  #isHit = false;
  /** When the services last came closer to the point. */
  #movedMs = 0;

  constructor(point: FaultPoint, setting: Setting) {
    const { traffic } = setting.target.parts;
    const { withholds = null, hits, frame } = FAULTS[point.fault];
    this.kind = triggerOf(point);
    this.#point = point;
    this.#setting = setting;
    const part = point.begins === undefined ? withholds : 'response';
    this.#part =
      hits === 'dependency' && this.#isResting && point.exchange === undefined ? null : part;
    this.#where = countedSource(point);
    const isElsewhere = strayRule(this.#where, this.#knownSteps, setting.baseline?.streams ?? []);
    const counted = this.#knownSteps.filter((step) => isAt(this.#where, step, false));
    const isAtEnd = frame !== null && ['ack', 'reply'].includes(frame.at);
    const isDetour = detourRule(isAtEnd ? counted : [], point.nth ?? 1);
    const needsReady = setting.baseline !== null && waitsForReady(point, setting.baseline);
    const isEarly = ({ service }: Step): boolean => needsReady && !traffic.readyMs.has(service);
    this.#isStray = (step) => isElsewhere(step) || isDetour(step) || isEarly(step);
    this.#frame = new AimedFrame(counted, point.nth ?? 1, setting.aim);
    this.#awaited = setting.baseline === null ? 0 : sentBeforeIdle(point, setting.baseline);
    traffic.intercept = (step) => !isTriggeredBy(this.kind, step) || this.#onStep(step);
    traffic.onWork = (step) => {
      if (this.kind === 'work') this.#onStep(step);
    };
    traffic.exchanges.intercept = (exchange, part) => this.#onExchange(exchange, part);
  }

  /** The point as it was reached, which has another count than planned if the frames came in another order. */
  get point(): FaultPoint {
    const nth = this.#dueAt;
    if (this.#elsewhere !== null) return { ...this.#point, ...this.#elsewhere };
    return nth === null || nth === (this.#point.nth ?? 1) ? this.#point : { ...this.#point, nth };
  }

  get hasMissedItsFrame(): boolean {
    return this.#frame.wasMissed;
  }

  get needsExchange(): boolean {
    return this.#part !== null;
  }

  /** How far the services have come. */
  get progress(): { readonly triggers: number; readonly exchanges: number | null } {
    const [first] = this.#watches.values();
    return { triggers: this.#count, exchanges: first?.seen.size ?? null };
  }

  isWatched({ name, group }: Service): boolean {
    return [undefined, name, group].includes(this.#point.service);
  }

  /** Whether the step has the point's stream, consumer and subject. */
  isAtSource(step: Step): boolean {
    return isAt(this.#where, step, this.#isDurable(step));
  }

  noteWork(): void {
    this.#movedMs = Date.now();
  }

  noteSent(number: number): void {
    if (number >= this.#awaited) this.#awaited = 0;
  }

  /** The test is about to send a message, or a service has become ready. */
  async onMoment(kind: 'test' | 'ready', service: Service): Promise<void> {
    if (kind !== this.kind || !this.isWatched(service)) return;
    // Any instance may have the exchange of that shape.
    const isForAll = kind === 'ready' && this.#setting.shape !== null && this.#watches.size > 0;
    if (this.#isDue(null) || isForAll) await this.#reach(service, null);
  }

  /** It also ends when the point is reached. */
  async untilIdle(services: readonly Service[], forMs: number): Promise<void> {
    const fromMs = Date.now();
    const handlerMs = 2 * this.#setting.slowestHandlerMs;
    const isIdle = (): boolean => {
      const quietMs = Date.now() - Math.max(fromMs, this.#movedMs);
      const hands = services.map(({ proxies }) => proxies.observer.process.inHand);
      // Until its first reply, a responder looks like a subscriber that never replies.
      return (
        quietMs > forMs &&
        hands.every(({ isBusy, isEmpty }) => isEmpty || (!isBusy && quietMs > handlerMs))
      );
    };
    const pace = { withinMs: FOR_THE_POINT_MS + handlerMs, everyMs: LOOK_EVERY_MS };
    await poll(pace, () => this.#isOver || isIdle());
  }

  get #isOver(): boolean {
    return this.#isHit || this.#setting.target.parts.signal.aborted;
  }

  get #isResting(): boolean {
    return isAtRest(this.#point);
  }

  /** Those from which the point was chosen. */
  get #knownSteps(): Step[] {
    const { baseline } = this.#setting;
    const own = baseline?.services.find(({ name }) => name === this.#point.service);
    const kind = this.kind === 'work' ? 'receive' : this.kind;
    return own?.steps.filter((step) => isTriggeredBy(kind, step)) ?? [];
  }

  /** Returns whether the frame passes. */
  #onStep(step: Step): boolean {
    const { frame } = FAULTS[this.#point.fault];
    const service = this.#setting.target.services.find(({ name }) => name === step.service)!;
    if (!this.isWatched(service) || !this.isAtSource(step)) return true;
    this.noteWork();
    if (!this.#isDue(step)) return true;
    void this.#reach(service, this.#isResting ? null : step);
    return frame?.passes ?? true;
  }

  #isDurable({ stream, consumer }: Step): boolean {
    if (stream === undefined || consumer === undefined) return false;
    const { traffic } = this.#setting.target.parts;
    const { config } = traffic.stream(stream).consumer(consumer);
    return actsAsDurable({ stream, name: consumer, info: { config } }, traffic.earlierConsumers);
  }

  /** Counts the trigger. */
  #isDue(step: Step | null): boolean {
    const isAimed = step && this.#frame.is(step);
    if (this.#isOver) return false;
    const isCounted = ++this.#count >= (this.#point.nth ?? 1);
    if (this.#dueAt !== null || !(isAimed ?? isCounted)) return false;
    if (this.#awaited > 0 || (step !== null && this.#isStray(step))) return false;
    this.#dueAt = this.#count;
    return true;
  }

  /** At a frame it acts before its first `await`. */
  async #reach(service: Service, step: Step | null): Promise<void> {
    if (this.#part !== null) {
      const watch = { service, step, nth: this.#count };
      this.#watches.set(service.name, { ...watch, seen: new Set(), fitting: new Set() });
      return;
    }
    if (this.#isResting)
      await this.untilIdle(
        [service, ...siblingsOf(service, this.#setting.target.services)],
        RESTING_MS,
      );
    this.#hit({ service, step, exchange: null });
  }

  /** Returns whether the part passes. */
  #onExchange(exchange: Exchange, part: ExchangePart): boolean {
    const watch = this.#watches.get(exchange.service);
    const { dependency = exchange.dependency, exchange: place = 1 } = this.#point;
    if (watch === undefined || dependency !== exchange.dependency || this.#isOver) return true;
    const { service, step, seen, fitting } = watch;
    const { shape } = this.#setting;
    if (part === 'request') seen.add(exchange);
    if (part !== this.#part || !seen.has(exchange)) return true;
    const nth = [...seen].lastIndexOf(exchange) + 1;
    if (shape !== null && fits(exchange, shape)) fitting.add(exchange);
    if (shape === null ? nth !== place : fitting.size !== shape.nth) return true;
    if (step !== null) Object.assign(exchange, { label: step.label, nth });
    if (watch.nth !== this.#dueAt) this.#elsewhere = { nth: watch.nth, exchange: nth };
    this.#hit({ service, step, exchange });
    return this.#point.begins === 'afterResponse';
  }

  #hit(hit: Hit): void {
    if (this.#isOver) return;
    this.#isHit = true;
    this.#setting.onHit(hit);
  }
}
