/** The address of a dependency as a service takes it: a URL, also for JDBC, or `host:port`. */
import { ruleError } from '../../../base/errors.js';

export interface Address {
  readonly host: string;
  readonly port: number;
  /** The scheme without its marks for TLS or a driver; `dependency` if there is none. */
  readonly kind: string;
  /** The same text for a listener on loopback. */
  readonly through: (port: number) => string;
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = {
  postgres: 5432,
  mysql: 3306,
  mariadb: 3306,
  sqlserver: 1433,
  mongodb: 27_017,
  redis: 6379,
  rediss: 6379,
  amqp: 5672,
  amqps: 5671,
  http: 80,
  https: 443,
};
/** A password may contain `@`, so the host follows the last one. */
const PARTS =
  /^(?<start>(?:(?:jdbc:)?(?<scheme>[a-z][\w+.-]*):\/\/)?(?:[^/?#]*@)?)(?<host>\[[\da-f:.]+\]|[\w.-]+)(?::(?<port>\d{1,5}))?(?<rest>[/?#;].*)?$/is;
const LENGTH_MAX = 8_192;
const PORT_MAX = 65_535;
const EXAMPLE = 'write one host, as in postgres://user@127.0.0.1:5432/shop or 127.0.0.1:6379';

/** The text appears in no error, because it may hold a password. Errors: usage. */
export function parseAddress(given: unknown): Address {
  const text = given instanceof URL ? given.href : given;
  if (typeof text !== 'string' || text === '')
    throw ruleError('dependency', `there is no address: ${EXAMPLE}`);
  const groups = text.length > LENGTH_MAX ? undefined : PARTS.exec(text.trim())?.groups;
  if (groups === undefined) throw ruleError('dependency', `this is no TCP address: ${EXAMPLE}`);
  const { start = '', host = '', rest = '' } = groups;
  const scheme = groups['scheme']?.toLowerCase().replace(/^postgresql/, 'postgres');
  const [plain] = scheme?.split('+') ?? [];
  const isLookedUp = scheme?.endsWith('+srv') === true;
  const known = plain !== undefined && Object.hasOwn(DEFAULT_PORTS, plain) && !isLookedUp;
  const port = Number(groups['port'] ?? (known ? DEFAULT_PORTS[plain] : 0));
  if (port < 1 || port > PORT_MAX)
    throw ruleError('dependency', `it has no valid port: ${EXAMPLE}`);
  // A certificate may name only one of the two.
  const loopback = host.toLowerCase() === 'localhost' ? host : '127.0.0.1';
  return {
    host: host.replace(/^\[|\]$/g, ''),
    port,
    kind: plain?.replace(/^(redis|http|amqp)s$/, '$1') ?? 'dependency',
    through: (own) => `${start}${loopback}:${own}${rest}`,
  };
}
