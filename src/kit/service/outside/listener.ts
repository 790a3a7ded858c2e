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

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#server.listening) return;
    const closed = once(this.#server.close(), 'close');
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }
}

export async function acceptsConnections(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_WITHIN_MS) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/** Finds a port as a number of its own in an environment variable or a command. */
export function portPattern(port: number): RegExp {
  return new RegExp(`(?<![\\w.])${port}(?!\\w)`, 'g');
}
