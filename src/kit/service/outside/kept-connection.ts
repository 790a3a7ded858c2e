/**
 * Keeps the last connection to a service open, as a load balancer does, so that a shutdown meets it.
 * It is never used again, because a request could cross the service's close of it.
 */
import type { Agent, IncomingMessage } from 'node:http';

/** Node's default. A plain `server.close()` waits this long, which is no hang, but exceeds `stopWithin`. */
const ENDS_SOON_SECONDS = 5;

export class KeptConnection implements Disposable {
  #kept: Agent | null = null;
  /** Each has one request that is not over. */
  readonly #busy = new Set<Agent>();

  /** A service that serves one connection at a time could not get to this one beside a kept one. */
  onConnected(agent: Agent): void {
    this.#busy.add(agent);
    this[Symbol.dispose]();
  }

  /** @param response  null: none has passed */
  onDone(agent: Agent, response: IncomingMessage | null): void {
    this.#busy.delete(agent);
    if (response === null || this.#busy.size > 0 || endsSoon(response)) agent.destroy();
    else this.#kept = agent;
  }

  [Symbol.dispose](): void {
    this.#kept?.destroy();
    this.#kept = null;
  }
}

function endsSoon({ headers }: IncomingMessage): boolean {
  const seconds = /\btimeout=(\d+)/i.exec(String(headers['keep-alive']))?.[1];
  return Number(seconds) <= ENDS_SOON_SECONDS;
}
