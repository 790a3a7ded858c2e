/**
 * Lets a proxy read a connection that uses TLS. The proxy shows the servers' certificate to the
 * client, and opens a TLS connection of its own to the server.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type TlsOptions,
} from 'node:tls';
import { attempt } from '../../../base/errors.js';
import { handshakeOf, type Handshake } from '../../../nats/config/handshake.js';
import { settingAt, type Block } from '../../../nats/config/values.js';
import type { Sockets } from '../../../nats/servers/passage.js';

/** Paths of the PEM files that the test itself shows to the servers. */
interface OwnCertificate {
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

/** With these, a server has to see the client's own certificate, whose key the proxy does not have. */
const BY_IDENTITY = ['tls.verify_and_map', 'tls.pinned_certs'];

export class TlsTerminator {
  readonly #toClients: TlsOptions;
  readonly #toServers: SecureContext;
  readonly #handshake: Handshake;

  private constructor(toClients: TlsOptions, toServers: SecureContext, handshake: Handshake) {
    this.#handshake = handshake;
    this.#toClients = toClients;
    this.#toServers = toServers;
  }

  /** Null: these servers have no TLS, or no proxy can stand in for them and for their clients. */
  static of(settings: Block, { tlsCert, tlsKey }: OwnCertificate): TlsTerminator | null {
    const valueAt = (path: string): unknown => settingAt(settings, path)?.value;
    const isSet = (path: string): boolean => Boolean(valueAt(path));
    if (!isSet('tls.cert_file') || BY_IDENTITY.some(isSet)) return null;
    const requestCert = isSet('tls.verify');
    if (requestCert && (tlsCert === undefined || isSet('authorization.auth_callout'))) return null;
    // OpenSSL refuses some keys that a server takes.
    return attempt(() => {
      const ca = contentOf(valueAt('tls.ca_file'));
      if (requestCert && !hasItsRoots(ca)) return null;
      const toClients: TlsOptions = {
        cert: contentOf(valueAt('tls.cert_file')),
        key: contentOf(valueAt('tls.key_file')),
        ca,
        minVersion: valueAt('tls.min_version') === '1.3' ? 'TLSv1.3' : 'TLSv1.2',
        requestCert,
        rejectUnauthorized: false,
      };
      createSecureContext(toClients);
      const toServers = createSecureContext({ cert: contentOf(tlsCert), key: contentOf(tlsKey) });
      return new TlsTerminator(toClients, toServers, handshakeOf(settings));
    });
  }

  /**
   * Rejects if a handshake fails. The server's own time-outs end one that stalls.
   *
   * @param onRefused  called if the client has no certificate that the servers would take
   */
  terminate([near, far]: Sockets, onRefused: () => void): Promise<Sockets> {
    const wouldRace = this.#handshake === 'either' && near.bytesWritten === 0;
    const toServer = wouldRace ? this.#connectAfterInfo(far) : this.#connect(far);
    return Promise.all([this.#accept(near, onRefused), toServer]);
  }

  #accept(tcp: Socket, onRefused: () => void): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const server = createServer(this.#toClients, (socket) => {
        socket.on('error', reject);
        if (socket.authorized || this.#toClients.requestCert !== true) return resolve(socket);
        onRefused();
        reject(new Error('the client has no trusted certificate'));
      });
      server.on('tlsClientError', reject).emit('connection', tcp);
    });
  }

  /** The client gets the INFO through TLS, as if the server had waited for it. */
  async #connectAfterInfo(tcp: Socket): Promise<Socket> {
    let info = Buffer.alloc(0);
    for await (const piece of tcp.iterator({ destroyOnReturn: false })) {
      info = Buffer.concat([info, piece as Buffer]);
      if (info.includes('\n')) break;
    }
    if (!tcp.readable) throw new Error('the server has closed the connection');
    const socket = await this.#connect(tcp);
    socket.unshift(info);
    return socket;
  }

  /** The server is lockstep's own process, and the client checks that same certificate. */
  #connect(tcp: Socket): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const options = { socket: tcp, secureContext: this.#toServers, rejectUnauthorized: false };
      const socket: Socket = connect(options, () => resolve(socket)).on('error', reject);
    });
  }
}

/** A server trusts an intermediate authority by itself, but OpenSSL only with its root. */
function hasItsRoots(pem = ''): boolean {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const authorities = blocks.map((block) => new X509Certificate(block));
  const subjects = new Set(authorities.map(({ subject }) => subject));
  return subjects.size > 0 && authorities.every(({ issuer }) => subjects.has(issuer));
}

function contentOf(path: unknown): string | undefined {
  return typeof path === 'string' ? readFileSync(path, 'latin1') : undefined;
}
