/**
 * A proxy between two servers of a cluster. One server connects to its listener instead of to the
 * other server. TCP loses no bytes, so a cut holds them back, like a network that recovers before
 * either end gives up. A cut can also reset connections, like a firewall that rejects them.
 */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** Direction of bytes: from the server that connected, or to it. */
export type Way = 'there' | 'back';

/** Since 2.10, servers keep a connection apart for the system account. */
export type Routes = 'all' | 'system';

type Held = Readonly<Record<Routes, Readonly<Record<Way, number>>>>;

/** Streams through which the bytes of one connection pass. They may read and change them. */
export interface Tap extends Readonly<Record<Way, Duplex>> {
  /** @param unsent  bytes on their way there that a cut has held back until the end */
  close(unsent: Buffer | null): void;
}

/**
 * Two servers that dial each other at the same moment each close the other's connection as a
 * duplicate, and retry. A late proxy would pass both on together every time, so one has to wait.
 */
const HEAD_START_MS = 500;
/** Such a connection has this key in its first INFO. Upstream: route.go, RouteAccount. */
const SYSTEM_ROUTE = { key: '"route_account":', withinBytes: 8_192 };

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
  readonly #openTap: (() => Tap) | null;

  private constructor(target: () => number | null, openTap: (() => Tap) | null) {
    this.#target = target;
    this.#openTap = openTap;
    this.#listener = createServer({ noDelay: true }, (socket) => {
      this.#accept(socket);
    });
  }

  /**
   * @param target  loopback port on which the other server accepts routes now; null: it is down
   * @param openTap  called for each connection
   */
  static async open(
    target: () => number | null,
    openTap: (() => Tap) | null = null,
  ): Promise<RouteProxy> {
    const proxy = new RouteProxy(target, openTap);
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
    else passage.connect(port, this.#openTap);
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

/** One connection through a proxy. */
class Passage {
  readonly #near: Socket;
  readonly #onEnd: (ended: Passage) => void;
  /** Null: the connection was never made, because it was attempted during a cut. */
  #far: Socket | null = null;
  #tap: Tap | null = null;
  #open = { there: true, back: true };
  #isSystem = false;

  constructor(near: Socket, onEnd: (ended: Passage) => void) {
    this.#near = near;
    this.#onEnd = onEnd;
    this.#follow(near);
  }

  get isWhole(): boolean {
    return this.#far?.readyState === 'open' && this.#near.readyState === 'open';
  }

  connect(port: number, openTap: (() => Tap) | null): void {
    this.#far = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#follow(this.#far);
    this.#tap = openTap?.() ?? null;
    this.#tap?.there.pipe(this.#far);
    this.#tap?.back.pipe(this.#near);
    this.#near.pipe(this.#tap?.there ?? this.#far);
    this.#far.pipe(this.#tap?.back ?? this.#near);
    if (openTap === null) this.#readGreeting();
  }

  /** Never reaches the other side. The server that connected finds out by itself. */
  starve(): void {
    this.#near.resume();
    this.#open = { there: false, back: false };
  }

  flow({ all, system }: Held): void {
    const isOpen = (way: Way): boolean => all[way] === 0 && !(this.#isSystem && system[way] > 0);
    const open = { there: isOpen('there'), back: isOpen('back') };
    if (this.#far === null) {
      // It is too late to connect now. Once this connection ends, the server retries at once.
      if (open.there && open.back) this.reset();
      return;
    }
    const before = this.#open;
    this.#open = open;
    if (open.there !== before.there) turn(this.#near, this.#tap?.there ?? this.#far, open.there);
    if (open.back !== before.back) turn(this.#far, this.#tap?.back ?? this.#near, open.back);
    this.#endTogether();
  }

  reset(): void {
    this.#tap?.close(this.#open.there ? null : (this.#near.read() as Buffer | null));
    abort(this.#near);
    if (this.#far !== null) abort(this.#far);
  }

  #readGreeting(): void {
    let head = '';
    const read = (piece: Buffer): void => {
      head += piece.toString('latin1', 0, SYSTEM_ROUTE.withinBytes);
      this.#isSystem = head.includes(SYSTEM_ROUTE.key);
      if (this.#isSystem || head.length >= SYSTEM_ROUTE.withinBytes) this.#near.off('data', read);
    };
    this.#near.on('data', read);
  }

  #follow(socket: Socket): void {
    // The servers find out why a connection broke; 'close' follows.
    socket.on('error', () => undefined);
    socket.once('close', () => {
      this.#endTogether();
    });
  }

  /** The end of a side travels like its bytes, so it is not seen through a cut. */
  #endTogether(): void {
    const far = this.#far;
    if (this.#near.destroyed && this.#open.there) far?.destroy();
    if (far?.destroyed === true && this.#open.back) this.#near.destroy();
    if (!this.#near.destroyed || far?.destroyed === false) return;
    this.#tap?.close(null);
    this.#onEnd(this);
  }
}

/**
 * Sends a reset if the socket still can. A half-closed socket refuses that, and its handle would
 * stay open forever, so the process could not end.
 */
export function abort(socket: Socket): void {
  if (socket.readyState === 'open') socket.resetAndDestroy();
  else socket.destroy();
}

function turn(from: Socket, to: Duplex, isOpen: boolean): void {
  if (isOpen) from.pipe(to);
  else from.unpipe(to);
}
