/**
 * How to reach a NATS server, as given in a scenario, an --origin or flags. Missing fields come
 * from the environment or a natscli context (src/nats/connect/settings.ts) when connecting.
 * Credentials given as text are kept as Secret and never printed.
 */
import { LockstepError } from '../../base/errors.js';
import { Secret } from '../../base/secret.js';
import { nearest, refusal } from '../../io/usage-errors.js';

export interface ConnectionGiven {
  /** Without credentials, such as nats://host:4222. Empty or left out: not given. */
  readonly servers?: readonly string[];
  /** Name of a natscli context. */
  readonly context?: string;
  /** Ignores the selected context. */
  readonly noContext?: boolean;
  /** A credentials file, and a file with an nkey seed. */
  readonly creds?: Credential;
  readonly nkey?: Credential;
  /** A user's JWT and its seed. The JWT of a bearer needs no seed. */
  readonly jwt?: Credential;
  readonly seed?: Credential;
  readonly user?: string;
  readonly password?: Secret;
  readonly token?: Secret;
  /** Paths of PEM files. */
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsCa?: string;
  /** Starts TLS before the server sends anything. */
  readonly tlsFirst?: boolean;
  readonly jsDomain?: string;
  readonly jsApiPrefix?: string;
  readonly inboxPrefix?: string;
  /** Ignores the proxy of a context. */
  readonly noProxy?: boolean;
  /** Limit for one request to the server, and for connecting. */
  readonly timeoutMs?: number;
}

/**
 * The location of a credential (src/nats/connect/credential-sources.ts). Secret: it may be the credential.
 */
export type Credential = string | Secret;

export type Credentials = Pick<ConnectionGiven, 'user' | 'password' | 'token'>;

const HIDEABLE = ['creds', 'nkey', 'jwt', 'seed', 'password', 'token'] as const;

/** Secrets as plain text, only for handing them to the thread that connects. */
export type RevealedSecrets = Readonly<Partial<Record<(typeof HIDEABLE)[number], string>>>;

/** A part of a JWT, of a seed or of a file with either, or text in base64. */
const SECRET =
  /^[Dd][Aa][Tt][Aa]:|eyJ[\w-]{8}|(?<![A-Za-z\d])S[AOU][A-Z2-7]{20}|^[A-Z2-7]{40,}$|-----BEGIN/;

const SCHEMES = ['nats', 'tls'];
const PORT_DEFAULT = '4222';

/**
 * `nats://user:password@a:4222,b/STREAM` -> servers, credentials and the path after the hosts
 * (null: none). The scheme may be left out, or repeated before each host as in natscli's lists.
 * Errors: usage, without the credentials.
 */
