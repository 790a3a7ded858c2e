/** Stands before a server and counts what passes: requests, messages and bytes, each way. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** What went one way. */
class Traffic {
  /** Of every message: subject and bytes of headers and payload. */
  readonly messages: { readonly subject: string; readonly size: number }[] = [];
  bytes = 0;
  #rest = Buffer.alloc(0);

  take(chunk: Buffer): void {
    this.bytes += chunk.length;
    this.#rest = Buffer.concat([this.#rest, chunk]);
    for (;;) {
      const end = this.#rest.indexOf('\r\n');
      if (end < 0) return;
      const words = this.#rest.subarray(0, end).toString().split(/\s+/);
      const hasBody = /^H?(PUB|MSG)$/i.test(words[0]!);
      const size = hasBody ? Number(words.at(-1)) : 0;
      const length = end + 2 + (hasBody ? size + 2 : 0);
      if (this.#rest.length < length) return;
      if (hasBody) this.messages.push({ subject: words[1]!, size });
      this.#rest = this.#rest.subarray(length);
    }
  }

  get largest(): number {
    return Math.max(0, ...this.messages.map(({ size }) => size));
  }
}

export class CountingProxy implements AsyncDisposable {
  toServer = new Traffic();
  toClient = new Traffic();
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server, port: number) {
    this.#server = server;
    server.on('connection', (client) => {
      this.#join(client, connect(port, '127.0.0.1'));
    });
  }

  /** @param port  of the server, on loopback */
  static async before(port: number): Promise<CountingProxy> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new CountingProxy(server, port);
  }

  get url(): string {
    return `nats://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    await once(this.#server, 'close');
  }

  /** Each connection has a parser of its own, and all add to the same account. */
  #join(client: Socket, server: Socket): void {
    const [there, back] = [new Traffic(), new Traffic()];
    const pass = (from: Socket, to: Socket, part: Traffic, all: Traffic): void => {
      this.#sockets.add(from);
      from.on('data', (chunk) => {
        const known = part.messages.length;
        part.take(chunk);
        all.bytes += chunk.length;
        all.messages.push(...part.messages.slice(known));
        to.write(chunk);
      });
      from.on('error', () => undefined).on('close', () => to.destroy());
    };
    pass(client, server, there, this.toServer);
    pass(server, client, back, this.toClient);
  }
}
