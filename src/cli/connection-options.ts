/** A user's connection settings: read from flags, and written for a printed command. */
import { defined } from '../base/collections.js';
import { LockstepError } from '../base/errors.js';
import { Secret } from '../base/secret.js';
import { parsePositiveDuration } from '../base/units.js';
import { variable, type Environment } from '../io/environment.js';
import { NO_PROXY, PROXY_REFUSED } from '../nats/connect/settings.js';
import {
  credentialGiven,
  holdsSecret,
  loginOf,
  parseServerUrl,
  withLogin,
  type ConnectionGiven,
  type Credentials,
} from '../nats/connect/options.js';
import { subjectsOf } from '../nats/connect/subjects.js';
import type { ConnectionFlags } from './connection-flags.js';
import type { GivenFlags } from './flag-rules.js';

const SUBJECT_FLAGS = {
  jsDomain: '--js-domain',
  jsApiPrefix: '--js-api-prefix',
  inboxPrefix: '--inbox-prefix',
};

/** Reads the connection settings from the flags. Errors: usage. */
export function connectionOf(flags: ConnectionFlags, env: Environment): ConnectionGiven {
  const { context, timeout, socksProxy } = flags;
  const flag = flags.via === undefined ? '--server' : '--via';
  const server = flags.via ?? flags.server;
  if (socksProxy !== undefined && !NO_PROXY.includes(socksProxy)) {
    throw new LockstepError('usage', `--socks-proxy: ${PROXY_REFUSED}`);
  }
  const { servers, ...login } = server === undefined ? {} : serversOf(server, flag);
  return defined({
    ...withLogin(keysOf(flags), login),
    servers,
    ...loginGiven(flags, env),
    tlsCert: flags.tlscert,
    tlsKey: flags.tlskey,
    tlsCa: flags.tlsca,
    tlsFirst: flags.tlsfirst ?? flags.tlsFirst,
    ...subjectsOf({ ...flags, jsDomain: flags.jsDomain ?? flags.domain }, SUBJECT_FLAGS),
    ...(context === false ? { noContext: true } : { context }),
    noProxy: socksProxy === undefined ? undefined : true,
    timeoutMs: timeout === undefined ? undefined : parsePositiveDuration('--timeout', timeout),
  });
}

/** The flags that repeat the same connection in a printed command, without secrets. */
export function shownConnection(flags: ConnectionFlags): GivenFlags {
  const { server, context } = flags;
  return {
    '--server': server !== undefined && serversOf(server, '--server').servers!.join(','),
    '--context': context,
    '--creds': openOf(flags.creds),
    '--nkey': openOf(flags.nkey),
    '--jwt': openOf(flags.jwt),
    '--user-seed': openOf(flags.userSeed),
    // Without a password, --user would be read as a token.
    '--user': flags.password !== undefined && flags.user,
    '--tlscert': flags.tlscert,
    '--tlskey': flags.tlskey,
    '--tlsca': flags.tlsca,
    '--socks-proxy': flags.socksProxy,
    '--js-domain': flags.jsDomain ?? flags.domain,
    '--js-api-prefix': flags.jsApiPrefix,
    '--inbox-prefix': flags.inboxPrefix,
    '--timeout': flags.timeout,
    '--no-context': context === false,
    '--tlsfirst': flags.tlsfirst ?? flags.tlsFirst,
  };
}

function serversOf(
  text: string,
  flag: string,
): Credentials & { readonly servers?: readonly string[] } {
  const { path, ...given } = parseServerUrl(flag, text);
  if (path === null && given.servers.length > 0) return given;
  const why =
    path === null ? 'no host is given' : 'a server has no path; the stream is in --origin';
  throw new LockstepError('usage', `${flag}: ${why}`);
}

function keysOf({ creds, nkey, jwt, userSeed }: ConnectionFlags): ConnectionGiven {
  const words = Object.entries(defined({ creds, nkey, jwt, seed: userSeed }));
  return Object.fromEntries(words.map(([key, text]) => [key, credentialGiven(text)]));
}

/**
 * The user may come from the environment and the password from a flag, or vice versa. If only a
 * password is given, the user may come from a context.
 */
function loginGiven({ user, password, token }: ConnectionFlags, env: Environment): Credentials {
  const given = token === undefined ? {} : { token: new Secret(token) };
  if (user !== undefined) {
    return { ...given, ...loginOf(user, password ?? variable(env, 'NATS_PASSWORD')) };
  }
  if (password === undefined) return given;
  return defined({ ...given, user: variable(env, 'NATS_USER'), password: new Secret(password) });
}

/** Returns the location of a credential; undefined if the text may be a secret itself. */
function openOf(text: string | undefined): string | undefined {
  return text !== undefined && holdsSecret(text) ? undefined : text;
}
