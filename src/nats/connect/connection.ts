/**
 * Opens a connection from settings, or says in one line why there is none. Every part of lockstep
 * that connects does it here. Credentials are therefore handled in one place, errors read alike,
 * and no server is asked more often than it should be.
 */
import { isIP } from 'node:net';
import { checkServerIdentity as checkIdentity } from 'node:tls';
import { connect, type ConnectionOptions, type NatsConnection, type TlsOptions } from 'nats';
import type { LockstepError } from '../../base/errors.js';
import { interrupted, unlessAborted } from '../../io/waits.js';
import { ClientInsides } from './client-internals.js';
import { authenticatorsOf, tlsOf } from './credentials.js';
import { Dials } from './sockets.js';
import { Reconnector } from './reconnect.js';
import { refusalOf, revocationOf } from './connect-errors.js';
import type { Settings } from './settings.js';

/**
 * Tries each server once, in the given order. No socket stays open after a failure, or after the
 * connection is closed.
 *
 * Errors: usage, if a server refuses the connection or a file cannot be used; timeout, if no server
 * can be reached; interrupted.
 */
export async function openConnection(
  settings: Settings,
  signal?: AbortSignal,
): Promise<NatsConnection> {
  const dials = new Dials();
  const reconnector = new Reconnector();
  const options = optionsOf(settings, dials, reconnector);
  try {
    const opening = dials.run(() => firstToAnswer(settings, options, signal));
    const connection = await unlessAborted(opening, signal);
    reconnector.hold(connection, (code) => revocationOf(code, settings));
    void connection.closed().then(() => {
      dials.end();
    });
    return connection;
  } catch (error) {
    dials.end();
    throw error;
  }
}

/**
 * Connects to one server at a time, and adds the others only afterwards. A server names the others
 * of its cluster before it checks a login. If nats 2.29 knows all of them, it keeps retrying a
 * refused login on each in turn.
 */
async function firstToAnswer(
  { servers, ...settings }: Settings,
  options: ConnectionOptions,
  signal: AbortSignal | undefined,
): Promise<NatsConnection> {
  let worst: LockstepError | null = null;
  for (const server of servers) {
    if (signal?.aborted === true) break;
    try {
      const one = { servers: [server], ignoreClusterUpdates: true };
      const connection = await connect({ ...options, ...one, ...tlsNameOf(server, options) });
      const others = servers.filter((other) => other !== server);
      const insides = new ClientInsides(connection);
      insides.keepOneSocket();
      insides.widen(others, settings.isFixed !== true);
      return connection;
    } catch (error) {
      const refusal = refusalOf(error, { ...settings, servers });
      // A refusal by one server says more than the silence of another.
      if (worst === null || refusal.code === 'usage') worst = refusal;
    }
  }
  throw worst ?? interrupted();
}

function optionsOf(settings: Settings, dials: Dials, reconnector: Reconnector): ConnectionOptions {
  const { timeoutMs, inboxPrefix } = settings;
  const authenticator = authenticatorsOf(settings);
  const tls = tlsOf(settings);
  const checkServerIdentity = identityCheck(settings.servers);
  return {
    name: 'lockstep',
    timeout: timeoutMs,
    // Use the system's resolver, as other programs do, so that /etc/hosts counts.
    resolve: false,
    noRandomize: true,
    maxReconnectAttempts: -1,
    reconnectDelayHandler: reconnector.pauseMs,
    ignoreAuthErrorAbort: true,
    ...(authenticator.length === 0 ? {} : { authenticator }),
    ...(tls === null
      ? {}
      : { tls: { ...tls, signal: dials.signal, checkServerIdentity } as TlsOptions }),
    ...(inboxPrefix === null ? {} : { inboxPrefix }),
  };
}

/**
 * nats 2.29 gives Node no name for a server that is known by its IP address, and Node then expects
 * `localhost`. A certificate for that address is right too.
 */
function identityCheck(servers: readonly string[]): typeof checkIdentity {
  const addresses = servers.map(hostOf).filter((host) => isIP(host) !== 0);
  return (name, certificate) => {
    const isRight = (host: string): boolean => checkIdentity(host, certificate) === undefined;
    return name === 'localhost' && addresses.some(isRight)
      ? undefined
      : checkIdentity(name, certificate);
  };
}

function hostOf(server: string): string {
  return new URL(server).hostname.replace(/^\[|\]$/g, '');
}

/** The host name to send in the TLS handshake. A router may choose the server by it. */
function tlsNameOf(server: string, { tls }: ConnectionOptions): Pick<ConnectionOptions, 'tls'> {
  const hostname = hostOf(server);
  if (tls === undefined || tls === null || isIP(hostname) !== 0) return {};
  return { tls: { ...tls, servername: hostname } as TlsOptions };
}
