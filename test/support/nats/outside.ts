/** Stands for everything outside a test: listeners on loopback, and a folder of the user's. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export class Outside implements Disposable {
  readonly dir = mkdtempSync(join(tmpdir(), 'lockstep-'));
  /** A port that a server may try to listen on. */
  freePort = 0;
  #contacts = 0;
  #files = '';
  readonly #tcp = createServer((socket) => {
    this.#contacts++;
    socket.destroy();
  });
  readonly #udp = createSocket('udp4').on('message', () => this.#contacts++);

  static async open(): Promise<Outside> {
    const outside = new Outside();
    const spare = createServer().listen(0, '127.0.0.1');
    outside.#tcp.listen(0, '127.0.0.1');
    outside.#udp.bind(0, '127.0.0.1');
    await Promise.all([spare, outside.#tcp, outside.#udp].map((each) => once(each, 'listening')));
    outside.freePort = (spare.address() as AddressInfo).port;
    await once(spare.close(), 'close');
    return outside;
  }

  get tcp(): string {
    return `127.0.0.1:${(this.#tcp.address() as AddressInfo).port}`;
  }

  get udp(): string {
    return `127.0.0.1:${this.#udp.address().port}`;
  }

  /** Writes a file of the user's, and returns its path. */
  write(name: string, text: string | Buffer): string {
    writeFileSync(join(this.dir, name), text);
    this.#files = this.#snapshot();
    return join(this.dir, name);
  }

  /** What a server did to it so far. */
  async effects(): Promise<string[]> {
    const socket = connect(this.freePort, '127.0.0.1');
    const listens = await once(socket, 'connect').then(Boolean, () => false);
    socket.destroy();
    return [
      ...(this.#contacts > 0 ? ['dials'] : []),
      ...(listens ? ['listens'] : []),
      ...(this.#snapshot() === this.#files ? [] : ['writes']),
    ];
  }

  [Symbol.dispose](): void {
    this.#tcp.close();
    this.#udp.close();
    rmSync(this.dir, { recursive: true });
  }

  #snapshot(): string {
    const contents = readdirSync(this.dir).map((name) => {
      const path = join(this.dir, name);
      return [name, statSync(path).isFile() ? readFileSync(path, 'latin1') : readdirSync(path)];
    });
    return JSON.stringify(contents);
  }
}
