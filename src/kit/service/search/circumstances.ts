/** The messages that a fault can have harmed, and lockstep's own part in what followed. */
import { timestamp } from '../clock.js';
import { messageKey } from '../proxy/in-hand.js';
import { INPUTS, type Step, type TimedStep } from '../proxy/traffic.js';
import type { Service } from '../service.js';

const ACKS_MAX = 100;

/** @internal */
export class Circumstances {
  /** The deliveries that lockstep asked for before the end of their ack wait. */
  readonly earlyDeliveries: TimedStep[] = [];
  /** The longest of those waits. */
  shortenedMs = 0;
  /** The last acks that the instance had sent when the fault began. */
  acknowledged: Step[] = [];
  /** The last reply of any service before the fault; null: none. */
  lastReply: Step | null = null;
  /** The messages that it had not finished. */
  inHand: readonly Step[] = [];
  /** Those of them that it went on to acknowledge, without another delivery. */
  readonly acknowledgedLater: Step[] = [];
  /** Why lockstep kept an ack wait; null: it did not. */
  remark: string | null = null;
  /** The messages that it received between SIGTERM and its end. */
  readonly inShutdown: Step[] = [];
  /** The messages that services received between a lame-duck notice and the stop of that server. */
  afterNotice: readonly Step[] = [];
  /** How many connections to NATS the instance had when the fault began. */
  connections = 0;
  /** When the fault began; Infinity: it has not. */
  beganMs = Infinity;
  /** The messages in hand that have had no step since. */
  #open = new Set<string>();
  #isInShutdown: (step: Step) => boolean = () => false;

  get #hasBegun(): boolean {
    return this.beganMs < Infinity;
  }

  add(step: TimedStep): void {
    if (step.isLost) return;
    if (step.isEarly === true) this.earlyDeliveries.push(step);
    if (this.#isInShutdown(step)) this.inShutdown.push(step);
    if (this.#open.delete(messageKey(step)) && step.kind === 'ack')
      this.acknowledgedLater.push(step);
    if (step.kind === 'reply' && !this.#hasBegun) this.lastReply = step;
    if (step.kind !== 'ack' || this.#hasBegun) return;
    if (this.acknowledged.push(step) > ACKS_MAX) this.acknowledged.shift();
  }

  /** @param passing  the frame that is about to pass; null: none */
  begin({ name, proxies }: Service, passing: Step | null, isShutdown: boolean): void {
    const { process, connections } = proxies.observer;
    this.connections = connections.length;
    if (isShutdown)
      this.#isInShutdown = ({ service, kind }) =>
        service === name && INPUTS.includes(kind) && !process.isEnded;
    const finished = passing?.handling === undefined ? null : passing;
    const own = this.acknowledged.filter(({ service }) => service === name);
    this.beganMs = timestamp();
    this.acknowledged = finished?.kind === 'ack' ? [...own, finished] : own;
    this.inHand = process.inHand.steps.filter(({ label }) => label !== finished?.label);
    this.#open = new Set(this.inHand.map(messageKey));
  }
}
