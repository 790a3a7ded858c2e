/** Listeners on loopback, and what is known about a port. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { LockstepError } from '../../../base/errors.js';

export const LOOPBACK = '127.0.0.1';
/** Below the ports that systems give to outgoing connections, so that none takes it during a restart. */
const OWN_PORTS = { from: 20_000, to: 32_000 };
const TRIES_MAX = 100;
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

/** The ports that tests of this process hold. Their services may not listen at the moment. */
const reserved = new Set<number>();

/** A port for a service to listen on, until `over` aborts. Errors: harness. */
export async function reservePort(over: AbortSignal): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = randomInt(OWN_PORTS.from, OWN_PORTS.to);
    if (reserved.has(port)) continue;
    reserved.add(port);
    over.addEventListener('abort', () => reserved.delete(port));
    await using probe = await Listener.open(createServer(), port).catch(() => null);
    if (probe !== null) return port;
  }
  throw new LockstepError('harness', `no port from ${OWN_PORTS.from} to ${OWN_PORTS.to} is free`);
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
