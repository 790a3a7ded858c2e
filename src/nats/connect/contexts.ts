/**
 * Contexts of natscli: named connection settings under $XDG_CONFIG_HOME/nats (default ~/.config).
 * `context.txt` names the selected context, and `context/NAME.json` holds each one. A context can
 * also be given by the path of its file. Lockstep reads these files and never writes them. Source:
 * jsm.go 0.5.1, natscontext.
 */
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { attempt, LockstepError } from '../../base/errors.js';
import { isObject, textOf } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { namesIn } from '../../io/directory.js';
import { readInput } from '../../io/input-file.js';
import { readText } from '../../io/source.js';
import { accountHome, variable, type Environment } from '../../io/environment.js';

/** The connection fields of a context file. natscli writes "" for a field that is not set. */
export interface NatsContext {
  readonly name: string;
  text(field: ContextText): string | undefined;
  readonly tlsFirst: boolean;
}

const TEXTS = [
  'url',
  'token',
  'user',
  'password',
  'creds',
  'nkey',
  'user_jwt',
  'user_seed',
  'cert',
  'key',
  'ca',
  'jetstream_domain',
  'jetstream_api_prefix',
  'inbox_prefix',
  'nsc',
  'socks_proxy',
  'windows_cert_store',
] as const;
type ContextText = (typeof TEXTS)[number];

/** Fields that lockstep does not support. It refuses them rather than ignore them silently. */
const UNSUPPORTED = {
  nsc: 'lockstep does not run nsc: `nsc generate creds` writes a file to name as creds',
  windows_cert_store: 'lockstep reads no certificate store: name PEM files as cert, key and ca',
} as const;

/** The name of the selected context; null: none is selected. */
export function selectedContext(env: Environment): string | null {
  return attempt(() => readInput(join(configDir(env), 'context.txt')).trim() || null);
}

/** Errors: usage, with the names of the known contexts. */
export function readContext(name: string, env: Environment): NatsContext {
  if (name.endsWith('.json') && existsSync(name)) {
    return contextIn(plain(basename(name, '.json')), name);
  }
  const dir = join(configDir(env), 'context');
  const known = contextsIn(dir);
  if (known.includes(name)) return contextIn(name, join(dir, `${name}.json`));
  const others = known.length === 0 ? `there are none in ${dir}` : `known: ${known.join(', ')}`;
  throw new LockstepError('usage', `context ${plain(name)} not found; ${others}`);
}

function contextIn(name: string, file: string): NatsContext {
  const fields = fieldsOf(name, file);
  for (const field of TEXTS) checkType(name, field, fields.get(field), 'string');
  checkType(name, 'tls_first', fields.get('tls_first'), 'boolean');
  const context: NatsContext = {
    name,
    text: (field) => textOf(fields.get(field)) || undefined,
    tlsFirst: fields.get('tls_first') === true,
  };
  for (const [field, why] of Object.entries(UNSUPPORTED)) {
    if (context.text(field as ContextText) === undefined) continue;
    throw new LockstepError('usage', `context ${name}: ${field}: ${why}`);
  }
  return context;
}

/** The error does not repeat the value, which may be a secret. */
function checkType(name: string, field: string, value: unknown, type: 'string' | 'boolean'): void {
  if (value === undefined || value === null || typeof value === type) return;
  const expected = type === 'string' ? 'text' : 'true or false';
  throw new LockstepError('usage', `context ${name}: ${field} is not ${expected}`);
}

/** Field names in lower case, because natscli ignores their case. */
function fieldsOf(name: string, file: string): ReadonlyMap<string, unknown> {
  const text = readText(`context ${name}`, file, readInput);
  // The parser's message is not shown, because it could repeat a secret.
  const fields = attempt((): unknown => JSON.parse(text));
  if (isObject(fields)) {
    return new Map(Object.entries(fields).map(([key, value]) => [key.toLowerCase(), value]));
  }
  const why = text.trim() === '' ? 'is empty' : 'is not a context of natscli';
  throw new LockstepError('usage', `context ${name}: ${plain(file)} ${why}`);
}

function contextsIn(dir: string): string[] {
  const files = namesIn(dir).filter((file) => file.endsWith('.json'));
  return files.map((file) => file.slice(0, -'.json'.length)).sort();
}

function configDir(env: Environment): string {
  return join(variable(env, 'XDG_CONFIG_HOME') ?? join(accountHome(), '.config'), 'nats');
}
