/** The streams of a scenario with `streams` or of a service test, as faults act on them. */
import type { Json } from '../base/json.js';
import type { Slot } from '../base/member.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import type { FaultPlan } from '../scenario/types.js';
import type { AskAdmin } from './client.js';
import type { FaultedStreams, StepDownContext } from './fault-targets.js';
import type { ClusterMonitor } from './monitor.js';
import type { Group } from './step-down.js';
import type { Testbed } from './testbed.js';

/** Many groups share these looks. One alone is looked at most often. */
const LOOK_EVERY_MS = { least: 10, most: 250 };

export interface StreamFaultsOptions {
  readonly bed: Testbed;
  readonly monitor: ClusterMonitor;
  readonly ask: AskAdmin;
  /** How long a step-down may take. */
  readonly withinMs: number;
  readonly namesOf: FaultedStreams['namesOf'];
  readonly isReplicated: (stream: string) => boolean | Promise<boolean>;
  /** The consumers of a stream that have several replicas. */
  readonly consumersOf: (stream: string) => readonly string[] | Promise<readonly string[]>;
  readonly update: (fault: FaultPlan, changes: Json) => Promise<boolean>;
  /** Called after each request for a step-down that can have acted. One fault may need many. */
  readonly onAsked?: (stream: string, atMs: number) => void;
}

export class StreamFaults implements FaultedStreams {
  readonly account: string | null;
  readonly namesOf: FaultedStreams['namesOf'];
  readonly update: StreamFaultsOptions['update'];
  readonly #options: StreamFaultsOptions;

  constructor(options: StreamFaultsOptions) {
    this.#options = options;
    this.account = options.monitor.account;
    this.namesOf = options.namesOf;
    this.update = options.update;
  }

  leader(fault: FaultPlan): Slot | null {
    const { bed, monitor } = this.#options;
    const server = monitor.leaderOf(this.namesOf(fault)[0] ?? '');
    return server === null ? null : bed.slotOf(server);
  }

  lastOf(fault: FaultPlan, slot: Slot): number | null {
    const { bed, monitor } = this.#options;
    return monitor.copiesOf(this.namesOf(fault)[0] ?? '').get(bed.serverOf(slot))?.last ?? null;
  }

  gone(slot: Slot): void {
    const { bed, monitor } = this.#options;
    monitor.gone(bed.serverOf(slot));
  }

  async stepDown(context: StepDownContext, preferred: string | null): Promise<boolean> {
    const { ask, isReplicated, onAsked } = this.#options;
    const groups: Group[] = [];
    for (const name of this.namesOf(context.fault)) {
      if (!(await isReplicated(name))) continue;
      groups.push({
        name,
        leader: async () => this.#leaderIn(await ask((admin) => admin.streamInfo(name)), name),
        askToStepDown: () => ask((admin) => admin.stepDown(name, preferred)),
        onAsked: (atMs) => onAsked?.(name, atMs),
      });
    }
    return await this.#moveLeaders(groups, context);
  }

  async stepDownConsumers(context: StepDownContext, consumer: string | null): Promise<boolean> {
    const { ask, consumersOf, onAsked } = this.#options;
    const groups: Group[] = [];
    for (const stream of this.namesOf(context.fault)) {
      for (const name of await consumersOf(stream)) {
        if (consumer !== null && name !== consumer) continue;
        const info = (): Promise<Json> => ask((admin) => admin.consumerInfo(stream, name));
        groups.push({
          name: `consumer ${name} of ${stream}`,
          leader: async () => this.#leaderIn(await info(), stream),
          askToStepDown: () => ask((admin) => admin.stepDownConsumer(stream, name)),
          onAsked: (atMs) => onAsked?.(stream, atMs),
        });
      }
    }
    return await this.#moveLeaders(groups, context);
  }

  /** An update may scale a stream down while its leader is asked. */
  async #leaderIn(info: Json, stream: string): Promise<string | null | false> {
    const { leader, followers } = placementOf(info);
    return followers.length > 0 || (await this.#options.isReplicated(stream)) ? leader : false;
  }

  async #moveLeaders(groups: readonly Group[], context: StepDownContext): Promise<boolean> {
    const { bed, withinMs } = this.#options;
    const everyMs = Math.min(LOOK_EVERY_MS.most, LOOK_EVERY_MS.least * groups.length);
    return await bed.moveLeaders(groups, context, { withinMs, everyMs });
  }
}
