/**
 * The configuration file of a server that lockstep starts. The user's lines come first and ours
 * follow, because later lines win.
 */
import { relative, resolve } from 'node:path';
import { isOneLine } from '../../io/usage-errors.js';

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

/** Ports that a server got at its first start. The client's and the monitor's stay the same. */
export interface Ports {
  readonly client: number;
  readonly monitor: number;
  /** Port for routes; null: the server is alone, or not running. */
  readonly route: number | null;
}

export interface OurLines {
  readonly name: string;
  /** Folder of the configuration, the log and the store. */
  readonly dir: string;
  /** Null: no JetStream. */
  readonly store: Store | null;
  readonly membership: Membership | undefined;
  readonly ports: Ports;
}

/**
 * The address of a route that other servers learn. Nothing listens there. Otherwise a server that
 * learned of another from a third one would open a route around our proxies.
 */
const NOWHERE = '127.0.0.1:1';
const HOST = '127.0.0.1';
/** Comes before the user's lines, which may limit JetStream or not mention it. */
export const JETSTREAM_ON = 'jetstream: enabled';
/** The server's error if there are two store folders: ours, and one in the user's `jetstream`. */
export const TWO_STORES = "Duplicate 'store_dir' configuration";
/** Prefix of an error about the configuration. The lines after it report more of them. */
const SAYS = 'nats-server: ';
/** Prefix of a later fatal error, in the log. */
const FATAL = /^.* \[FTL\] /;

/** Where JetStream keeps its streams. */
export interface Store {
  readonly dir: string;
  /** False: the user's `jetstream` names a folder, so all of it is replaced. */
  readonly keepsLimits: boolean;
}

/**
 * Our lines. They are the same at each reload, because ports cannot change in one. A server reads
 * keys in any order, so every name of a setting gets the value.
 */
export function ourLines({ name, dir, store, membership, ports }: OurLines): string[] {
  const { client, monitor } = ports;
  return [
    `server_name: ${name}`,
    `listen: "${HOST}:${client}", host: "${HOST}", net: "${HOST}", port: ${client}`,
    `http: "${HOST}:${monitor}", http_port: ${monitor}, monitor_port: ${monitor}`,
    'http_base_path: "", log_file: "", logfile: ""',
    `ports_file_dir: ${quoted(dir)}`,
    ...(store === null ? [] : [storeLine(store)]),
    ...(membership === undefined ? [] : clusterLines(membership)),
  ];
}

function storeLine({ dir, keepsLimits }: Store): string {
  const line = `store_dir: ${quoted(dir)}`;
  return keepsLimits ? line : `jetstream { ${line} }`;
}

function clusterLines({ cluster, routes, noAdvertise = false }: Membership): string[] {
  return [
    `cluster { name: ${cluster}, listen: "${HOST}:-1", cluster_advertise: "${NOWHERE}"`,
    ...(noAdvertise ? ['  no_advertise: true'] : []),
    `  routes: [${routes.map(quoted).join(', ')}] }`,
  ];
}

/** Quotes text for the configuration. */
function quoted(text: string): string {
  return `"${text}"`;
}

/** Whether a configuration can contain this path. Its syntax has no escapes there. */
export function isNameable(file: string): boolean {
  return isOneLine(resolve(file)) && !resolve(file).includes('"');
}

/**
 * The line that includes a user's file in its own folder. The files that it includes are then
 * found, and errors have its own line numbers.
 */
export function includeLine(dir: string, file: string): string {
  return `include ${quoted(includedFrom(dir, file))}`;
}

/** A server resolves the path relative to the file that includes it. */
function includedFrom(dir: string, file: string): string {
  return relative(resolve(dir), resolve(file));
}

/**
 * Returns in one line why a server refuses the user's file, with the file's name as the user wrote
 * it: `c.conf:3: 'Unexpected EOF'`, `c.conf:2:1: unknown field "x"`.
 *
 * @param log  everything that the server printed
 */
export function refusalIn(log: string, dir: string, file: string): string {
  const lines = log.trimEnd().split(/\s*\n/);
  const at = lines.findLastIndex((line) => line.startsWith(SAYS));
  const said = at === -1 ? [lines.at(-1)!.replace(FATAL, '')] : lines.slice(at);
  return said
    .join('; ')
    .replace(SAYS, '')
    .replace(`error parsing include file '${includedFrom(dir, file)}', `, `${file}: `)
    .replace(/: Parse error on line (\d+): /, ':$1: ')
    .replaceAll(resolve(file), file);
}

/** By default a server in lame-duck mode waits 10 s before it closes its first client. */
export const SHORT_LAME_DUCK = 'lame_duck_grace_period: "1s"\n';

export const SYSTEM_USER = 'system';

/** Accounts with JetStream and one user each, and a system account. All share the password. */
export function accountsConfig(
  accounts: readonly (readonly [name: string, user: string])[],
  password: string,
): string {
  const users = (user: string): string => `users: [{ user: ${user}, password: "${password}" }]`;
  const lines = accounts.map(([name, user]) => `  ${name}: { jetstream: enabled, ${users(user)} }`);
  const system = `  SYS: { ${users(SYSTEM_USER)} }`;
  return ['accounts {', ...lines, system, '}', 'system_account: SYS', ''].join('\n');
}
