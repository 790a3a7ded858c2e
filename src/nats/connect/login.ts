/**
 * Chooses the login from flags, environment and context: the nearest source that has one wins.
 * Within a source natscli's order applies: user, credentials file, nkey, JWT. A password or a seed
 * may come from a nearer source than its user or JWT. A token is sent in addition to any login, as
 * in natscli.
 */
import { ruleError } from '../../base/errors.js';
import { Secret } from '../../base/secret.js';
import type { ConnectionGiven, Credential, Credentials } from './options.js';
import { variable, type Environment } from '../../io/environment.js';
import type { NatsContext } from './contexts.js';
import { locate, type Located, type Written } from './credential-sources.js';

/** How a client proves who it is. */
export type Login =
  | { readonly kind: 'none' }
  | { readonly kind: 'creds'; readonly at: Located }
  | { readonly kind: 'nkey'; readonly at: Located }
  | { readonly kind: 'password'; readonly user: string; readonly password: Located | null }
  | { readonly kind: 'jwt'; readonly jwt: Located; readonly seed: Located | null };

export interface Who {
  readonly login: Login;
  /** Sent in addition to the login. */
  readonly token: Located | null;
}

/**
 * Each field: the meaning of a text without a scheme, its name in errors if a flag, a scenario or a
 * test gave it, and its names in the environment and in a context.
 */
const FIELDS = {
  creds: { bare: 'path', given: 'credentials file', env: 'NATS_CREDS', context: 'creds' },
  nkey: { bare: 'path', given: 'nkey file', env: 'NATS_NKEY', context: 'nkey' },
  jwt: { bare: 'shape', given: 'user JWT', env: 'NATS_JWT', context: 'user_jwt' },
  seed: { bare: 'shape', given: 'user seed', env: 'NATS_SEED', context: 'user_seed' },
  password: { bare: 'word', given: 'password', env: 'NATS_PASSWORD', context: 'password' },
  token: { bare: 'word', given: 'token', env: 'NATS_TOKEN', context: 'token' },
} as const;
type Field = keyof typeof FIELDS;

/** The login fields of one source. */
interface LoginFields extends Readonly<Partial<Record<Field, Written>>> {
  readonly user?: string | undefined;
}

export interface Sources {
  readonly given: ConnectionGiven;
  readonly env: Environment;
  /**
   * The login in NATS_URL. Empty if other servers were given, because it belongs to its own
   * servers.
   */
  readonly envUrl: Credentials;
  readonly context: NatsContext | null;
  readonly contextUrl: Credentials;
  /** The environment in which env://NAME and $NAME are looked up. */
  readonly variables: Environment;
}

/** Errors: usage, with the name of the flag, the variable or the context's field. */
export function resolveLogin(sources: Sources): Who {
  const { given, env, envUrl, context, contextUrl, variables } = sources;
  const [flags, environment, stored] = [ofFlags(given), ofEnvironment(env), ofContext(context)];
  const all = [flags, environment, stored];
  const at = (field: Field, from: readonly LoginFields[] = all): Located | null => {
    const written = from.find((each) => each[field] !== undefined)?.[field];
    return written === undefined ? null : locate(written, FIELDS[field].bare, variables);
  };
  const loginIn = (source: LoginFields): Login | null => {
    if (source.user !== undefined) {
      return { kind: 'password', user: source.user, password: at('password') };
    }
    if (source.creds !== undefined) return { kind: 'creds', at: at('creds', [source])! };
    if (source.nkey !== undefined) return { kind: 'nkey', at: at('nkey', [source])! };
    if (source.jwt === undefined) return null;
    return { kind: 'jwt', jwt: at('jwt', [source])!, seed: at('seed') };
  };
  const login = loginIn(flags) ??
    loginIn(environment) ??
    loginInUrl(envUrl) ??
    loginIn(stored) ??
    loginInUrl(contextUrl) ?? { kind: 'none' };
  refuseStray(given, login);
  return { login, token: at('token') ?? tokenInUrl(envUrl) ?? tokenInUrl(contextUrl) };
}

/** Refuses a password or a seed that would otherwise be ignored silently. */
function refuseStray({ password, seed }: ConnectionGiven, { kind }: Login): void {
  if (password !== undefined && kind !== 'password') {
    throw ruleError('--password', 'given without --user, NATS_USER or a context with a user');
  }
  if (seed !== undefined && kind !== 'jwt') {
    throw ruleError('--user-seed', 'given without --jwt, NATS_JWT or a context with a JWT');
  }
}

function ofFlags(given: ConnectionGiven): LoginFields {
  return { ...writtenIn('given', (field) => plainOf(given[field])), user: given.user };
}

/** In the environment, a user without a password is a token. natscli does the same. */
function ofEnvironment(env: Environment): LoginFields {
  const user = variable(env, 'NATS_USER');
  const written = writtenIn('env', (field) => variable(env, FIELDS[field].env));
  if (user === undefined) return written;
  if (written.password !== undefined) return { ...written, user };
  return { ...written, token: { what: 'NATS_USER', text: user } };
}

/** In a context, a user without a password has an empty password. */
function ofContext(context: NatsContext | null): LoginFields {
  if (context === null) return {};
  const where = `context ${context.name}: `;
  const written = writtenIn('context', (field) => context.text(FIELDS[field].context), where);
  return { ...written, user: context.text('user') };
}

function writtenIn(
  source: 'given' | 'env' | 'context',
  textOf: (field: Field) => string | undefined,
  where = '',
): LoginFields {
  const written: Partial<Record<Field, Written>> = {};
  for (const field of Object.keys(FIELDS) as Field[]) {
    const text = textOf(field);
    if (text !== undefined) written[field] = { what: `${where}${FIELDS[field][source]}`, text };
  }
  return written;
}

function plainOf(credential: Credential | undefined): string | undefined {
  return credential instanceof Secret ? credential.reveal() : credential;
}

/** Credentials in a url are taken literally, whatever they look like. */
function loginInUrl({ user, password }: Credentials): Login | null {
  if (user === undefined || password === undefined) return null;
  return { kind: 'password', user, password: { kind: 'text', what: 'url', text: password } };
}

function tokenInUrl({ token }: Credentials): Located | null {
  return token === undefined ? null : { kind: 'text', what: 'url', text: token };
}
