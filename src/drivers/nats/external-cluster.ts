/**
 * A user's cluster that already exists. A run creates two streams with unique names, uses only the
 * API of their leaders, and deletes them at the end. Faults need the user's permission and the
 * cluster's name, and wait until every replica is current. During the run, only the leader reports
 * what each replica holds.
 */
import { randomUUID } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { LockstepError, toErrorData, usageError } from '../../base/errors.js';
import { slotsOf, type Slot } from '../../base/member.js';
import { plain } from '../../base/one-line.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { counted, listed } from '../../base/text.js';
import type { ConnectionGiven } from '../../nats/connect/options.js';
import type { Plan } from '../../scenario/types.js';
import { closingOnError } from '../../io/closing.js';
import { resolveSettings, type Settings } from '../../nats/connect/settings.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { placementOf, type Placement } from '../../nats/jetstream/descriptions.js';
import { API_ERROR } from '../../nats/assumptions.js';
import { apiErrorOf } from '../../nats/jetstream/requests.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { seenOf } from '../../nats/servers/monitor.js';
import { poll } from '../../io/waits.js';
import type { RunNames } from './origin.js';
import type { ReplicaObservation } from './observer.js';
import type { Deployment } from './deployment.js';

/** The user's settings for the cluster. */
export interface ExternalClusterOptions {
  readonly connection: ConnectionGiven;
  readonly allowFaults: boolean;
  /** The cluster's name, as the user typed it. */
  readonly name: string | null;
  /** Size limit of each stream that is created there; omitted: none. */
  readonly bytesMost?: number;
  /** The age at which messages of these streams expire; omitted: never. */
  readonly maxAgeMs?: number;
  /** Gets a line before the streams are made, and one when they are deleted. */
  readonly onStreams?: ((text: string) => void) | undefined;
}

/** One answer of the mirror's leader serves for looks at all members. */
const LOOK_MAX_AGE_MS = 20;
/** Time for every replica of a new stream to become current. */
const WHOLE = { withinMs: 10_000, everyMs: 100 };

interface Look {
  readonly atMs: number;
  readonly info: Promise<Readonly<Record<string, unknown>> | 'missing' | null>;
}

export class ExternalCluster implements Deployment {
  readonly bed = null;
  readonly summary: ServerSummary;
  readonly names: RunNames;
  readonly settings: Settings;
  readonly servers = null;
  readonly originServer = null;
  readonly placing: Deployment['placing'];
  readonly reportsConsumers = false;
  readonly remarks: readonly string[];
  readonly #admin: JetStreamAdmin;
  readonly #slots: readonly Slot[];
  readonly #onStreams: ExternalClusterOptions['onStreams'];
  readonly #made: string[] = [];
  #servers: readonly string[] = [];
  #look: Look | null = null;

  private constructor(
    admin: JetStreamAdmin,
    settings: Settings,
    plan: Plan,
    options: ExternalClusterOptions,
  ) {
    const { bytesMost, maxAgeMs, onStreams } = options;
    const id = randomUUID().slice(0, 8);
    const { connection } = admin;
    this.settings = settings;
    this.summary = { version: connection.info?.version ?? '', upgradeTo: null, config: null };
    this.names = {
      origin: `LOCKSTEP_ORIGIN_${id}`,
      mirror: `LOCKSTEP_MIRROR_${id}`,
      prefix: `lockstep-${id}.`,
    };
    const limit = bytesMost === undefined ? {} : { max_bytes: bytesMost };
    const age = maxAgeMs === undefined ? {} : { max_age: maxAgeMs * 1e6 };
    const placing = { num_replicas: plan.replicas, ...limit, ...age };
    this.placing = { origin: placing, mirror: placing };
    this.#admin = admin;
    this.#slots = slotsOf(plan.replicas);
    const { origin, mirror } = this.names;
    const replicas = counted(plan.replicas, 'replica');
    const makes = `makes streams ${origin} and ${mirror}, ${replicas} each, and deletes them`;
    this.#onStreams = onStreams;
    onStreams?.(makes);
    this.remarks = [
      `cluster ${clusterOf(connection)}, nats-server ${this.summary.version}`,
      makes,
      ...plan.faults.map(({ id: fault, action }) => `fault ${fault}: ${action.kind}`),
    ];
  }

