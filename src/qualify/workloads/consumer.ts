/** A durable consumer of a run: its settings, its worker, its probes and its checks. */
import { maxOf } from '../../base/collections.js';
import type { Published } from '../ledger.js';
import type { Obstacle } from '../symptoms.js';
import { ConsumerChecks } from './consumer-checks.js';
import type { Extent } from './consumer-changes.js';
import type { ConsumerPlan } from './consumer-config.js';
import { ConsumerProbes } from './consumer-probes.js';
import { ConsumerSettings } from './consumer-settings.js';
import { FILLED_MAX } from './probes.js';
import { Worker } from './worker.js';
import type { Changeable, Client, Context, Seen } from './workload.js';

export const WAITING_PULL = 'a waiting pull of the consumer ';
export const SINGLE_PUSHES = 'single pushes of the consumer ';
export const OPEN_AT_FAULTS = 'an open message at each fault';
export const SLOW_COMMITS = 'deliveries during slow commits';
export const CONSUMER_KEY = "the consumers' ";

export interface ConsumerResult {
  readonly name: string;
  /** Different messages, and further deliveries of them. */
  readonly delivered: number;
  readonly redelivered: number;
  /** Messages whose acknowledgement the servers confirmed. */
  readonly confirmed: number;
  /** Those of them that came again. In a pass, a fault explains that. */
  readonly repeated: number;
  /** Messages that the worker never acknowledged. In a pass, they were removed or used up. */
  readonly missed: number;
}

export class TestedConsumer implements Client, Changeable {
  readonly name: string;
  readonly settings: ConsumerSettings;
  readonly worker: Worker;
  readonly probes: ConsumerProbes;
  readonly checks: ConsumerChecks;
  readonly #context: Context;

  constructor(plan: ConsumerPlan, context: Context) {
    this.name = plan.name;
    this.settings = new ConsumerSettings(plan, context);
    this.worker = new Worker(this.settings, context);
    this.probes = new ConsumerProbes(this.settings, this.worker, context);
    this.checks = new ConsumerChecks(this.settings, this.worker, context);
    this.#context = context;
  }

  get untested(): string[] {
    const { settings } = this;
    const { covered } = this.probes;
    const { deliveries, longPull, pendingLimit, redeliveryLimits, flowControl } = this.worker;
    const isPendingSet = settings.firstPendingLimit < Infinity;
    const hasWaited = covered !== 'nothing';
    const wasFilled = covered === 'open messages' && maxOf(settings.pendingLimits) <= FILLED_MAX;
    const { disturbances, stream } = this.#context;
    const { isStruck } = disturbances;
    return [
      !disturbances.startsMsOf(stream).every((atMs) => deliveries.hadOpen(atMs)) && OPEN_AT_FAULTS,
      settings.hasFailedUpdate && `other updates of the consumer ${this.name} (one has failed)`,
      (!hasWaited || longPull!.hasSkipped) &&
        `${settings.isPush ? SINGLE_PUSHES : WAITING_PULL}${this.name}`,
      hasWaited &&
        (covered === 'new messages' || !pendingLimit.hasReturned) &&
        `${CONSUMER_KEY}redeliveries to an idle worker`,
      settings.sent['flow_control'] === true &&
        !flowControl.wasTested(isStruck) &&
        `${CONSUMER_KEY}flow_control`,
      this.worker.gapsInCalms({ isSlow: true }).length > 0 && SLOW_COMMITS,
      redeliveryLimits.doubtsNaks && `${CONSUMER_KEY}naks`,
      this.worker.updateCounts.hasDoubt && `${CONSUMER_KEY}counts of deliveries at an update`,
      settings.limitsDeliveries && !redeliveryLimits.isReached && `${CONSUMER_KEY}max_deliver`,
      isPendingSet && !pendingLimit.isReached && `${CONSUMER_KEY}max_ack_pending`,
      hasWaited &&
        pendingLimit.isReached &&
        !wasFilled &&
        `${CONSUMER_KEY}max_ack_pending with an idle worker`,
    ].filter((topic) => topic !== false);
  }

  get confirmed(): number {
    return this.worker.deliveries.confirmed;
  }

  /** An ack wait that its worker has caused is no stall. */
  get progress(): number {
    return this.confirmed + Math.min(Date.now(), this.worker.ignoredUntilMs);
  }

  /** @param published  to its stream, or to the streams that it copies */
  resultOf(published: readonly Published[]): ConsumerResult {
    const { messages: delivered, total, confirmed, repeated, newest } = this.worker.deliveries;
    const { length: missed } = published.filter(
      (message) =>
        (message.seq !== null || message.wasRead === true) &&
        message.sentMs < newest.sentMs &&
        this.worker.isOpen(message) &&
        !this.worker.redeliveryLimits.isGivenUp(message),
    );
    const { name } = this;
    return { name, delivered, redelivered: total - delivered, confirmed, repeated, missed };
  }

  /** Other bugs need a consumer that has finished its work, so the seeds take turns. */
  prepare(seed: number): void {
    this.worker.keepsOneOpen = seed % 2 === 1;
  }

  leaveOneOpen(): Promise<void> {
    return this.probes.leaveOneOpen();
  }

  async change(extent: Extent): Promise<void> {
    await this.settings.change(extent);
    this.worker.noteUpdate();
  }

  audit(seen: Seen): Promise<Obstacle[]> {
    return this.checks.obstacles(seen);
  }
}
