/**
 * Paths in a scenario file are relative to that file. A file that exists only in the current folder
 * is found, too.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { plain } from '../base/one-line.js';
import { STANDARD_INPUT } from '../io/source.js';

type Fields = Readonly<Record<string, unknown>>;

/** Keys of an origin that name a file. */
const FILES: ReadonlyMap<string, readonly string[]> = new Map([
  ['natsGaps', ['file', 'info']],
  ['module', ['path']],
]);
/** Keys that may name a file, or hold a name, a location or a credential. */
const PERHAPS: ReadonlyMap<string, readonly string[]> = new Map([
  ['nats', ['context', 'creds', 'nkey', 'tlsCert', 'tlsKey', 'tlsCa']],
]);

/** Lines that were printed already: a command may read its scenario more than once. */
const told = new Set<string>();

/** Turns paths relative to the scenario file into paths that work in the current folder. */
export function withOwnPaths(raw: unknown, file: string): unknown {
  const folder = file === STANDARD_INPUT ? '.' : dirname(file);
  if (!isFields(raw) || resolve(folder) === resolve('.')) return raw;
  const { origin, streams } = raw;
  if (Array.isArray(streams))
    return { ...raw, streams: streams.map((stream: unknown) => withOwnInfo(stream, folder)) };
  if (!isFields(origin)) return raw;
  const kinds = Object.entries(origin).map(([kind, fields]) => {
    const names = FILES.get(kind) ?? PERHAPS.get(kind) ?? [];
    if (!isFields(fields)) return [kind, fields] as const;
    const located = Object.entries(fields).map(([name, value]) => {
      const isPath = typeof value === 'string' && names.includes(name) && mayBePath(name, value);
      return [name, isPath ? locate(folder, value, FILES.has(kind)) : value] as const;
    });
    return [kind, Object.fromEntries(located)] as const;
  });
  return { ...raw, origin: Object.fromEntries(kinds) };
}

function withOwnInfo(stream: unknown, folder: string): unknown {
  if (!isFields(stream) || typeof stream['info'] !== 'string') return stream;
  return { ...stream, info: locate(folder, stream['info'], true) };
}

/**
 * @param isFile  the path is always a file: if there is none, it is missing next to the scenario
 */
function locate(folder: string, path: string, isFile: boolean): string {
  if (path === '' || path === STANDARD_INPUT || isAbsolute(path)) return path;
  const own = join(folder, path);
  const isHere = existsSync(path);
  if (!isPlainFile(own)) return isFile && !isHere ? own : path;
  if (isHere) tell(`${plain(own)} is read, not ${plain(path)} in the current folder`);
  return own;
}

/** The name of a natscli context is not a path; a file with a context ends in `.json`. */
function mayBePath(key: string, value: string): boolean {
  return key !== 'context' || value.endsWith('.json');
}

function isPlainFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

function tell(text: string): void {
  if (told.has(text)) return;
  told.add(text);
  process.stderr.write(`lockstep: ${text}\n`);
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
