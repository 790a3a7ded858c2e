/**
 * Combines flags, the environment and a context into connection settings. For each setting, the
 * first of these that has a value wins (for credentials, see login.ts). If a server is named, a
 * context that is only selected is ignored, because its credentials are for its own servers.
 */
import { LockstepError } from '../../base/errors.js';
import { Secret } from '../../base/secret.js';
import { parsePositiveDuration } from '../../base/units.js';
import { parseServerUrl, type ConnectionGiven } from './options.js';
import { subjectsOf, type SubjectsGiven } from './subjects.js';
import { variable, type Environment } from '../../io/environment.js';
import { readContext, selectedContext, type NatsContext } from './contexts.js';
import { pathOf } from './credential-sources.js';
import { resolveLogin, type Who } from './login.js';

/** How the user sets what an error advises. */
export type SettingNames = Readonly<Record<'authority' | 'certificate' | 'credentials', string>>;

export interface Settings extends Who {
  /** Urls without credentials, at least one. */
  readonly servers: readonly string[];
  /** True: the addresses that a server announces are ignored. */
  readonly isFixed?: boolean;
  /** Paths of files. */
  readonly tlsCert: string | null;
  readonly tlsKey: string | null;
  readonly tlsCa: string | null;
  readonly tlsFirst: boolean;
  /** Prefix of JetStream's API, such as $JS.API or $JS.hub.API. */
  readonly apiPrefix: string;
  readonly inboxPrefix: string | null;
  readonly timeoutMs: number;
  /** Default: the flags of the commands. */
  readonly names?: SettingNames;
}

const SERVER_DEFAULT = 'nats://127.0.0.1:4222';
const TIMEOUT_DEFAULT_MS = 5_000;
/**
 * Names in errors about plans made by hand. Flags and files were checked before, by their own
 * names.
 */
const GIVEN = {
  jsDomain: 'JetStream domain',
  jsApiPrefix: 'JetStream API prefix',
  inboxPrefix: 'inbox prefix',
};
const TLS = {
  tlsCert: { name: 'NATS_CERT', field: 'cert', what: 'TLS certificate' },
  tlsKey: { name: 'NATS_KEY', field: 'key', what: 'TLS key' },
  tlsCa: { name: 'NATS_CA', field: 'ca', what: 'TLS authority' },
} as const;
/** Values that mean no proxy, as in natscli. */
export const NO_PROXY = ['none', 'NONE', '-'];
export const PROXY_REFUSED =
  'lockstep connects without a proxy: forward a port of the server, or leave it out with none';

/**
 * Errors: usage, with the name of the flag, the variable or the context.
 *
 * @param variables  where env://NAME and $NAME are looked up; `env` has natscli's own settings
 */
export function resolveSettings(
  given: ConnectionGiven,
  env: Environment,
  variables: Environment = env,
): Settings {
  const url = variable(env, 'NATS_URL');
  const environment: ConnectionGiven = url === undefined ? {} : parseServerUrl('NATS_URL', url);
  const named = given.servers?.length ? given.servers : (environment.servers ?? []);
  const context = contextFor(given, env, named.length > 0);
  refuseProxy(given, env, context);
  const contextUrl = context?.text('url');
  const fromContext: ConnectionGiven =
    contextUrl === undefined ? {} : parseServerUrl(`context ${context!.name}: url`, contextUrl);
  const subjects = subjectsOf(given, GIVEN);
  const ofContext = context === null ? {} : subjectsOfContext(context);
  const servers = named.length > 0 ? named : (fromContext.servers ?? []);
  const who = resolveLogin({
    given,
    env,
    context,
    variables,
    // Credentials in a url are for the servers of that url.
    envUrl: given.servers?.length ? {} : environment,
    contextUrl: named.length > 0 ? {} : fromContext,
  });
  return {
    ...who,
    servers: servers.length > 0 ? servers : [SERVER_DEFAULT],
    ...tlsOf(given, env, context, variables),
    apiPrefix: apiPrefixOf(subjects, ofContext),
    inboxPrefix: subjects.inboxPrefix ?? ofContext.inboxPrefix ?? null,
    timeoutMs: given.timeoutMs ?? timeoutOf(env),
  };
}

/**
 * Settings of a context alone, because flags and environment belong to another connection. Errors:
 * usage.
 */
export function settingsOfContext(context: string, env: Environment, timeoutMs?: number): Settings {
  const given = timeoutMs === undefined ? { context } : { context, timeoutMs };
  return resolveSettings(given, { XDG_CONFIG_HOME: env['XDG_CONFIG_HOME'] }, env);
}

