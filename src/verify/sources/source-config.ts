/**
 * The sources in a stream's configuration, and which of its messages came from each. Upstream:
 * stream.go, composeIName; events.go, getHash.
 */
import { createHash } from 'node:crypto';
import { LockstepError } from '../../base/errors.js';
import { listOf, objectOf, textOf, type Json } from '../../base/json.js';
import { plain } from '../../base/one-line.js';
import { SourceLives, type IsWanted } from './sourced-messages.js';
import { mirrorSource, type StreamFacts, type MirrorSource } from '../stream-facts.js';

export interface Source {
  readonly mirror: MirrorSource;
  readonly isWanted: IsWanted;
  readonly lives: SourceLives;
}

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
    return { mirror, isWanted: wantedBy(source, all), lives: new SourceLives() };
  });
}

/**
 * If several sources have the same name, for example in two domains, the message header tells them
 * apart.
 */
function wantedBy(source: Json, all: readonly Json[]): IsWanted {
  const [name, rules] = [textOf(source['name']), rulesOf(source)];
  const isAlone =
    all.filter((other) => other['name'] === name && rulesOf(other) === rules).length < 2;
  const index = indexOf(source);
  return (sourced) =>
    sourced.stream === name &&
    (sourced.rules === null || sourced.rules === rules) &&
    (isAlone || sourced.index === index);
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
