/**
 * Servers that lockstep starts: one for each replica of the mirror, and one more for the origin, in
 * one cluster. The origin has its own server so that a fault on a replica never affects what the
 * mirror copies, as with every other driver. Tags keep the streams apart.
 */
import type { Slot } from '../../base/member.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { SINCE } from '../../nats/assumptions.js';
import { budgetText } from '../../nats/budgets.js';
import type { Settings } from '../../nats/connect/settings.js';
import type { NatsCluster } from '../../nats/servers/cluster.js';
import { groupOn, streamOn } from '../../nats/servers/monitor.js';
import type { NatsServer } from '../../nats/servers/server.js';
import { isAtLeast } from '../../nats/version.js';
import type { StreamNames } from '../../run/driver.js';
import type { StepDownContext } from '../../testbed/fault-targets.js';
import { ACCOUNT, Testbed, type TestbedOptions } from '../../testbed/testbed.js';
import type { Deployment } from './deployment.js';
import type { ReplicaObservation } from './observer.js';
import type { RunNames } from './origin.js';
import { observationOf } from './replica-state.js';

export interface ManagedClusterOptions extends Omit<
  TestbedOptions,
  'count' | 'tagOf' | 'accounts'
> {
  /** Number of the mirror's replicas. */
  readonly replicas: number;
  readonly streams?: StreamNames | undefined;
}

/** Unlike any tag of a user's file. */
const ORIGIN_TAG = 'lockstep-origin';
const MIRROR_TAG = 'lockstep-mirror';

export class ManagedCluster implements Deployment {
  readonly names: RunNames;
  readonly bed: Testbed;
  readonly servers: NatsCluster;
  readonly originServer: string;
  readonly settings: Settings;
  readonly upgradeTo: string | undefined;
  readonly placing: Deployment['placing'];
  readonly reportsConsumers: boolean;
  readonly remarks: readonly string[];
  readonly #reportsGroups: boolean;
  /** By server with a copy of the mirror: the leader that it reported last. */
  readonly #named = new Map<string, string | null>();

  private constructor(bed: Testbed, { replicas, streams }: ManagedClusterOptions) {
    this.bed = bed;
    this.servers = bed.servers;
    this.settings = bed.settings;
    this.upgradeTo = bed.upgradeTo;
    const { origin = 'ORIGIN', mirror = 'MIRROR' } = streams ?? {};
    this.names = { origin, mirror, prefix: '' };
    this.originServer = `n${replicas + 1}`;
    const { version } = bed.servers;
    this.reportsConsumers = isAtLeast(version, SINCE.mirrorConsumers);
    this.#reportsGroups = isAtLeast(version, SINCE.groups);
    for (let at = 1; at <= replicas; at++) this.#named.set(`n${at}`, null);
    this.remarks = [
      `nats-server ${version}: ${budgetText(version)}`,
      ...(this.reportsConsumers
        ? []
        : [`nats-server ${version} does not report mirror consumers, so none is counted`]),
    ];
    this.placing = {
      origin: { num_replicas: 1, placement: { tags: [ORIGIN_TAG] } },
      mirror: { num_replicas: replicas, placement: { tags: [MIRROR_TAG] } },
    };
  }

  /** Errors: those of Testbed.start. */
  static async start(options: ManagedClusterOptions): Promise<ManagedCluster> {
    const count = options.replicas + 1;
    const tagOf = (name: string): string => (name === `n${count}` ? ORIGIN_TAG : MIRROR_TAG);
    return new ManagedCluster(await Testbed.start({ ...options, count, tagOf }), options);
  }

  get summary(): ServerSummary {
    return this.bed.summary;
  }

  stepDownMeta(context: StepDownContext): Promise<boolean> {
    return this.bed.stepDownMeta(context);
  }

  checkRestart(server: NatsServer): Promise<void> {
    return this.bed.checkRestart(server);
  }

  serverOf(slot: Slot): string {
    return this.bed.serverOf(slot);
  }

  async look(slot: Slot): Promise<ReplicaObservation | 'missing' | null> {
    const name = this.serverOf(slot);
    const own = this.servers.server(name);
    const stream = await streamOn(own, ACCOUNT, this.names.mirror);
    const isSeen = stream !== null && stream !== 'missing';
    this.#named.set(name, isSeen ? stream.leader : null);
    if (!isSeen) return stream;
    const group = stream.group === null ? null : await groupOn(own, ACCOUNT, stream.group);
    const others = [...this.#named].filter(([server]) => server !== name);
    return observationOf(
      { server: name, stream, group },
      { reportsGroups: this.#reportsGroups, namedByOthers: others.map(([, leader]) => leader) },
    );
  }

  async openings(): Promise<readonly string[] | null> {
    const server = this.servers.server(this.originServer);
    const stream = await streamOn(server, ACCOUNT, this.names.origin);
    return stream === 'missing' ? null : (stream?.hiddenConsumers ?? null);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.bed[Symbol.asyncDispose]();
  }
}
