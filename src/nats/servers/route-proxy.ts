/**
 * A proxy between two servers of a cluster. One server connects to its listener instead of to the
 * other server. TCP loses no bytes, so a cut holds them back, like a network that recovers before
 * either end gives up. A cut can also reset connections, like a firewall that rejects them.
 */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { Passage, type Routes, type Tapping, type Way } from './passage.js';

/**
 * Two servers that dial each other at the same moment each close the other's connection as a
 * duplicate, and retry. A late proxy would pass both on together every time, so one has to wait.
 */
const HEAD_START_MS = 500;

export class RouteProxy implements AsyncDisposable {
  readonly #listener: Server;
  readonly #target: () => number | null;
  readonly #passages = new Set<Passage>();
  /** How many cuts hold each direction, and how many reject. Overlapping cuts end one by one. */
  readonly #held = { all: { there: 0, back: 0 }, system: { there: 0, back: 0 } };
  #rejecting = 0;
  #refusals = 0;
  /** The proxy through which the other server dials this one. */
  opposite: RouteProxy | null = null;
  #connectedMs = -Infinity;
  /** Connections that wait for the head start of the opposite proxy. */
  readonly #waiting = new Map<Socket, NodeJS.Timeout>();
  readonly #tapping: Tapping | null;

  private constructor(target: () => number | null, tapping: Tapping | null) {
    this.#target = target;
    this.#tapping = tapping;
    this.#listener = createServer({ noDelay: true }, (socket) => {
      this.#accept(socket);
    });
  }

  /** @param target  loopback port on which the other server accepts routes now; null: it is down */
  static async open(
    target: () => number | null,
    tapping: Tapping | null = null,
  ): Promise<RouteProxy> {
    const proxy = new RouteProxy(target, tapping);
    proxy.#listener.listen(0, '127.0.0.1');
    await once(proxy.#listener, 'listening');
    return proxy;
  }

  get url(): string {
    return `nats://127.0.0.1:${(this.#listener.address() as AddressInfo).port}`;
  }

  /** Whether bytes are held back in any direction. */
  get isHeld(): boolean {
    return this.#held.all.there + this.#held.all.back > 0;
  }

  /** How many connections reach the other server. */
  get connected(): number {
    return [...this.#passages].filter(({ isWhole }) => isWhole).length;
  }

  /** How many connections it has refused, because of a cut or because the server was down. */
  get refusals(): number {
    return this.#refusals;
  }

  /**
   * Holds back bytes in these directions. Returns a function that ends this; a second call of it
   * does nothing.
   */
  hold(ways: readonly Way[], routes: Routes = 'all'): () => void {
    return this.#until((by) => {
      for (const way of ways) this.#held[routes][way] += by;
      for (const passage of this.#passages) passage.flow(this.#held);
    });
  }

  /** Resets all connections, including new ones. Returns a function that ends this. */
  reject(): () => void {
    return this.#until((by) => {
      this.#rejecting += by;
      if (by > 0) for (const passage of this.#passages) passage.reset();
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#listener, 'close');
    this.#listener.close();
    for (const [socket, timer] of this.#waiting) {
      clearTimeout(timer);
      socket.destroy();
    }
    for (const passage of this.#passages) passage.reset();
    await closed;
  }

  #until(change: (by: 1 | -1) => void): () => void {
    let isOver = false;
    change(1);
    return () => {
      if (isOver) return;
      isOver = true;
      change(-1);
    };
  }

  #accept(near: Socket): void {
    const port = this.#target();
    if (this.#rejecting > 0 || port === null) {
      this.#refusals++;
      near.on('error', () => undefined);
      near.resetAndDestroy();
      return;
    }
    if (this.opposite !== null && performance.now() < this.opposite.#connectedMs + HEAD_START_MS) {
      this.#acceptLater(near);
      return;
    }
    this.#connectedMs = performance.now();
    const passage = new Passage(near, (ended) => this.#passages.delete(ended));
    this.#passages.add(passage);
    // Opening a connection needs packets in both directions.
    if (this.isHeld) passage.starve();
    else passage.connect(port, this.#tapping);
  }

  #acceptLater(near: Socket): void {
    const ignore = (): void => undefined;
    const accept = (): void => {
      this.#waiting.delete(near);
      if (!near.destroyed) this.#accept(near.off('error', ignore));
    };
    this.#waiting.set(near.on('error', ignore), setTimeout(accept, HEAD_START_MS));
  }
}
