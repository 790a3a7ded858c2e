/** One connection through a proxy. A cut holds its bytes back, or resets it. */
import { connect, type Socket } from 'node:net';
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

/** The sockets to the side that connected, and to the other one. */
export type Sockets = readonly [near: Socket, far: Socket];

export interface Tapping {
  /** Called for each connection. */
  readonly openTap: () => Tap;
  /** Shakes hands with both sides, so that the tap gets plain text. Null: TLS passes unread. */
  readonly terminateTls: ((tcp: Sockets) => Promise<Sockets>) | null;
}

/** Such a connection has this key in its first INFO. Upstream: route.go, RouteAccount. */
const SYSTEM_ROUTE = { key: '"route_account":', withinBytes: 8_192 };
/** The first byte of a TLS handshake. */
const HANDSHAKE = 22;

export class Passage {
  #near: Socket;
  readonly #onEnd: (ended: Passage) => void;
  /** Null: the connection was never made, because it was attempted during a cut. */
  #far: Socket | null = null;
  /** What is beneath those two; null: they are TCP sockets themselves. */
  #tcp: Sockets | null = null;
  #isShakingHands = false;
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

  connect(port: number, tapping: Tapping | null): void {
    this.#far = connect({ port, host: '127.0.0.1', noDelay: true });
    this.#follow(this.#far);
    this.#tap = tapping?.openTap() ?? null;
    this.#setPiped(true);
    if (tapping === null) this.#readGreeting();
    else if (tapping.terminateTls !== null) this.#watchForTls(tapping.terminateTls);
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
    if (this.#isShakingHands) return this.#endTogether();
    if (open.there !== before.there) turn(this.#near, this.#tap?.there ?? this.#far, open.there);
    if (open.back !== before.back) turn(this.#far, this.#tap?.back ?? this.#near, open.back);
    this.#endTogether();
  }

  reset(): void {
    const hasUnsent = !this.#open.there && !this.#isShakingHands;
    this.#tap?.close(hasUnsent ? (this.#near.read() as Buffer | null) : null);
    const sockets = this.#far === null ? [this.#near] : [this.#near, this.#far];
    // In a handshake it is unknown whether a socket can still send a reset.
    if (!this.#isShakingHands) sockets.forEach((socket, at) => abort(socket, this.#tcp?.[at]));
    for (const socket of sockets) socket.destroy();
  }

  #setPiped(isPiped: boolean): void {
    const [near, far, tap] = [this.#near, this.#far!, this.#tap];
    if (tap !== null) {
      turn(tap.there, far, isPiped);
      turn(tap.back, near, isPiped);
    }
    if (this.#open.there) turn(near, tap?.there ?? far, isPiped);
    if (this.#open.back) turn(far, tap?.back ?? near, isPiped);
  }

  /** A client begins TLS with its first byte, whether or not it waits for the server's INFO. */
  #watchForTls(terminate: (tcp: Sockets) => Promise<Sockets>): void {
    const tcp = [this.#near, this.#far!] as const;
    this.#near.once('readable', () => {
      this.#setPiped(false);
      if (peek(this.#near) !== HANDSHAKE) return this.#setPiped(true);
      // The tap must not see it, or it would take the client for one that cannot be read.
      if (!tcp.every(({ readable, writable }) => readable && writable)) {
        this.#near.read();
        return this.reset();
      }
      this.#isShakingHands = true;
      terminate(tcp).then(
        (secure) => {
          for (const socket of secure) this.#follow(socket);
          if (tcp.some(({ destroyed }) => destroyed)) return this.reset();
          [this.#near, this.#far] = secure;
          this.#tcp = tcp;
          this.#isShakingHands = false;
          this.#setPiped(true);
        },
        () => this.reset(),
      );
    });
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
    if (this.#near.destroyed && this.#open.there && far !== null) this.#endAfter(this.#near, far);
    if (far?.destroyed === true && this.#open.back) this.#endAfter(far, this.#near);
    if (!this.#near.destroyed || far?.destroyed === false) return;
    this.#tap?.close(null);
    this.#onEnd(this);
  }

  /** TLS writes later than TCP, so the last bytes of a side that has ended may still be in the tap. */
  #endAfter(ended: Socket, other: Socket): void {
    if (this.#tcp === null || !ended.readableEnded || other.writableFinished) other.destroy();
    else other.once('finish', () => other.destroy());
  }
}

/**
 * Sends a reset if the socket still can. A half-closed socket refuses that, and its handle would
 * stay open forever, so the process could not end.
 *
 * @param tcp  what is beneath a TLS socket
 */
export function abort(socket: Socket, tcp = socket): void {
  if (socket.readyState === 'open') tcp.resetAndDestroy();
  else tcp.destroy();
}

/** The next byte, which stays unread. */
function peek(socket: Socket): number | undefined {
  const bytes = socket.read() as Buffer | null;
  if (bytes !== null) socket.unshift(bytes);
  return bytes?.[0];
}

function turn(from: Duplex, to: Duplex, isOpen: boolean): void {
  if (isOpen) from.pipe(to);
  else from.unpipe(to);
}
