/** The place of a run on servers: which server holds which slot, and how to look at it. */
import { toErrorData } from '../../base/errors.js';
import type { Json } from '../../base/json.js';
import type { Slot } from '../../base/member.js';
import type { ServerSummary } from '../../base/server-summary.js';
import { closingOnError, disposeAll } from '../../io/closing.js';
import type { Settings } from '../../nats/connect/settings.js';
import { JetStreamAccess } from '../../nats/jetstream/access.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { placed, reached } from '../../nats/jetstream/placement.js';
import type { FaultedServers } from '../../testbed/fault-targets.js';
import type { Testbed } from '../../testbed/testbed.js';
import type { ReplicaObservation } from './observer.js';
import type { RunNames } from './origin.js';

export interface Deployment extends FaultedServers, AsyncDisposable {
  /** Null: the servers are a user's. */
  readonly bed: Testbed | null;
  readonly summary: ServerSummary;
  readonly names: RunNames;
  /** For code that publishes, reads, or asks for changes of streams. */
  readonly settings: Settings;
  /** Part of the configurations of both streams: how many replicas, and where. */
  readonly placing: { readonly origin: Json; readonly mirror: Json };
  /** Whether `openings` returns anything. */
  readonly reportsConsumers: boolean;
  /** Lines that the user should read before anything happens. */
  readonly remarks: readonly string[];
  /** Records that a stream of the run was created here, unless streams end with their servers. */
  made?(stream: string): void;
  /** Called when both streams exist. From then on it is known which servers hold them. */
  placed?(): Promise<void>;
  /** Looks at one member; null: it does not answer; `missing`: it does not have the mirror. */
  look(slot: Slot): Promise<ReplicaObservation | 'missing' | null>;
  /** Names of the mirror's consumers at its origin; null: they are unknown. */
  openings?(): Promise<readonly string[] | null>;
}

/** The last sequence of a replica; 0: it is not known. */
export async function lastOn(deployment: Deployment, slot: Slot): Promise<number> {
  const observed = await deployment.look(slot);
  return observed === null || observed === 'missing' ? 0 : observed.state.last;
}

/** Two connections to a deployment, so that reading never delays publishing. */
export interface DeploymentClients extends AsyncDisposable {
  readonly access: JetStreamAccess;
  readonly admin: JetStreamAdmin;
}

/** Errors: those of openConnection. */
export async function connectTo(
  { settings, servers }: Pick<Deployment, 'settings' | 'servers'>,
  signal?: AbortSignal,
): Promise<DeploymentClients> {
  const opened = <T>(open: () => Promise<T>): Promise<T> =>
    servers === null ? open() : reached(open, signal);
  const access = await opened(() => JetStreamAccess.open(settings, signal));
  const admin = await closingOnError(access, () =>
    opened(() => JetStreamAdmin.open(settings, signal)),
  );
  return { access, admin, [Symbol.asyncDispose]: () => disposeAll([admin, access]) };
}

/**
 * Creates a stream of a run. If the request is not answered, the stream may exist. It is then
 * deleted like the others.
 */
export async function createOn(
  deployment: Deployment,
  name: string,
  signal: AbortSignal | undefined,
  create: () => Promise<unknown>,
): Promise<void> {
  try {
    // Our own servers have just met, so retry. A refusal by a user's servers is final.
    await (deployment.servers === null ? create() : placed(create, signal));
  } catch (error) {
    if (toErrorData(error).code === 'timeout') deployment.made?.(name);
    throw error;
  }
  deployment.made?.(name);
}
