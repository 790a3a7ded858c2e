/**
 * Groups the differences in an object store's stream by object. A bucket keeps an object as chunks
 * on a subject of their own, and an entry that names the object. An object that is put again gets a
 * new subject. Upstream: ADR-20; nats.go, object.go.
 */
import { attempt } from '../base/errors.js';
import { objectOf } from '../base/json.js';
import { messagesOf, subjectOf } from '../nats/jetstream/batches.js';
import { batchesOf, openReader } from '../nats/jetstream/stream-reader.js';
import type { StoredMessage } from '../core/stream/types.js';
import { countOf } from '../core/stream/ranges.js';
import { pendingOnSubjects } from './backlog.js';
import type { MirrorComparison } from './comparison.js';
import type { ObjectFinding } from './result.js';
import type { Reads, Side, Sides } from './resolve-streams.js';
import { headOf, messagesAt, pacedWindows } from './single-reads.js';

type Kind = ObjectFinding['kind'];

export interface ObjectFindings {
  readonly objects: readonly ObjectFinding[];
  /** Whether there are more differences than were examined. */
  readonly hasMore: boolean;
}

/** The content of an entry. */
interface Entry {
  readonly name: string;
  readonly nuid: string | null;
  readonly chunks: number | null;
}

/** Sequences of one kind and object. */
interface Group {
  readonly kind: Kind;
  readonly bucket: string;
  readonly nuid: string | null;
  entry: Entry | null;
  readonly seqs: number[];
  readonly chunkSeqs: number[];
}

const BUCKET = 'OBJ_';
const SUBJECT = /^\$O\.([^.]+)\.([CM])\.(.+)$/;
/** Differences come first, because a `kept` message is not a fault. */
const KINDS: readonly Kind[] = ['missing', 'changed', 'beyond', 'kept'];
/** The maximum number of sequences to examine, over all kinds. */
export const SEQUENCES_MAX = 1_000;
/** The maximum number of entries to read in search of the names of chunks. */
const ENTRIES_MAX = 100_000;
/**
 * Positions are looked up if at most this many chunks of an object differ, and for at most
 * `OBJECTS_MAX` objects.
 */
const CHUNKS_MAX = 10;
const OBJECTS_MAX = 50;

/** Returns no findings for a stream that is not an object store. Errors: timeout, originRefused. */
export async function objectsOf(
  asked: Reads,
  { differences, explained }: MirrorComparison,
  kinds = KINDS,
): Promise<ObjectFindings> {
  const { sides, facts } = asked;
  if (!facts.origin.name.startsWith(BUCKET)) return { objects: [], hasMore: false };
  const groups = new Map<string, Group>();
  let left = SEQUENCES_MAX;
  for (const kind of kinds) {
    const ranges = kind === 'kept' ? explained.ranges(kind) : differences.ranges(kind);
    for await (const seqs of pacedWindows(asked, headOf(ranges, Math.max(0, left)))) {
      const messages = await messagesAt(asked, holderOf(kind), seqs);
      for (const message of messages) if (message !== null) take(groups, kind, message);
    }
    left -= countOf(ranges);
  }
  await nameAll([...groups.values()], asked);
  const objects: ObjectFinding[] = [];
  for (const [at, each] of [...groups.values()].entries()) {
    const chunks = at < OBJECTS_MAX ? await placesOf(each, sides[holderOf(each.kind)]) : [];
    objects.push(findingOf(each, chunks));
  }
  return { objects, hasMore: left < 0 };
}

/** The side that holds the messages of this kind. */
function holderOf(kind: Kind): keyof Sides {
  return kind === 'kept' || kind === 'beyond' ? 'mirror' : 'origin';
}

function take(groups: Map<string, Group>, kind: Kind, message: StoredMessage): void {
  const [, bucket = '', what, token = ''] = SUBJECT.exec(subjectOf(message)) ?? [];
  if (what === undefined) return;
  const entry = what === 'M' ? entryOf(message, token) : null;
  const nuid = what === 'C' ? token : (entry?.nuid ?? null);
  const key = JSON.stringify([kind, bucket, nuid ?? `M.${token}`]);
  const found = groups.get(key) ?? { kind, bucket, nuid, entry: null, seqs: [], chunkSeqs: [] };
  groups.set(key, found);
  found.seqs.push(message.seq);
  found.entry ??= entry;
  if (what === 'C') found.chunkSeqs.push(message.seq);
}

/** An entry with an unknown format still has its name in its subject. */
function entryOf({ payload }: StoredMessage, token: string): Entry {
  const entry = attempt((): unknown => JSON.parse(Buffer.from(payload).toString()));
  const { name, nuid, chunks } = objectOf(entry);
  return {
    name: typeof name === 'string' ? name : Buffer.from(token, 'base64url').toString(),
    nuid: typeof nuid === 'string' ? nuid : null,
    chunks: Number.isSafeInteger(chunks) ? (chunks as number) : null,
  };
}

/** Looks for the entries of chunks at the origin, then at the mirror, which keeps older ones. */
async function nameAll(groups: readonly Group[], asked: Reads): Promise<void> {
  for (const side of ['origin', 'mirror'] as const) {
    const unnamed = groups.filter(({ entry }) => entry === null);
    if (unnamed.length === 0) return;
    const entries = await entriesOf(asked, side, unnamed);
    for (const each of unnamed) each.entry = entries.get(each.nuid ?? '') ?? null;
  }
}

/** The entries of the wanted objects, by nuid. */
async function entriesOf(
  { sides, facts, bytesPerSecond, load }: Reads,
  side: 'origin' | 'mirror',
  wanted: readonly Group[],
): Promise<Map<string, Entry>> {
  const { access, stream } = sides[side];
  const nuids = new Set(wanted.map(({ nuid }) => nuid));
  const subjects = [...new Set(wanted.map(({ bucket }) => `$O.${bucket}.M.>`))];
  const found = new Map<string, Entry>();
  const bounds = { from: 1, to: facts[side].state.last_seq, bytesPerSecond };
  const reader = await openReader(access, { stream, ...bounds, subjects, load, replica: null });
  const before = load.messages;
  for await (const batch of batchesOf(reader)) {
    for (const message of messagesOf(batch)) {
      const entry = entryOf(message, subjectOf(message).split('.').at(-1)!);
      if (entry.nuid !== null && nuids.has(entry.nuid)) found.set(entry.nuid, entry);
    }
    if (load.messages - before >= ENTRIES_MAX) break;
  }
  return found;
}

/**
 * The chunks lie in order on their subject, so the number of later ones gives a chunk's position.
 */
async function placesOf(
  { bucket, nuid, entry, chunkSeqs }: Group,
  { access, stream }: Side,
): Promise<number[]> {
  const of = entry?.chunks ?? 0;
  if (of === 0 || nuid === null || chunkSeqs.length > CHUNKS_MAX) return [];
  const places: number[] = [];
  for (const seq of chunkSeqs) {
    const subject = `$O.${bucket}.C.${nuid}`;
    places.push(of + 1 - (await pendingOnSubjects(access.api, stream, seq, [subject])));
  }
  // If this side lacks chunks too, the positions are wrong and are left out.
  return places.every((place) => place >= 1) ? places : [];
}

function findingOf(
  { kind, bucket, nuid, entry, seqs, chunkSeqs }: Group,
  chunks: number[],
): ObjectFinding {
  return {
    kind,
    bucket,
    nuid,
    name: entry?.name ?? null,
    count: seqs.length,
    first: seqs[0]!,
    last: seqs.at(-1)!,
    entry: seqs.length > chunkSeqs.length,
    chunks,
    of: entry?.chunks ?? null,
  };
}
