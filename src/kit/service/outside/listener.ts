/** Listeners on loopback, and what is known about a port. */
import { once } from 'node:events';
import { connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { LOOPBACK } from '../../../io/ports.js';

const CONNECT_WITHIN_MS = 5_000;

/** It ends its connections when it closes. */
export class Listener implements AsyncDisposable {
  readonly #server: Server;
  #port = 0;
  readonly #sockets = new Set<Socket>();
  #resuming: Promise<unknown> = Promise.resolve();
  #isDisposed = false;

  private constructor(server: Server) {
    this.#server = server;
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.on('error', () => undefined).once('close', () => this.#sockets.delete(socket));
    });
  }

  static async open(server: Server, port = 0): Promise<Listener> {
    const listener = new Listener(server);
    await once(server.listen(port, LOOPBACK), 'listening');
    listener.#port = (server.address() as AddressInfo).port;
    return listener;
  }

  get port(): number {
    return this.#port;
  }

  /** From now on the system refuses new connections. Those that exist stay. */
  suspend(): void {
    this.#server.close();
  }

  /** Errors: those of the system, if another process has taken the port. */
  async resume(): Promise<void> {
    if (this.#isDisposed || this.#server.listening) return;
    this.#resuming = once(this.#server.listen(this.#port, LOOPBACK), 'listening');
    await this.#resuming;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await Promise.allSettled([this.#resuming]);
    const closed = this.#server.listening ? once(this.#server.close(), 'close') : null;
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }
}

export async function acceptsConnections(host: string, port: number): Promise<boolean> {
  return (await connectError(host, port)) === null;
}

export async function refusesConnections(port: number): Promise<boolean> {
  return (await connectError(LOOPBACK, port))?.code === 'ECONNREFUSED';
}

async function connectError(host: string, port: number): Promise<NodeJS.ErrnoException | null> {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_WITHIN_MS) });
    return null;
  } catch (error) {
    return error as NodeJS.ErrnoException;
  } finally {
    socket.destroy();
  }
}

/** Finds a port as a number of its own in an environment variable or a command. */
export function portPattern(port: number): RegExp {
  return new RegExp(`(?<![\\w.])${port}(?!\\w)`, 'g');
}
