/** lockstep's own connection to a test bed. It leaves a server that is down, frozen or partitioned. */
import { LockstepError } from '../base/errors.js';
import { numberOf, objectOf, textOf, type Json } from '../base/json.js';
import { poll } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { Settings } from '../nats/connect/settings.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { unlessApiError } from '../nats/jetstream/requests.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { NatsCluster } from '../nats/servers/cluster.js';
import type { NatsServer } from '../nats/servers/server.js';

/** A deleted consumer can keep its name in the list for a moment. */
const FOR_THE_NAMES = { withinMs: 1_000, everyMs: 50 };

/** Runs a request on a connection. */
export type AskAdmin = <T>(request: (admin: JetStreamAdmin) => Promise<T>) => Promise<T>;

interface Link {
  readonly server: NatsServer;
  readonly pid: number | null;
  readonly admin: Promise<JetStreamAdmin>;
}

export class TestbedClient implements AsyncDisposable {
  readonly #cluster: NatsCluster;
  readonly #settings: Settings;
  #link: Link | null = null;
  #isClosed = false;

  constructor(cluster: NatsCluster, settings: Settings) {
    this.#cluster = cluster;
    this.#settings = settings;
  }

  /** Errors: those of the request; timeout, if no server can be reached; usage, once closed. */
  async ask<T>(request: (admin: JetStreamAdmin) => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new LockstepError('usage', 'nats: the test is over');
    return request(await this.#connect());
  }

  /** As `ask`, but it tries again while the servers elect a leader. */
  requestWithRetries<T>(request: (admin: JetStreamAdmin) => Promise<T>): Promise<T> {
    return withRetries(() => this.ask(request));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await close(this.#link);
  }

  #connect(): Promise<JetStreamAdmin> {
    const up = this.#cluster.servers.filter(({ isUp, isInTransition }) => isUp && !isInTransition);
    const joined = up.filter(({ name }) => !this.#cluster.isCutOff(name));
    const usable = joined.length > 0 ? joined : up;
    const old = this.#link;
    if (old !== null && usable.includes(old.server) && old.pid === old.server.pid) return old.admin;
    const [server] = usable;
    if (server === undefined) throw new LockstepError('timeout', 'no server is running');
    void close(old);
    const admin = JetStreamAdmin.open({ ...this.#settings, servers: [server.url] });
    this.#link = { server, pid: server.pid, admin };
    admin.catch(() => {
      if (this.#link?.admin === admin) this.#link = null;
    });
    return admin;
  }
}

async function close(link: Link | null): Promise<void> {
  const admin = await link?.admin.catch(() => null);
  await admin?.[Symbol.asyncDispose]();
}

export interface ListedConsumer {
  readonly stream: string;
  readonly name: string;
  readonly info: Json;
}

export function isDurable({ info }: ListedConsumer): boolean {
  return objectOf(info['config'])['durable_name'] !== undefined;
}

export function filtersOf({ config }: Json): readonly string[] {
  const { filter_subject: one, filter_subjects: several } = objectOf(config);
  return Array.isArray(several) ? several.map(textOf) : [textOf(one) || '>'];
}

/** Every consumer in the account. It asks each one, because a list omits those without a leader. */
export async function listConsumers(admin: JetStreamAdmin): Promise<ListedConsumer[]> {
  const consumers: ListedConsumer[] = [];
  for (const stream of await admin.streamNames()) {
    for (const name of await admin.consumerNames(stream)) {
      const info = await infoUnlessGone(admin, stream, name);
      if (info !== null) consumers.push({ stream, name, info });
    }
  }
  return consumers;
}

/** One can be deleted or expire at any time. But a server that has just started also denies one that exists. */
async function infoUnlessGone(
  admin: JetStreamAdmin,
  stream: string,
  name: string,
): Promise<Json | null> {
  const look = async (): Promise<Json | null | 'denied'> =>
    (await unlessApiError(admin.consumerInfo(stream, name), API_ERROR.consumerNotFound)) ??
    ((await admin.consumerNames(stream)).includes(name) ? 'denied' : null);
  const info = await poll(FOR_THE_NAMES, look, (seen) => seen !== 'denied');
  return info === 'denied' ? admin.consumerInfo(stream, name) : info;
}

export function hasReader({ info }: ListedConsumer): boolean {
  return info['push_bound'] === true || numberOf(info['num_waiting']) > 0;
}