export function parseServerUrl(
  where: string,
  text: string,
): Credentials & { readonly servers: readonly string[]; readonly path: string | null } {
  const expected = 'nats://HOST:PORT';
  const shown = withoutCredentials(text);
  const match = /^(?:([A-Za-z][\w+.-]*):\/\/)?([^/?#\s]*)(?:\/([^?#\s]*))?$/.exec(
    joined(where, text),
  );
  if (match === null) throw refusal(where, shown, expected);
  const [, scheme = 'nats', authority = '', path] = match;
  if (!SCHEMES.includes(scheme)) {
    throw refusal(where, shown, `nats://… or tls://…${nearest(scheme, SCHEMES)}`);
  }
  const at = authority.lastIndexOf('@');
  const hosts = authority.slice(at + 1);
  const servers = hosts === '' ? [] : hosts.split(',').map((host) => serverOf(scheme, host));
  if (servers.includes(null)) throw refusal(where, shown, expected);
  const credentials = at < 0 ? {} : credentialsOf(authority.slice(0, at));
  if (credentials === null) throw refusal(where, shown, 'a url with percent-encoded credentials');
  return {
    servers: servers.filter((server) => server !== null),
    ...credentials,
    path: path === undefined || path === '' ? null : path,
  };
}

/** The text without everything before its last @, so any text is safe to print. */
export function withoutCredentials(text: string): string {
  const at = text.lastIndexOf('@');
  if (at < 0) return text;
  const scheme = /^[A-Za-z][\w+.-]*:\/\//.exec(text)?.[0] ?? '';
  return `${scheme}${text.slice(at + 1)}`;
}

/** A user without a password is a token, as in natscli. */
export function loginOf(user: string, password: string | undefined): Credentials {
  if (password === undefined) return { token: new Secret(user) };
  return { user, password: new Secret(password) };
}

/** Whether a user's text may be a credential itself, not only the location of one. */
export function holdsSecret(text: string): boolean {
  return SECRET.test(text);
}

export function credentialGiven(text: string): Credential {
  return holdsSecret(text) ? new Secret(text) : text;
}

/** Adds the login of a url: its token in any case, its user only if no key was given. */
export function withLogin(
  given: ConnectionGiven,
  { user, password, token }: Credentials,
): ConnectionGiven {
  const hasKey = (given.creds ?? given.nkey ?? given.jwt) !== undefined;
  return {
    ...given,
    ...(user === undefined || password === undefined || hasKey ? {} : { user, password }),
    ...(token === undefined ? {} : { token }),
  };
}

/** The secrets of a plan's connection as plain text. They go to one place and are never stored. */
export function revealed(given: ConnectionGiven): RevealedSecrets {
  const hidden = HIDEABLE.map((field) => [field, given[field]] as const);
  return Object.fromEntries(
    hidden.flatMap(([field, value]) => (value instanceof Secret ? [[field, value.reveal()]] : [])),
  );
}

/** Restores the secrets that a connection lost on its way into a thread. */
export function withSecrets(given: ConnectionGiven, secrets: RevealedSecrets): ConnectionGiven {
  const hidden = Object.entries(secrets).map(([field, text]) => [field, new Secret(text)] as const);
  return { ...given, ...Object.fromEntries(hidden) };
}

/** Flags override what a scenario gives. Errors: usage, if both name a server. */
export function overlaid(given: ConnectionGiven, flags: ConnectionGiven): ConnectionGiven {
  if ((given.servers ?? []).length > 0 && (flags.servers ?? []).length > 0) {
    const why = 'the origin names its server already; leave it out as in nats:///STREAM';
    throw new LockstepError('usage', `--server: ${why}`);
  }
  return { ...given, ...flags };
}

/**
 * Leaves scheme and login only before the first host. natscli's lists may repeat them, have spaces
 * after the commas and end with a comma. Errors: usage, if the logins differ.
 */
function joined(where: string, text: string): string {
  const list = text
    .trim()
    .replaceAll(/\s*,\s*/g, ',')
    .replace(/,+$/, '');
  const scheme = `${SCHEMES.find((each) => list.startsWith(`${each}://`)) ?? 'nats'}://`;
  const bare = (part: string): string => {
    return part.startsWith(scheme) ? part.slice(scheme.length) : part;
  };
  const [first = '', ...more] = list.split(',');
  const login = bare(first).slice(0, bare(first).lastIndexOf('@') + 1);
  const hosts = more.map((part) => {
    const host = bare(part);
    const rest = host.startsWith(login) ? host.slice(login.length) : host;
    // Without a scheme this may be the rest of a password that has a comma.
    if (host === part || !rest.includes('@')) return rest;
    throw refusal(where, withoutCredentials(list), 'a list of servers with one login');
  });
  return [first, ...hosts].join(',');
}

function serverOf(scheme: string, host: string): string | null {
  const match = /^(\[[\da-fA-F:.]+\]|[^\s:[\]]+)(?::(\d{1,5}))?$/.exec(host);
  if (match === null) return null;
  const [, name = '', port = PORT_DEFAULT] = match;
  return Number(port) >= 1 && Number(port) <= 65_535 ? `${scheme}://${name}:${port}` : null;
}

function credentialsOf(text: string): Credentials | null {
  const colon = text.indexOf(':');
  try {
    const user = decodeURIComponent(colon < 0 ? text : text.slice(0, colon));
    const password = colon < 0 ? undefined : decodeURIComponent(text.slice(colon + 1));
    return loginOf(user, password);
  } catch {
    return null;
  }
}
