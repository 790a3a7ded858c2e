/**
 * Explains in one line of our own why there is no connection. The client's own message could repeat
 * a secret.
 */
import { ErrorCode } from 'nats';
import { LockstepError } from '../../base/errors.js';
import { plain } from '../../base/one-line.js';
import { formatDuration } from '../../base/units.js';
import { tlsOf } from './credentials.js';
import type { Login } from './login.js';
import type { SettingNames, Settings } from './settings.js';

/** Usage: the same attempt would fail again. Timeout: the server may be reachable later. */
type Refusal = readonly [code: 'usage' | 'timeout', text: string];

/** System errors that mean an unreachable network or host. */
const UNREACHED = ['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH', 'ECONNRESET', 'EPIPE'];
const CLOSED = 'it accepted the connection and closed it, as a proxy without a server does';
const FLAGS: SettingNames = {
  authority: '--tlsca',
  certificate: '--tlscert and --tlskey',
  credentials: '--creds, --nkey, --user and --password, or a context',
};
const LOGINS: Readonly<Record<Exclude<Login['kind'], 'none'>, string>> = {
  creds: 'a credentials file',
  nkey: 'an nkey',
  password: 'a user and a password',
  jwt: 'a user JWT',
};

/**
 * For a first connection.
 *
 * @param error  as the client reported it
 */
export function refusalOf(error: unknown, settings: Settings): LockstepError {
  if (error instanceof LockstepError) return error;
  const [code, text] = refusal(error, settings);
  return new LockstepError(code, `${settings.servers.join(', ')}: ${text}`);
}

/** For a login that was accepted before. The error repeats nothing that the user gave. */
export function revocationOf(code: string, settings: Settings): LockstepError {
  return new LockstepError('originRefused', refusal({ code }, settings)[1]);
}

function refusal(error: unknown, settings: Settings): Refusal {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  switch (code) {
    case ErrorCode.AuthorizationViolation:
    case ErrorCode.BadAuthentication:
      return ['usage', refusalOfLogin(settings)];
    case ErrorCode.AuthenticationExpired:
    case ErrorCode.AccountExpired:
      return ['usage', 'the credentials have expired'];
    case ErrorCode.BadCreds:
      return ['usage', 'the credentials file holds no user and seed'];
    case ErrorCode.ServerOptionNotAvailable:
      return ['usage', 'the server does not offer TLS'];
    case ErrorCode.ConnectionRefused:
      return ['timeout', `cannot be reached: ${wasRefused(error) ? 'connection refused' : CLOSED}`];
    case ErrorCode.Timeout:
    case ErrorCode.ConnectionTimeout:
      return [
        'timeout',
        `no server answered within ${formatDuration(settings.timeoutMs)}${hintOf(settings)}`,
      ];
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return ['timeout', 'cannot be reached: no such host'];
    default:
      return refusalByText(error, UNREACHED.includes(String(code)), settings);
  }
}

/** The client has the same code for a connection that was closed without a word. */
function wasRefused(error: unknown): boolean {
  const { chainedError } = error as { readonly chainedError?: { readonly code?: unknown } };
  return chainedError?.code === 'ECONNREFUSED';
}

function refusalByText(error: unknown, isUnreached: boolean, { names = FLAGS }: Settings): Refusal {
  const why = error instanceof Error ? error.message : 'the connection was closed';
  if (/\bSSL\b|:ssl3?_/.test(why)) return ['usage', 'the server does not answer in TLS'];
  if (/self-signed certificate|unable to (verify|get)/.test(why)) {
    const advice = `${names.authority} names an authority to trust`;
    // Newer versions of Node add advice about their own flags.
    return ['usage', `its certificate is not trusted (${plain(why.split(';')[0]!)}): ${advice}`];
  }
  const isClosed = isUnreached || !(error instanceof Error);
  return [isClosed ? 'timeout' : 'usage', `cannot be reached (${plain(why)})`];
}

function refusalOfLogin({ login, token, names = FLAGS }: Settings): string {
  const sent = [
    ...(login.kind === 'none' ? [] : [LOGINS[login.kind]]),
    ...(token === null ? [] : ['a token']),
  ];
  return sent.length === 0
    ? `the server requires credentials: ${names.credentials}`
    : `the server refuses these credentials (${sent.join(' and ')})`;
}

/**
 * With TLS 1.3, a server that wants a client certificate disconnects after a successful handshake.
 */
function hintOf(settings: Settings): string {
  const { names = FLAGS } = settings;
  const isBare = tlsOf(settings) !== null && settings.tlsCert === null;
  return isBare ? `; if it requires a client certificate: ${names.certificate}` : '';
}