/**
 * Settings for our own servers. No variable and no context applies, and no other address is used.
 * Errors: usage.
 */
export function settingsFor(
  servers: readonly string[],
  { password, ...given }: Omit<ConnectionGiven, 'password'> & { readonly password?: string } = {},
): Settings {
  const secret = password === undefined ? {} : { password: new Secret(password) };
  const settings = resolveSettings({ ...given, ...secret, servers, noContext: true }, {});
  return { ...settings, isFixed: true };
}

function contextFor(
  given: ConnectionGiven,
  env: Environment,
  serverNamed: boolean,
): NatsContext | null {
  const named =
    given.context ?? (given.noContext === true ? undefined : variable(env, 'NATS_CONTEXT'));
  if (named !== undefined) return readContext(named, env);
  if (given.noContext === true || serverNamed) return null;
  const selected = selectedContext(env);
  return selected === null ? null : readContext(selected, env);
}

/** Refuses a proxy. A direct connection would reach another server, or none. */
function refuseProxy(given: ConnectionGiven, env: Environment, context: NatsContext | null): void {
  if (given.noProxy === true) return;
  const proxy = variable(env, 'NATS_SOCKS_PROXY');
  if (proxy !== undefined && NO_PROXY.includes(proxy)) return;
  if (proxy !== undefined) throw new LockstepError('usage', `NATS_SOCKS_PROXY: ${PROXY_REFUSED}`);
  if (context?.text('socks_proxy') === undefined) return;
  throw new LockstepError('usage', `context ${context.name}: socks_proxy: ${PROXY_REFUSED}`);
}

function tlsOf(
  given: ConnectionGiven,
  env: Environment,
  context: NatsContext | null,
  variables: Environment,
): Pick<Settings, 'tlsCert' | 'tlsKey' | 'tlsCa' | 'tlsFirst'> {
  const file = (flag: 'tlsCert' | 'tlsKey' | 'tlsCa'): string | null => {
    const { name, field, what } = TLS[flag];
    const own = given[flag];
    if (own !== undefined) return pathOf({ what, text: own }, variables);
    const ofEnv = variable(env, name);
    if (ofEnv !== undefined) return pathOf({ what: name, text: ofEnv }, variables);
    const text = context?.text(field);
    if (text === undefined) return null;
    return pathOf({ what: `context ${context!.name}: ${field}`, text }, variables);
  };
  const tls = {
    tlsCert: file('tlsCert'),
    tlsKey: file('tlsKey'),
    tlsCa: file('tlsCa'),
    tlsFirst: given.tlsFirst ?? context?.tlsFirst ?? false,
  };
  if ((tls.tlsCert === null) === (tls.tlsKey === null)) return tls;
  const missing = tls.tlsCert === null ? 'certificate' : 'key';
  throw new LockstepError('usage', `TLS: a ${missing} is missing: they belong together`);
}

function subjectsOfContext(context: NatsContext): SubjectsGiven {
  const where = `context ${context.name}: `;
  return subjectsOf(
    {
      jsDomain: context.text('jetstream_domain'),
      jsApiPrefix: context.text('jetstream_api_prefix'),
      inboxPrefix: context.text('inbox_prefix'),
    },
    {
      jsDomain: `${where}jetstream_domain`,
      jsApiPrefix: `${where}jetstream_api_prefix`,
      inboxPrefix: `${where}inbox_prefix`,
    },
  );
}

function apiPrefixOf({ jsDomain, jsApiPrefix }: SubjectsGiven, context: SubjectsGiven): string {
  if (jsDomain !== undefined && jsApiPrefix !== undefined) {
    throw new LockstepError('usage', 'a JetStream domain and an API prefix: give one of them');
  }
  if (jsApiPrefix !== undefined) return jsApiPrefix;
  if (jsDomain !== undefined) return `$JS.${jsDomain}.API`;
  if (context.jsDomain !== undefined && context.jsApiPrefix !== undefined) {
    const text = 'the context has jetstream_domain and jetstream_api_prefix: leave one of them out';
    throw new LockstepError('usage', text);
  }
  if (context.jsApiPrefix !== undefined) return context.jsApiPrefix;
  return context.jsDomain === undefined ? '$JS.API' : `$JS.${context.jsDomain}.API`;
}

function timeoutOf(env: Environment): number {
  const text = variable(env, 'NATS_TIMEOUT');
  return text === undefined ? TIMEOUT_DEFAULT_MS : parsePositiveDuration('NATS_TIMEOUT', text);
}
