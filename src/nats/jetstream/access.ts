/**
 * One connection to JetStream for code that reads streams. It handles requests, deliveries, and
 * permission errors that do not answer a request of ours.
 */
import { Events, type NatsConnection } from 'nats';
import type { LockstepError } from '../../base/errors.js';
import { openConnection } from '../connect/connection.js';
import type { Settings } from '../connect/settings.js';
import { JetStreamApi, PAYLOAD_MAX_DEFAULT } from './api.js';
import type { RawMessage } from './deliveries.js';
import { forbidden } from './permission-errors.js';
import { LargeMessages } from './large-messages.js';
import { listenOn, type Listening } from './raw-subscription.js';

/** Subjects on which the server expects flow-control replies. */
export const FLOW_SUBJECTS = '$JS.FC.>';
/**
 * Every user may request this. The answer names the user's own account. Upstream: events.go,
 * userDirectInfoSubj.
 */
const USER_INFO = '$SYS.REQ.USER.INFO';

export class JetStreamAccess implements AsyncDisposable {
  readonly api: JetStreamApi;
  readonly settings: Settings;
  /** Once aborted, no request waits long for a server. The error is `interrupted`. */
  readonly signal: AbortSignal | undefined;
  readonly #connection: NatsConnection;
  /** Whether another account or domain than the connection's answers requests. */
  readonly #isImported: boolean;
  #disconnectedMs: number | null = null;
  #connections = 1;
  readonly #refusals = new Set<(error: LockstepError) => void>();

  private constructor(
    connection: NatsConnection,
    settings: Settings,
    signal: AbortSignal | undefined,
    isImported = false,
  ) {
    this.#connection = connection;
    this.#isImported = isImported;
    this.settings = settings;
    this.signal = signal;
    this.api = new JetStreamApi(connection, settings, signal, new LargeMessages(this));
    void this.#watch();
  }

  /** Errors: those of openConnection. */
  static async open(settings: Settings, signal?: AbortSignal): Promise<JetStreamAccess> {
    return new JetStreamAccess(await openConnection(settings, signal), settings, signal);
  }

  /**
   * Returns access to the API of another domain or account over the same connection. Close only the
   * original access.
   *
   * @param deliverPrefix  prefix of the subjects that the other account delivers to; null: to any
   */
  through(apiPrefix: string, deliverPrefix: string | null): JetStreamAccess {
    const inboxPrefix = deliverPrefix ?? this.settings.inboxPrefix;
    const settings = { ...this.settings, apiPrefix, inboxPrefix };
    return new JetStreamAccess(this.#connection, settings, this.signal, true);
  }

  /** Name of the server at the other end. */
  get serverName(): string {
    return this.#connection.info?.server_name ?? '';
  }

  get serverVersion(): string {
    return this.#connection.info?.version ?? '';
  }

  /**
   * Whether a stream is in the cluster of the connected server. Messages from there pass no
   * leafnode.
   *
   * @param stream  as its server described it
   */
  isNear({ domain, cluster }: Readonly<Record<string, unknown>>): boolean {
    const here = (this.#connection.info ?? {}) as Readonly<Record<string, unknown>>;
    if (domain !== here['domain']) return false;
    // Before 2.10, a server outside a cluster does not name itself.
    if (cluster === undefined) return here['jetstream'] === true;
    const { name, leader } = cluster as { readonly name?: string; readonly leader?: string };
    return leader === this.serverName || (name !== undefined && name === here['cluster']);
  }

  /** Name of the account whose streams are visible; null: unknown. */
  async account(): Promise<string | null> {
    if (this.#isImported) return null;
    try {
      const { timeoutMs } = this.settings;
      const reply = await this.#connection.request(USER_INFO, '', { timeout: timeoutMs });
      const { data } = reply.json<{ readonly data?: { readonly account?: string } }>();
      return data?.account ?? null;
    } catch {
      return null;
    }
  }

  /** Size of the largest message that the server accepts, in bytes. */
  get payloadMax(): number {
    return this.#connection.info?.max_payload ?? PAYLOAD_MAX_DEFAULT;
  }

  /** How long the connection has been down, in milliseconds; 0: it is up. */
  get disconnectedForMs(): number {
    return this.#disconnectedMs === null ? 0 : performance.now() - this.#disconnectedMs;
  }

  /** Grows with each reconnect. Messages sent in between are lost. */
  get connections(): number {
    return this.#connections;
  }

  /** @param onRefused  called if the server does not permit the subscription */
  listen(
    onMessage: (message: RawMessage) => void,
    onRefused: (error: LockstepError) => void,
  ): Listening {
    const { inboxPrefix } = this.settings;
    return listenOn(this.#connection, inboxPrefix, onMessage, () => {
      onRefused(forbidden('subscribe', `${inboxPrefix ?? '_INBOX'}.>`));
    });
  }

  /** Sends a flow-control reply, so that the server continues. */
  goOn(subject: string): void {
    if (!this.#connection.isClosed()) this.#connection.publish(subject);
  }

  /**
   * Calls the listener when a flow-control reply is refused. Returns a function that removes it.
   */
  onRefusal(listener: (error: LockstepError) => void): () => void {
    this.#refusals.add(listener);
    return () => this.#refusals.delete(listener);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close();
  }

  async #watch(): Promise<void> {
    for await (const status of this.#connection.status()) {
      if (status.type === Events.Disconnect) this.#disconnectedMs ??= performance.now();
      if (status.type === Events.Reconnect) {
        this.#disconnectedMs = null;
        this.#connections++;
      }
      if (status.type !== Events.Error) continue;
      const { permissionContext } = status as { permissionContext?: { subject?: string } };
      if (permissionContext?.subject?.startsWith('$JS.FC.') !== true) continue;
      for (const listener of this.#refusals) listener(forbidden('publish', FLOW_SUBJECTS));
    }
  }
}
