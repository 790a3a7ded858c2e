/** Builds the configuration of every server that lockstep starts. */
import { join } from 'node:path';
import { isJetStreamOff, MEMORY_RESOLVER, settingsOfLines, type SealedConfig } from './seal.js';
import { blockOf, isBlock, isList, type Block, type Setting, type Value } from './values.js';

/** A server's place in a cluster. */
export interface Membership {
  readonly cluster: string;
  /** Name of the server in the cluster. */
  readonly name: string;
  /** Where the other servers can be reached. */
  readonly routes: readonly string[];
  /** Clients learn of no other server, because they have to go through our proxies. */
  readonly noAdvertise?: boolean;
}

export interface ServerPlan {
  readonly name: string;
  /** The only folder in which the server writes. */
  readonly dir: string;
  readonly ports: { readonly client: number; readonly monitor: number };
  readonly jetStream: boolean;
  readonly membership: Membership | undefined;
  /** The settings of a user's file. */
  readonly file: SealedConfig['settings'] | undefined;
  /** The calling program's own lines. Each replaces the same setting of the file. */
  readonly lines: string;
  /** They are added to those of the file. */
  readonly tags: readonly string[];
}

const HOST = '127.0.0.1';
/** Folders inside that of the server. */
export const STORE_DIR = 'store';
export const JWT_DIR = 'jwt';
/**
 * The address of a route that other servers learn. Nothing listens there. Otherwise a server that
 * learned of another from a third one would open a route around our proxies.
 */
const NOWHERE = `${HOST}:1`;

/** Errors: usage, if the lines cannot be read. */
export function buildConfig(plan: ServerPlan): Block {
  const { name, dir, ports, membership } = plan;
  const own = settingsOfLines(plan.lines, dir);
  const config = new Map(plan.file);
  const set = (values: Readonly<Record<string, Value>>): void => {
    for (const [key, setting] of blockOf(values)) config.set(key, setting);
  };
  const extend = (key: string, values: Readonly<Record<string, Value>>): void => {
    const given = config.get(key);
    const value = new Map([...settingsIn(given), ...blockOf(values)]);
    config.set(key, { value, place: given?.place ?? null });
  };
  // A certificate can name an OCSP responder, and an operator can name an account server.
  if (config.has('tls')) set({ ocsp: false });
  if (config.has('operator') && !config.has('resolver')) set({ resolver: MEMORY_RESOLVER });
  if (isBlock(config.get('resolver')?.value)) extend('resolver', { dir: join(dir, JWT_DIR) });
  if (membership === undefined) config.delete('cluster');
  else extend('cluster', clusterSettings(membership));
  for (const [key, setting] of own)
    if (key !== 'cluster' || membership === undefined) config.set(key, setting);
  set({
    server_name: name,
    listen: `${HOST}:${ports.client}`,
    http: `${HOST}:${ports.monitor}`,
    ports_file_dir: dir,
  });
  if (plan.jetStream || (config.has('jetstream') && !isJetStreamOff(config)))
    extend('jetstream', { enabled: true, store_dir: join(dir, STORE_DIR) });
  const tags = tagsOf(config, plan);
  if (tags.length > 0) set({ server_tags: tags });
  return config;
}

function settingsIn(setting: Setting | undefined): Block {
  return isBlock(setting?.value) ? setting.value : new Map();
}

function clusterSettings(membership: Membership): Record<string, Value> {
  const { cluster, routes, noAdvertise = false } = membership;
  const addresses = { listen: `${HOST}:-1`, cluster_advertise: NOWHERE, routes };
  return { name: cluster, ...addresses, no_advertise: noAdvertise };
}

/** With `unique_tag`, replicas go only to servers that differ in that tag. */
function tagsOf(config: Block, { name, tags }: ServerPlan): Value[] {
  const given = config.get('server_tags')?.value ?? [];
  const all = [...(isList(given) ? given : [given]), ...tags];
  const unique = settingsIn(config.get('jetstream')).get('unique_tag')?.value;
  const prefix = typeof unique === 'string' ? unique.trim().toLowerCase() : '';
  if (prefix === '') return all;
  const isOther = (tag: Value): boolean =>
    typeof tag !== 'string' || !tag.trim().toLowerCase().startsWith(prefix);
  return [...all.filter(isOther), `${prefix}${name}`];
}
