/** The messages that a fault can have harmed, and lockstep's own part in what followed. */
import type { Step, TimedStep } from '../proxy/traffic.js';
import type { Service } from '../service.js';

const ACKS_MAX = 100;

/** @internal */
export class Circumstances {
  /** The deliveries that lockstep asked for before the end of their ack wait. */
  readonly earlyDeliveries: TimedStep[] = [];
  /** The last acks that the instance had sent when the fault began. */
  acknowledged: Step[] = [];
  /** The last reply of any service before the fault; null: none. */
  lastReply: Step | null = null;
  /** The messages that it had not finished. */
  inHand: readonly Step[] = [];
  /** Why lockstep kept an ack wait; null: it did not. */
  remark: string | null = null;
  #hasBegun = false;

  add(step: TimedStep): void {
    if (step.isLost) return;
    if (step.isEarly === true) this.earlyDeliveries.push(step);
    if (step.kind === 'reply' && !this.#hasBegun) this.lastReply = step;
    if (step.kind !== 'ack' || this.#hasBegun) return;
    if (this.acknowledged.push(step) > ACKS_MAX) this.acknowledged.shift();
  }

  /** @param passing  the frame that is about to pass; null: none */
  begin({ name, proxies }: Service, passing: Step | null): void {
    const finished = passing?.handling === undefined ? null : passing;
    const own = this.acknowledged.filter(({ service }) => service === name);
    this.#hasBegun = true;
    this.acknowledged = finished?.kind === 'ack' ? [...own, finished] : own;
    this.inHand = proxies.observer.process.inHand.steps.filter(
      ({ label }) => label !== finished?.label,
    );
  }
}
