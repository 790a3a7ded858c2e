/** A database or another TCP server behind lockstep. Each service reaches it through a listener of its own. */
import { createServer, type Socket } from 'node:net';
import { LockstepError, toErrorData } from '../../../base/errors.js';
import { disposeAll } from '../../../io/closing.js';
import { reservePort } from '../../../io/ports.js';
import type { Address } from './address.js';
import { Listener, refusesConnections } from './listener.js';
import { Passage, type Caller } from './passage.js';

/** What was seen of an outage. The system does not tell whom it has refused. */
export interface Absence {
  readonly closed: number;
  /** Whether the port of each service refused a connection that lockstep tried. */
  readonly isRefusing: boolean;
}

export class Dependency implements AsyncDisposable {
  readonly name: string;
  readonly address: Address;
  readonly #listeners: Listener[] = [];
  /** These close during an outage, so their ports are reserved. */
  readonly #ofServices: Listener[] = [];
  readonly #reserved: Disposable[] = [];
  /** Those of services. */
  readonly #passages = new Set<Passage>();
  #isBypassed = false;
  #isAway = false;

  constructor(name: string, address: Address) {
    this.name = name;
    this.address = address;
  }

  /** The port of its first listener, which the test hands to its services. */
  get port(): number {
    return this.#listeners[0]!.port;
  }

  /** Whether a client has connected to that port. It may be a service that found it in a file. */
  get isBypassed(): boolean {
    return this.#isBypassed;
  }

  /**
   * Opens a listener and returns its port. Errors: harness.
   *
   * @param callerOf  called for each connection; null: the test's own clients, which meet no fault
   */
  async listen(callerOf: (() => Caller) | null): Promise<number> {
    const accept = (socket: Socket): void => this.#accept(socket, callerOf?.() ?? null);
    const reserved = callerOf && (await reservePort());
    if (reserved !== null) this.#reserved.push(reserved);
    const server = createServer({ noDelay: true, allowHalfOpen: true }, accept);
    const listener = await this.#onPort(Listener.open(server, reserved?.port));
    this.#listeners.push(listener);
    if (callerOf !== null) this.#ofServices.push(listener);
    if (callerOf !== null && this.#isAway) listener.suspend();
    return listener.port;
  }

  /** Closes the connections of all services in an orderly way. Returns how many. */
  closeConnections(): number {
    const { size } = this.#passages;
    for (const passage of this.#passages) passage.close();
    return size;
  }

  /**
   * Closes the connections of all services, and stops listening for them. Returns a
   * function that ends this. Its errors: harness.
   */
  takeAway(): () => Promise<Absence> {
    this.#isAway = true;
    for (const listener of this.#ofServices) listener.suspend();
    const closed = this.closeConnections();
    const probes = Promise.all(this.#ofServices.map(({ port }) => refusesConnections(port)));
    return async () => {
      const isRefusing = (await probes).every(Boolean);
      this.#isAway = false;
      await this.#onPort(Promise.all(this.#ofServices.map((listener) => listener.resume())));
      return { closed, isRefusing };
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll(this.#listeners);
    for (const port of this.#reserved) port[Symbol.dispose]();
  }

  /** A reservation keeps only other tests away, and a lost port says nothing about a service. */
  async #onPort<T>(listening: Promise<T>): Promise<T> {
    try {
      return await listening;
    } catch (error) {
      const text = `lockstep has lost its port for ${this.name}: ${toErrorData(error).message}`;
      throw new LockstepError('harness', text);
    }
  }

  #accept(socket: Socket, caller: Caller | null): void {
    const passage = new Passage(socket, this.address, caller);
    this.#isBypassed ||= caller === null;
    if (caller === null) return;
    this.#passages.add(passage);
    socket.once('close', () => this.#passages.delete(passage));
  }
}
