/**
 * The sources in a stream's configuration, and which of its messages came from each. Upstream:
 * stream.go, composeIName; events.go, getHash.
 */
import { createHash } from 'node:crypto';
import { getOrInsert } from '../../base/collections.js';
import { LockstepError } from '../../base/errors.js';
import { listOf, numberOf, objectOf, textOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import type { SourceHeader } from './source-header.js';
import { mirrorSource, type StreamFacts, type MirrorSource } from '../stream-facts.js';

export interface Source {
  readonly mirror: MirrorSource;
  /** Its name and its filters, as the header of each copy has them. */
  readonly index: string;
  readonly rules: string;
  /** Tells apart several sources that name the same stream; undefined: it is the only one. */
  readonly label: string | undefined;
  /** Whether a copy came from this source. */
  readonly owns: (header: SourceHeader) => boolean;
}

/** What the target's server reports about a source. */
export interface SourceStatus {
  /** The source's last sequence that was stored; 0: none, or a server before 2.15. */
  readonly seq: number;
  /** Whether nothing above `seq` was stored. */
  readonly isExact: boolean;
  readonly isConnected: boolean;
  readonly lag: number;
  readonly error: string | null;
}

/** An idle source sends a heartbeat each second. Upstream: stream.go, sourceHealthCheckInterval. */
const SILENT_NS = 10e9;

/** @param origin  the name of one source; null: all. Errors: usage, if there is no such source. */
export function sourcesOf({ name, config }: StreamFacts, origin: string | null): Source[] {
  const all = listOf(config['sources']);
  const chosen = all.filter((source) => origin === null || source['name'] === origin);
  if (chosen.length === 0) {
    const names = plain(all.map((source) => textOf(source['name'])).join(', '));
    throw new LockstepError('usage', `--origin: ${origin} is not a source of ${name}: ${names}`);
  }
  return chosen.map((source) => {
    const mirror = mirrorSource(source, config);
    const [index, rules] = [asLatin1(indexOf(source)), asLatin1(rulesOf(source))];
    const isRepeated = all.filter((other) => isOfStream(other, mirror)).length > 1;
    const label = isRepeated ? labelOf(mirror) : undefined;
    const alike = all.filter(
      (other) => other['name'] === mirror.name && rulesOf(other) === rulesOf(source),
    );
    // Versions of the server differ in the hashes, so these count only where they are needed.
    const nameIn = (text: string): string => (alike.length > 1 ? text : text.split(':')[0]!);
    const owns = (header: SourceHeader): boolean =>
      nameIn(header.index) === nameIn(index) && (header.rules ?? rules) === rules;
    return { mirror, index, rules, label, owns };
  });
}

/** Returns a function that finds the item whose source a copy came from; null: none. */
export function routerOf<T>(
  items: readonly T[],
  sourceOf: (item: T) => Source,
): (header: SourceHeader) => T | null {
  const known = new Map<string, Map<string | null, T | null>>();
  return (header) => {
    const byRules = getOrInsert(known, header.index, () => new Map());
    return getOrInsert(
      byRules,
      header.rules,
      () => items.find((item) => sourceOf(item).owns(header)) ?? null,
    );
  };
}

export function statusOf(
  { mirror, rules }: Source,
  { sourceStates, retention }: StreamFacts,
): SourceStatus {
  const found = sourceStates.filter(
    (each) => isOfStream(each, mirror) && asLatin1(rulesOf(each)) === rules,
  );
  // The list is unordered, and does not tell apart sources that differ only in their consumer.
  const seq = found.length === 1 ? numberOf(found[0]!['seq']) : 0;
  const error = found
    .map((each) => textOf(objectOf(each['error'])['description']))
    .find((text) => text !== '');
  const isHeard = ({ active }: Json): boolean =>
    numberOf(active) >= 0 && numberOf(active) < SILENT_NS;
  return {
    seq,
    // An interest stream does not record the messages that it skipped.
    isExact: seq > 0 && retention !== 'interest',
    isConnected: found.length > 0 && error === undefined && found.every(isHeard),
    lag: found.reduce((most, { lag }) => Math.max(most, numberOf(lag)), 0),
    error: error === undefined ? null : plain(error),
  };
}

function isOfStream(source: Json, { name, externalApi }: MirrorSource): boolean {
  return (
    source['name'] === name && textOf(objectOf(source['external'])['api']) === (externalApi ?? '')
  );
}

function labelOf({ filters, transforms, consumer }: MirrorSource): string {
  const renamed = transforms.map(({ src, dest }) => (dest === '' ? src : `${src} as ${dest}`));
  const fedBy = consumer === null ? [] : [`consumer ${consumer.name}`];
  return [...filters, ...renamed, ...fedBy].join(', ') || '>';
}

function asLatin1(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** The filters and transforms as the header writes them: several are joined by form feeds. */
function rulesOf(source: Json): string {
  const pairs = listOf(source['subject_transforms']);
  if (pairs.length === 0) return `${textOf(source['filter_subject']) || '>'} >`;
  const joined = (field: string): string =>
    pairs.map((pair) => textOf(pair[field]) || '>').join('\f');
  return `${joined('src')} ${joined('dest')}`;
}

function indexOf(source: Json): string {
  const { external, consumer } = source;
  const through = external === undefined ? '' : `:${hashOf(textOf(objectOf(external)['api']))}`;
  const by = consumer === undefined ? '' : `:C=${hashOf(textOf(objectOf(consumer)['name']))}`;
  return `${textOf(source['name'])}${through}${by}`;
}

const DIGITS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

function hashOf(text: string): string {
  const bytes = createHash('sha256').update(text).digest().subarray(0, 8);
  return [...bytes].map((byte) => DIGITS[byte % DIGITS.length]).join('');
}
