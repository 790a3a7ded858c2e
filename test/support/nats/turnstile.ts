/**
 * A server of the test's own that speaks as much of the protocol as a client needs to come in, and
 * counts who knocks. What it does with a login is the test's to say, at any moment.
 */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** `hangs`: the socket stays open and nothing is answered. */
export type Welcome = 'in' | 'refused' | 'hangs';

export class Turnstile implements AsyncDisposable {
  welcome: Welcome;
  /** Logins that came, whatever became of them. */
  logins = 0;
  /** What it tells each client of its cluster. */
  peers: readonly Turnstile[] = [];
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server, welcome: Welcome) {
    this.#server = server;
    this.welcome = welcome;
    server.on('connection', (socket) => {
      this.#receive(socket);
    });
  }

  static async open(welcome: Welcome): Promise<Turnstile> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new Turnstile(server, welcome);
  }

  /** So many that know each other. */
  static async cluster(...welcomes: readonly Welcome[]): Promise<Turnstile[]> {
    const servers = await Promise.all(welcomes.map((welcome) => Turnstile.open(welcome)));
    for (const server of servers) server.peers = servers;
    return servers;
  }

  get host(): string {
    return `127.0.0.1:${this.port}`;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get clients(): number {
    return this.#sockets.size;
  }

  /** Puts everybody out. */
  drop(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.drop();
    this.#server.close();
    await once(this.#server, 'close');
  }

  #receive(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket));
    const urls = this.peers.map(({ host }) => host);
    const info = { server_id: 'x', version: '2.15.2', max_payload: 1024, proto: 1, headers: true };
    socket.write(`INFO ${JSON.stringify({ ...info, connect_urls: urls })}\r\n`);
    socket.on('data', (data) => {
      this.#answer(socket, data.toString());
    });
  }

  #answer(socket: Socket, text: string): void {
    if (text.includes('CONNECT ')) {
      this.logins++;
      if (this.welcome === 'refused') socket.end("-ERR 'Authorization Violation'\r\n");
    }
    if (this.welcome !== 'in') return;
    for (const _ping of text.matchAll(/PING\r\n/g)) socket.write('PONG\r\n');
  }
}
