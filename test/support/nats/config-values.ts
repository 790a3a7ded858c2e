/** Parsed configurations as plain values, and as the digest that a nats-server prints. */
import { createHash } from 'node:crypto';
import { parseConfig } from '../../../src/nats/config/parse.js';
import { isBlock, isList, type Block, type Value } from '../../../src/nats/config/values.js';
import { CONFIG_ENV } from './config-text.js';

export function readerOf(files: Readonly<Record<string, string>>): (path: string) => string {
  return (path) => {
    if (Object.hasOwn(files, path)) return files[path]!;
    throw Object.assign(new Error('missing'), { code: 'ENOENT' });
  };
}

export function parsed(text: string, files: Readonly<Record<string, string>> = {}): Block {
  const source = { text, name: 'nats.conf', dir: '.' };
  return parseConfig(source, { env: CONFIG_ENV, readFile: readerOf(files) });
}

export function plainValue(value: Value): unknown {
  if (isList(value)) return value.map(plainValue);
  if (!isBlock(value)) return value;
  return Object.fromEntries([...value].map(([key, setting]) => [key, plainValue(setting.value)]));
}

/** Upstream: conf/parse.go, configDigest. */
export function digestOf(block: Block): string {
  const json = `${goJson(block)}\n`;
  return `sha256:${createHash('sha256').update(json).digest('hex')}`;
}

function goJson(value: Value): string {
  if (isList(value)) return `[${value.map(goJson).join(',')}]`;
  if (isBlock(value)) {
    const keys = [...value.keys()].sort((a, b) => Buffer.from(a).compare(Buffer.from(b)));
    return `{${keys.map((key) => `${goJson(key)}:${goJson(value.get(key)!.value)}`).join(',')}}`;
  }
  if (typeof value === 'string') {
    const escape = (found: string): string =>
      `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`;
    return JSON.stringify(value).replace(/[<>&\u2028\u2029]/g, escape);
  }
  if (typeof value !== 'object') return String(value);
  if ('unset' in value) return `unset ${value.unset}`;
  if (value.literal.endsWith('Z')) return goJson(value.literal);
  return Object.is(Number(value.literal), -0) ? '-0' : String(Number(value.literal));
}