  /** Errors: usage, if the cluster cannot be reached, or faults are not allowed on it. */
  static async open(options: ExternalClusterOptions, plan: Plan): Promise<ExternalCluster> {
    checkAllowed(options, plan);
    const settings = resolveSettings(options.connection, process.env);
    const admin = await JetStreamAdmin.open(settings);
    return await closingOnError(admin, () => {
      const name = clusterOf(admin.connection);
      if (plan.faults.length > 0 && options.name !== name) {
        throw usageError(
          '--cluster-name',
          options.name,
          `${plain(name)}, the name of this cluster`,
        );
      }
      return new ExternalCluster(admin, settings, plan, options);
    });
  }

  made(stream: string): void {
    this.#made.push(stream);
  }

  /** Errors: usage, if a server that should hold a replica is missing. */
  async placed(): Promise<void> {
    let placement: Placement;
    do {
      await this.#whole();
      placement = await this.#admin.placement(this.names.mirror);
      // Without a leader, one name would be missing for the whole run.
    } while (behindIn(placement).length > 0);
    const { leader, followers } = placement;
    // Outside a cluster, the only server has no name.
    const names = [leader ?? '', ...followers.map(({ server }) => server)];
    this.#servers = names.sort();
  }

  /**
   * Waits until every replica is current. A run that begins without one could not judge it at the
   * end.
   */
  async #whole(): Promise<void> {
    const look = (): Promise<string | null> => this.refuses();
    const why = await poll(WHOLE, look, (reason) => reason === null);
    if (why === null) return;
    const text = `cluster ${plain(clusterOf(this.#admin.connection))}: ${why}`;
    throw new LockstepError('usage', `${text}; a run needs all its replicas at its start`);
  }

  serverOf(slot: Slot): string {
    return this.#servers[this.#slots.indexOf(slot)] ?? '';
  }

  async look(slot: Slot): Promise<ReplicaObservation | 'missing' | null> {
    const info = await this.#freshLook();
    if (info === null || info === 'missing') return info;
    const { leader, followers } = placementOf(info);
    const { state } = seenOf(info);
    const name = this.serverOf(slot);
    if (name === (leader ?? '')) return { role: 'leader', term: null, state };
    const follower = followers.find((each) => each.server === name);
    const isEven = follower?.isCurrent === true && follower.lag === 0;
    return isEven ? { role: 'follower', term: null, state } : null;
  }

  /** Returns why no fault may strike now; null: one may. */
  async refuses(): Promise<string | null> {
    try {
      const placements = await Promise.all(this.#made.map((name) => this.#admin.placement(name)));
      const behind = placements.flatMap(behindIn);
      return behind.length === 0 ? null : `not current: ${[...new Set(behind)].join(', ')}`;
    } catch (error) {
      return toErrorData(error).message;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const failures: unknown[] = [];
    // The mirror first, or it would look for its origin. If one deletion fails, still try the
    // other.
    for (const name of [...this.#made].reverse()) {
      await withRetries(() => this.#admin.deleteStream(name)).catch((error: unknown) => {
        failures.push(error);
      });
    }
    await this.#admin[Symbol.asyncDispose]();
    if (failures.length > 0) throw failures[0];
    if (this.#made.length > 0) this.#onStreams?.(`deleted ${listed(this.#made)}`);
  }

  #freshLook(): Look['info'] {
    const nowMs = performance.now();
    if (this.#look === null || nowMs - this.#look.atMs > LOOK_MAX_AGE_MS) {
      const info = this.#admin
        .streamInfo(this.names.mirror)
        .catch((error: unknown) =>
          apiErrorOf(error) === API_ERROR.streamNotFound ? ('missing' as const) : null,
        );
      this.#look = { atMs: nowMs, info };
    }
    return this.#look.info;
  }
}

function behindIn({ leader, followers }: Placement): string[] {
  const behind = followers.filter(({ isCurrent, isOffline }) => !isCurrent || isOffline);
  const names = behind.map(({ server }) => server);
  return leader === null && followers.length > 0 ? ['no leader', ...names] : names;
}

function checkAllowed({ allowFaults, name }: ExternalClusterOptions, { faults }: Plan): void {
  if (faults.length === 0 || (allowFaults && name !== null)) return;
  const kinds = [...new Set(faults.map(({ action }) => action.kind))].join(', ');
  const needed = '--allow-faults and --cluster-name NAME';
  const text = `faults (${kinds}) on a cluster that lockstep did not start need ${needed}`;
  throw new LockstepError('usage', text);
}

function clusterOf(connection: NatsConnection): string {
  const { cluster, server_name: server } = connection.info ?? {};
  return cluster ?? server ?? '';
}
