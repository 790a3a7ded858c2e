/**
 * Turns settings into what a client presents to a server: its credentials and its TLS certificate.
 */
import {
  credsAuthenticator,
  jwtAuthenticator,
  nkeyAuthenticator,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
  type Authenticator,
  type TlsOptions,
} from 'nats';
import { LockstepError } from '../../base/errors.js';
import { contentOf, shownOf, wordOf, type Located } from './credential-sources.js';
import type { Login } from './login.js';
import type { Settings } from './settings.js';

const JWT = /^eyJ[\w-]*\.[\w-]+\.[\w-]+$/;

/** The client sends them together, and the server uses those that it knows. Errors: usage. */
export function authenticatorsOf({ login, token }: Settings): Authenticator[] {
  const own = authenticatorOf(login);
  return [
    ...(own === null ? [] : [own]),
    ...(token === null ? [] : [tokenAuthenticator(wordOf(token))]),
  ];
}

function authenticatorOf(login: Login): Authenticator | null {
  switch (login.kind) {
    case 'none':
      return null;
    case 'creds': {
      const text = contentOf(login.at);
      if (!text.includes('BEGIN NATS USER JWT')) {
        throw new LockstepError('usage', `${shownOf(login.at)}: not a NATS credentials file`);
      }
      // The client needs LF line ends, including one after the last line.
      return credsAuthenticator(Buffer.from(`${text.replaceAll('\r\n', '\n')}\n`));
    }
    case 'nkey':
      return nkeyAuthenticator(Buffer.from(seedIn(login.at, 'nkey seed')));
    case 'password': {
      const { user, password } = login;
      return usernamePasswordAuthenticator(user, password === null ? '' : wordOf(password));
    }
    case 'jwt': {
      const jwt = wordOf(login.jwt).trim();
      if (!JWT.test(jwt)) throw new LockstepError('usage', `${shownOf(login.jwt)}: holds no JWT`);
      const seed =
        login.seed === null ? undefined : Buffer.from(seedIn(login.seed, 'seed of a user'));
      return jwtAuthenticator(jwt, seed);
    }
  }
}

/** Errors: usage, with the file or the source, never its text. */
function seedIn(located: Located, what: string): string {
  const seed = /^\s*(S[A-Z2-7]{57})\s*$/m.exec(contentOf(located))?.[1];
  if (seed !== undefined) return seed;
  throw new LockstepError('usage', `${shownOf(located)}: holds no ${what}`);
}

/** Null: use TLS only if the server asks for it. Errors: usage. */
export function tlsOf(settings: Settings): TlsOptions | null {
  const { servers, tlsCert, tlsKey, tlsCa, tlsFirst } = settings;
  const isWanted = tlsFirst || servers.some((server) => server.startsWith('tls:'));
  if (!isWanted && tlsCert === null && tlsCa === null) return null;
  return {
    handshakeFirst: tlsFirst,
    ...(tlsCert === null ? {} : { cert: fileOf('TLS certificate', tlsCert) }),
    ...(tlsKey === null ? {} : { key: fileOf('TLS key', tlsKey) }),
    ...(tlsCa === null ? {} : { ca: fileOf('TLS authority', tlsCa) }),
  };
}

function fileOf(what: string, path: string): string {
  return contentOf({ kind: 'file', what, path });
}
