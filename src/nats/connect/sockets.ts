/**
 * Tracks the sockets that a client opens, so that none outlives the client. nats 2.29 leaves a
 * socket open if a connection attempt takes too long, or if the client is closed during one. The
 * process then runs for as long as the other end does (nats-io/nats.js issue 64).
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

/** Tracks the sockets of the client that is connecting. */
const dialling = new AsyncLocalStorage<Dials>();

subscribe('net.client.socket', (message) => {
  dialling.getStore()?.opened((message as { readonly socket: Socket }).socket);
});

export class Dials {
  #open: Socket[] = [];
  readonly #end = new AbortController();

  /** For sockets that begin with TLS, which the channel does not report. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  /** Tracks every socket that `work` opens, now and later. */
  run<T>(work: () => T): T {
    return dialling.run(this, work);
  }

  opened(socket: Socket): void {
    // Nothing would close a socket that is opened after the end.
    if (this.signal.aborted) socket.destroy();
    else this.#open = [...this.#open.filter(({ destroyed }) => !destroyed), socket];
  }

  /** Closes all open sockets. */
  end(): void {
    this.#end.abort();
    for (const socket of this.#open) socket.destroy();
    this.#open = [];
  }
}
