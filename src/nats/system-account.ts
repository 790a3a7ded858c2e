/**
 * Asks every server for its state through the system account, so that no monitoring port has to be
 * reachable. Upstream: events.go, serverPingReqSubj.
 */
import { RequestStrategy, type NatsConnection } from 'nats';
import { openConnection } from './connect/connection.js';
import type { Settings } from './connect/settings.js';

export interface ServerAnswer {
  readonly server: string;
  readonly answer: Readonly<Record<string, unknown>>;
}

interface Reply {
  readonly server?: { readonly name?: string };
  readonly data?: ServerAnswer['answer'];
}

/** How long to wait after the last answer, because the number of servers is unknown. */
const QUIET_MS = 500;

export class SystemAccount implements AsyncDisposable {
  readonly #connection: NatsConnection;
  readonly #timeoutMs: number;

  private constructor(connection: NatsConnection, { timeoutMs }: Settings) {
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
  }

  /** Errors: those of openConnection. */
  static async open(settings: Settings, signal?: AbortSignal): Promise<SystemAccount> {
    return new SystemAccount(await openConnection(settings, signal), settings);
  }

  /**
   * Returns the answers, sorted by the name of the server. Empty: no server answers, as for every
   * user outside the system account.
   *
   * @param page  of the monitor: `JSZ`
   */
  async askEveryServer(
    page: string,
    options: Readonly<Record<string, unknown>>,
  ): Promise<ServerAnswer[]> {
    const answers: ServerAnswer[] = [];
    try {
      const subject = `$SYS.REQ.SERVER.PING.${page}`;
      const replies = await this.#connection.requestMany(subject, JSON.stringify(options), {
        strategy: RequestStrategy.JitterTimer,
        jitter: QUIET_MS,
        maxWait: this.#timeoutMs,
      });
      for await (const reply of replies) {
        const { server = {}, data } = reply.json<Reply>();
        if (data !== undefined) answers.push({ server: server.name ?? '', answer: data });
      }
    } catch {
      // No server listens there, or this user may not ask. Both count as no answer.
    }
    return answers.sort((one, other) => (one.server < other.server ? -1 : 1));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close();
  }
}
