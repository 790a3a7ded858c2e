/** The configuration of a tested consumer: as it was sent and confirmed, and as updates may have changed it. */
import { randomUUID } from 'node:crypto';
import { minOf } from '../../base/collections.js';
import { listOf, numberOf, objectOf, type Json } from '../../base/json.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { limitOf } from '../config.js';
import type { Published } from '../ledger.js';
import { CLOCK_SLACK_MS, configsIn } from '../limits.js';
import { drawConsumerChanges, type Extent } from './consumer-changes.js';
import {
  DELIVERIES_UNREACHED,
  selects,
  STEADY_WAIT_NS,
  type ConsumerPlan,
} from './consumer-config.js';
import type { Context } from './workload.js';

const DEFAULT_PENDING_LIMIT = 1_000;

export class ConsumerSettings {
  readonly plan: ConsumerPlan;
  /** Its name in the findings of its stream. */
  readonly title: string;
  readonly sent: Json & { readonly durable_name: string };
  /** The same as the servers confirmed it. */
  answer: Json = {};
  /** The changes that its replicas may have, the confirmed ones first. */
  changes: readonly Json[] = [{}];
  /** When the latest update was confirmed. */
  changedMs = 0;
  /** The raft groups that the servers have named for it. A single replica has none, and a scaling can make a new one. */
  readonly groups = new Set<string>();
  /** An update without an answer may still happen, so only the same one follows it. */
  #repeated: Json | null = null;
  readonly #context: Context;

  constructor(plan: ConsumerPlan, context: Context) {
    const { name, config } = plan;
    const push = Boolean(config['deliver_subject']) && {
      deliver_subject: `_INBOX.${randomUUID()}`,
    };
    this.sent = { ...config, ...push, durable_name: name };
    this.plan = plan;
    this.title = `its consumer ${name}`;
    this.#context = context;
  }

  /** Errors: timeout, originRefused. */
  async create(): Promise<void> {
    const { admin, stream } = this.#context;
    const created = await withRetries(() => admin.createDurable(stream, this.sent));
    this.answer = objectOf(created['config']);
    this.#noteGroup(created);
  }

  /** Errors: timeout, originRefused. */
  async info(): Promise<Json> {
    const info = await this.#context.admin.consumerInfo(this.#context.stream, this.plan.name);
    this.#noteGroup(info);
    return info;
  }

  #noteGroup({ cluster }: Json): void {
    const { raft_group: group, replicas } = objectOf(cluster);
    if (typeof group === 'string' && listOf(replicas).length > 0) this.groups.add(group);
  }

  /** Updates drawn settings. Errors: timeout, originRefused. */
  async change(extent: Extent): Promise<void> {
    const { admin, stream, prng } = this.#context;
    const [confirmed = {}] = this.changes;
    const repeated = this.#repeated;
    const changes = repeated ?? {
      ...confirmed,
      ...drawConsumerChanges(prng, { sent: this.sent, answer: this.answer, confirmed }, extent),
    };
    [this.changes, this.#repeated] = [[confirmed, changes], changes];
    await admin.createDurable(stream, { ...this.sent, ...changes }, true);
    [this.changes, this.#repeated] = [[changes], repeated];
    this.changedMs = Date.now();
  }

  get hasFailedUpdate(): boolean {
    return this.#repeated !== null;
  }

  readonly selects = (message: Published): boolean => {
    const subject = this.#context.subjectOf(message);
    return subject !== null && selects(this.plan, subject);
  };

  get isPush(): boolean {
    return Boolean(this.sent['deliver_subject']);
  }

  get maxDeliver(): number {
    return limitOf(this.sent, 'max_deliver');
  }

  get limitsDeliveries(): boolean {
    return this.maxDeliver < DELIVERIES_UNREACHED;
  }

  /** Whether `max_deliver` is sure to leave a redelivery to a message that its worker has got once. */
  get hasSpareDelivery(): boolean {
    return !this.limitsDeliveries || (this.isSteady && this.maxDeliver > 1);
  }

  /** Before a redelivery, under the settings that it may have. */
  get shortestWaitMs(): number {
    const configs = [this.answer, ...this.changes];
    const waits = configs.flatMap((each) => [each['ack_wait'] ?? [], each['backoff'] ?? []].flat());
    return minOf(waits.map((ns) => numberOf(ns))) / 1e6;
  }

  /** False: a redelivery can replace a delivery that a busy group has yet to commit. */
  get isSteady(): boolean {
    return this.shortestWaitMs >= STEADY_WAIT_NS / 1e6;
  }

  /** No update raises it. */
  get firstPendingLimit(): number {
    return this.#pendingLimitAfter({});
  }

  /** Those that it may have now. The servers' own limits can lower the default. */
  get pendingLimits(): number[] {
    const confirmed = limitOf(this.answer, 'max_ack_pending');
    const lowered = confirmed < DEFAULT_PENDING_LIMIT ? confirmed : Infinity;
    return this.changes.map((each) => Math.min(lowered, this.#pendingLimitAfter(each)));
  }

  /** Its own `max_ack_pending` with these changes, or else that of its stream's `consumer_limits`. */
  #pendingLimitAfter(changes: Json): number {
    const own = { ...this.sent, ...changes };
    const inherited = objectOf(this.#context.configs()[0]!['consumer_limits']);
    return limitOf(numberOf(own['max_ack_pending']) === 0 ? inherited : own, 'max_ack_pending');
  }

  /** How long after its publish a message cannot have expired, by the limits between these times. */
  lifeMs(fromMs: number, untilMs: number): number {
    const livesIn = (configs: readonly Json[]): number[] =>
      configs.map((each) => limitOf(each, 'max_age') / 1e6 - CLOCK_SLACK_MS);
    const all = livesIn(this.#context.configs());
    // A worker asks for each open message, and most streams keep their age.
    if (new Set(all).size === 1) return all[0]!;
    return minOf(livesIn(configsIn(this.#context.periods(), fromMs - CLOCK_SLACK_MS, untilMs)));
  }
}
