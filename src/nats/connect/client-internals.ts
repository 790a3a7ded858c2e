/**
 * Parts of a NATS client that lockstep uses beyond its published interface. nats 2.29 keeps these
 * in public fields of its classes, so package.json holds it at that version.
 */
import { isIP, type Socket } from 'node:net';
import type { NatsConnection } from 'nats';
import type { NatsConnectionImpl } from 'nats/lib/nats-base-client/nats.js';

type Client = NatsConnection & Pick<NatsConnectionImpl, 'options' | 'protocol'>;

interface Transport {
  readonly socket?: Socket;
  /** Once it is set, the end of the socket starts no reconnect. */
  done: boolean;
}

export class ClientInsides {
  readonly #client: Client;

  constructor(connection: NatsConnection) {
    this.#client = connection as Client;
  }

  get isConnected(): boolean {
    return this.#client.protocol.connected;
  }

  /** How many servers the client can connect to. */
  get servers(): number {
    return this.#client.protocol.servers.length();
  }

  /** Bytes received on the current socket, including incomplete messages. */
  get bytesRead(): number {
    return this.#socket?.bytesRead ?? 0;
  }

  /** Closes the socket at once. The client then turns to its next server. */
  drop(): void {
    this.#socket?.destroy();
  }

  /**
   * Adds servers that the client can connect to. The current server becomes the last in the list.
   *
   * @param discovers  also adds those that its server announces, now and later
   */
  widen(servers: readonly string[], discovers: boolean): void {
    const { options, protocol } = this.#client;
    const pool = protocol.servers;
    for (const server of servers) pool.addServer(server);
    const known = pool.getServers();
    for (const server of known) if (isIP(server.hostname) === 0) server.tlsName = server.hostname;
    if (options.tls) delete (options.tls as { servername?: string }).servername;
    options.ignoreClusterUpdates = !discovers;
    if (discovers) pool.update(this.#client.info!);
    pool.updateTLSName();
    known.push(known.shift()!);
  }

  /**
   * Makes each attempt to connect end the one before it. The client leaves that socket open if the attempt
   * took too long. When the server later closes it, the client connects again beside its working socket,
   * and feeds both into one parser. Messages then come twice or garbled.
   */
  keepOneSocket(): void {
    const protocol = this.#client.protocol as unknown as { prepare(): unknown };
    const prepare = protocol.prepare.bind(protocol);
    protocol.prepare = () => {
      this.#transport.done = true;
      this.drop();
      return prepare();
    };
  }

  get #socket(): Socket | undefined {
    return this.#transport.socket;
  }

  get #transport(): Transport {
    return this.#client.protocol.transport as unknown as Transport;
  }
}
