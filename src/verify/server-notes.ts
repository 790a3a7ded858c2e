/**
 * Notes on what each server reports about its own copies of both streams, and on how far the origin
 * was delivered to mirrors. No result depends on them.
 */
import { getOrInsert } from '../base/collections.js';
import { objectOf, textOf } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { counted, countsText, grouped, listed } from '../base/text.js';
import type { Settings } from '../nats/connect/settings.js';
import { ServerCopies, type ServerCopy } from './server-copies.js';
import type { Facts, Sides } from './resolve-streams.js';

/**
 * Servers up to 2.12.1 do not list the consumers of mirrors, and 2.12.3 gives them random names.
 */
const OF_MIRRORS = 'JS_MIRROR_';

/** Returns lines. Errors: usage, if no server answers. */
export async function fetchServerNotes(
  settings: Settings,
  { origin, mirror }: Sides,
  facts: Facts,
): Promise<string[]> {
  await using copies = await ServerCopies.open(settings, mirror.access.signal);
  return serverNotes(
    facts,
    await copies.of(facts.origin, await origin.access.account()),
    await copies.of(facts.mirror, await mirror.access.account()),
  );
}

/** Returns lines. */
export function serverNotes(
  { origin, mirror }: Facts,
  ofOrigin: readonly ServerCopy[],
  ofMirror: readonly ServerCopy[],
): string[] {
  return [
    copiesText(origin.name, ofOrigin),
    copiesText(mirror.name, ofMirror),
    ...deliveredTexts(origin.name, ofOrigin),
  ];
}

/** `M by its servers: 1 to 20, 20 messages on n1 and n2; 1 to 20, 19 messages on n3: …` */
function copiesText(name: string, copies: readonly ServerCopy[]): string {
  if (copies.length === 0) return `${plain(name)}: no server that answers holds it`;
  const texts = countsOf(copies);
  const differ = texts.length > 1 ? ': they differed at that moment, --replicas compares them' : '';
  return `${plain(name)} by its servers: ${texts.join('; ')}${differ}`;
}

/** Servers with the same count share one text: `1 to 20, 20 messages on n1 and n2`. */
export function countsOf(copies: readonly Pick<ServerCopy, 'server' | 'state'>[]): string[] {
  const byState = new Map<string, string[]>();
  for (const { server, state } of copies) {
    getOrInsert(byState, countsText(state), () => []).push(server);
  }
  return [...byState].map(([state, servers]) => `${state} on ${plain(listed(servers))}`);
}

/** An empty list does not prove that no mirror reads the origin. */
function deliveredTexts(name: string, copies: readonly ServerCopy[]): string[] {
  const upTo = copies
    .flatMap(({ hiddenConsumers }) => hiddenConsumers)
    .filter((consumer) => textOf(consumer['name']).startsWith(OF_MIRRORS))
    .map((consumer) => Number(objectOf(consumer['delivered'])['stream_seq'] ?? 0));
  if (upTo.length === 0) return [];
  const where = listed(upTo.sort((one, other) => one - other).map(grouped));
  return [`${plain(name)} was delivered to ${counted(upTo.length, 'mirror')} up to ${where}`];
}
