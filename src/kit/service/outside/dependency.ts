/** A database or another TCP server behind lockstep. Each service reaches it through a listener of its own. */
import { createServer, type Socket } from 'node:net';
import { disposeAll } from '../../../io/closing.js';
import type { Address } from './address.js';
import { Listener } from './listener.js';
import { Passage, type Caller } from './passage.js';

/** What the services noticed of an outage. */
export interface Absence {
  readonly closed: number;
  readonly refused: number;
}

export class Dependency implements AsyncDisposable {
  readonly name: string;
  readonly address: Address;
  readonly #listeners: Listener[] = [];
  /** Those of services. */
  readonly #passages = new Set<Passage>();
  #isBypassed = false;
  /** Null: it is not away. */
  #absence: { closed: number; refused: number } | null = null;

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
   * Opens a listener and returns its port.
   *
   * @param callerOf  called for each connection; null: the test's own clients, which meet no fault
   */
  async listen(callerOf: (() => Caller) | null): Promise<number> {
    const accept = (socket: Socket): void => this.#accept(socket, callerOf?.() ?? null);
    const listener = await Listener.open(
      createServer({ noDelay: true, allowHalfOpen: true }, accept),
    );
    this.#listeners.push(listener);
    return listener.port;
  }

  /** Closes the connections of all services in an orderly way, and refuses new ones. Returns a function that ends this. */
  takeAway(): () => Absence {
    const absence = { closed: this.#passages.size, refused: 0 };
    this.#absence = absence;
    for (const passage of this.#passages) passage.close();
    return () => {
      this.#absence = null;
      return absence;
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll(this.#listeners);
  }

  #accept(socket: Socket, caller: Caller | null): void {
    if (caller !== null && this.#absence !== null) {
      this.#absence.refused++;
      caller.process.onDependencyFailure();
      socket.resetAndDestroy();
      return;
    }
    const passage = new Passage(socket, this.address, caller);
    this.#isBypassed ||= caller === null;
    if (caller === null) return;
    this.#passages.add(passage);
    socket.once('close', () => this.#passages.delete(passage));
  }
}
