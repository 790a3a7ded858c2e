/**
 * The byte layout of a journal on disk, version 3. A journal is a folder of segments, 00000001.log
 * and so on. A segment is a head followed by writes. Numbers are little-endian, and every write
 * starts at a multiple of 8. After the last write the file ends or holds only zeros.
 *
 *     offset size  field of a segment's head
 *          0    8  "lockstep"
 *          8    4  version of the format: 3; 2 has no memberships, 1 no cuts either
 *         12    4  zero
 *         16    8  number of the segment
 *         24    8  salt: a random number
 *         32    8  xxh64 of the 32 bytes before
 *
 *     offset size  field of a write
 *          0    8  xxh64 of the next 48 bytes; seed: the segment's salt plus the write's offset
 *          8    8  xxh64 of what follows these 56 bytes; seed: the number of the write
 *         16    8  number of the write: 1, 2, 3, … over all segments
 *         24    8  number of the last write that was synced when this one was written
 *         32    8  term
 *         40    4  bytes of the whole write, a multiple of 8
 *         44    4  cuts and entries
 *         48    4  bytes of the vote
 *         52    4  zero
 *         56       vote in UTF-8, zeros up to a multiple of 8
 *                  for each cut or entry: term 8, index 8, commands 4, bytes 4, kind 4,
 *                  bytes of a cut's membership 4
 *                  the bytes of each of them, then zeros up to the size of the write
 *
 * Kinds are 0 noop, 1 batch, 2 config, 3 cut, 4 cut with commands. The bytes of a cut are its hash
 * 8, the index before its commands 8, its membership, and the commands. A cut without a membership
 * has the founders. base/membership.ts encodes memberships. Cuts come before entries.
 *
 * Entries replace all earlier entries from the first new index on. Because of the salt, a message
 * that itself contains a journal is not mistaken for a write.
 */
import { pushAll } from '../../base/collections.js';
import { LockstepError } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { decodeMembership, encodeMembership } from '../../base/membership.js';
import type { CutWrite, Entry, Persist } from '../raft/types.js';

const FORMAT_VERSION = 3;
export const SEGMENT_HEAD_BYTES = 40;
/** Size of a write's head, the part that has its own checksum. */
export const WRITE_HEAD_BYTES = 56;

const MAGIC = 'lockstep';
const ENTRY_HEAD_BYTES = 32;
const ENTRY_KINDS = ['noop', 'batch', 'config'] as const;
const KIND_CUT = 3;
const KIND_COMMANDS = 4;
const CUT_HEAD_BYTES = 16;
const WORD = 2 ** 32;
const ENCODER = new TextEncoder();

export interface SegmentHead {
  readonly number: number;
  readonly salt: bigint;
}

export interface WriteHead {
  readonly number: number;
  readonly synced: number;
  readonly size: number;
}

export type JournalWrite = Omit<Persist, 'ticket'> & Omit<WriteHead, 'size'>;

export function encodeSegmentHead({ number, salt }: SegmentHead, hasher: Hasher): Uint8Array {
  const bytes = new Uint8Array(SEGMENT_HEAD_BYTES);
  const view = new DataView(bytes.buffer);
  ENCODER.encodeInto(MAGIC, bytes);
  view.setUint32(8, FORMAT_VERSION, true);
  writeNumber(view, 16, number);
  view.setBigUint64(24, salt, true);
  view.setBigUint64(32, hasher.hash64(bytes.subarray(0, 32)), true);
  return bytes;
}

/**
 * Returns null if the segment was never begun. Errors: usage, if the file is not a lockstep
 * journal, is damaged or was written by a later version.
 */
export function readSegmentHead(
  bytes: Uint8Array,
  file: string,
  hasher: Hasher,
): SegmentHead | null {
  const head = bytes.slice(0, SEGMENT_HEAD_BYTES);
  if (head.every((byte) => byte === 0)) return null;
  const view = new DataView(head.buffer);
  const isOurs = new TextDecoder('latin1').decode(head.subarray(0, 8)) === MAGIC;
  if (!isOurs || head.length < 12) {
    throw new LockstepError('usage', `${file}: not a journal of lockstep`);
  }
  const version = view.getUint32(8, true);
  if (version > FORMAT_VERSION) {
    const text = `a later lockstep wrote it (format ${version}; this one reads ${FORMAT_VERSION})`;
    throw new LockstepError('usage', `${file}: ${text}`);
  }
  const isWhole = head.length === SEGMENT_HEAD_BYTES;
  if (!isWhole || view.getBigUint64(32, true) !== hasher.hash64(head.subarray(0, 32))) {
    throw new LockstepError('usage', `${file}: its first ${SEGMENT_HEAD_BYTES} bytes are damaged`);
  }
  return { number: readNumber(view, 16), salt: view.getBigUint64(24, true) };
}

/** Encodes a write for this offset of the segment, as parts to be written one after the other. */
export function encodeWrite(
  write: JournalWrite,
  { salt, at }: { readonly salt: bigint; readonly at: number },
  hasher: Hasher,
): Uint8Array[] {
  const items = write.cuts?.map(cutItem) ?? [];
  for (const entry of write.entries) items.push(entryItem(entry));
  const vote = encodeVote(write.vote);
  const heads = WRITE_HEAD_BYTES + padded(vote.length) + items.length * ENTRY_HEAD_BYTES;
  const bytes = new Uint8Array(heads);
  const view = new DataView(bytes.buffer);
  bytes.set(vote, WRITE_HEAD_BYTES);
  let end = heads;
  items.forEach((item, nth) => {
    writeItemHead(view, heads - (items.length - nth) * ENTRY_HEAD_BYTES, item);
    for (const part of item.parts) end += part.length;
  });
  const size = padded(end);
  writeNumber(view, 16, write.number);
  writeNumber(view, 24, write.synced);
  writeNumber(view, 32, write.term);
  view.setUint32(40, size, true);
  view.setUint32(44, items.length, true);
  view.setUint32(48, vote.length, true);
  const encoded: Uint8Array[] = [bytes.subarray(WRITE_HEAD_BYTES)];
  for (const { parts } of items) for (const part of parts) if (part.length > 0) encoded.push(part);
  view.setBigUint64(8, chained(encoded, BigInt(write.number), hasher), true);
  view.setBigUint64(0, headSum(bytes, salt, at, hasher), true);
  encoded[0] = bytes;
  if (size > end) encoded.push(new Uint8Array(size - end));
  return encoded;
}

/** Every write repeats its vote, and there are only as many votes as names of members. */
const encodedVotes = new Map<Persist['vote'], Uint8Array>();

function encodeVote(vote: Persist['vote']): Uint8Array {
  if (!encodedVotes.has(vote)) encodedVotes.set(vote, ENCODER.encode(vote ?? ''));
  return encodedVotes.get(vote)!;
}

/** Reads only the head of a write. Returns null if there is no head at this offset. */
export function readWriteHead(
  bytes: Uint8Array,
  at: number,
  salt: bigint,
  hasher: Hasher,
): WriteHead | null {
  if (at + WRITE_HEAD_BYTES > bytes.length) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, WRITE_HEAD_BYTES);
  const size = view.getUint32(40, true);
  // These checks are cheap and rule out nearly everything that is not a head.
  if (size < WRITE_HEAD_BYTES || size % 8 !== 0 || view.getUint32(52, true) !== 0) return null;
  const head = bytes.subarray(at, at + WRITE_HEAD_BYTES);
  if (headSum(head, salt, at, hasher) !== view.getBigUint64(0, true)) return null;
  return { number: readNumber(view, 16), synced: readNumber(view, 24), size };
}

/**
 * Reads the write whose head was found at this offset. Its entries are views of `bytes`. Returns
 * null if the write is incomplete or damaged.
 */
export function readWrite(
  bytes: Uint8Array,
  at: number,
  head: WriteHead,
  hasher: Hasher,
): JournalWrite | null {
  if (at + head.size > bytes.length) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, head.size);
  const count = view.getUint32(44, true);
  const voteBytes = view.getUint32(48, true);
  const headsAt = WRITE_HEAD_BYTES + padded(voteBytes);
  let end = headsAt + count * ENTRY_HEAD_BYTES;
  if (end > head.size) return null;
  const body = [bytes.subarray(at + WRITE_HEAD_BYTES, at + end)];
  // A membership is parsed only after the checksum has vouched for it.
  const unchecked: (() => CutWrite)[] = [];
  const entries: Entry[] = [];
  for (let nth = 0; nth < count; nth++) {
    const entryAt = headsAt + nth * ENTRY_HEAD_BYTES;
    const length = view.getUint32(entryAt + 20, true);
    if (end + length > head.size) return null;
    const content = bytes.subarray(at + end, at + end + length);
    end += length;
    if (view.getUint32(entryAt + 24, true) < KIND_CUT) {
      if (length > 0) body.push(content);
      entries.push(readEntry(view, entryAt, content));
      continue;
    }
    const commandsAt = CUT_HEAD_BYTES + view.getUint32(entryAt + 28, true);
    if (length < commandsAt) return null;
    const parts = [content.subarray(0, commandsAt), content.subarray(commandsAt)] as const;
    pushAll(
      body,
      parts.filter((part) => part.length > 0),
    );
    unchecked.push(() => readCut(view, entryAt, parts[0], parts[1]));
  }
  if (chained(body, BigInt(head.number), hasher) !== view.getBigUint64(8, true)) return null;
  const vote = new TextDecoder().decode(
    bytes.slice(at + WRITE_HEAD_BYTES, at + WRITE_HEAD_BYTES + voteBytes),
  );
  const { number, synced } = head;
  const promise = { term: readNumber(view, 32), vote: vote === '' ? null : vote };
  return { number, synced, ...promise, cuts: unchecked.map((read) => read()), entries };
}

/** A cut or an entry, ready to be written. */
interface Item extends Pick<Entry, 'term' | 'index' | 'count'> {
  readonly kind: number;
  readonly parts: readonly Uint8Array[];
}

function entryItem({ term, index, kind, count, bytes }: Entry): Item {
  return { term, index, kind: ENTRY_KINDS.indexOf(kind), count, parts: [bytes] };
}

function cutItem({ term, index, hash, membership, from, commands }: CutWrite): Item {
  const members = membership === undefined ? [] : encodeMembership(membership);
  const head = new Uint8Array(CUT_HEAD_BYTES + members.length);
  head.set(members, CUT_HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setBigUint64(0, hash, true);
  writeNumber(view, 8, from);
  if (commands === null) return { term, index, kind: KIND_CUT, count: 0, parts: [head] };
  const { count, bytes } = commands;
  return { term, index, kind: KIND_COMMANDS, count, parts: [head, bytes] };
}

function writeItemHead(
  view: DataView,
  at: number,
  { term, index, count, kind, parts }: Item,
): void {
  writeNumber(view, at, term);
  writeNumber(view, at + 8, index);
  view.setUint32(at + 16, count, true);
  view.setUint32(
    at + 20,
    parts.reduce((sum, { length }) => sum + length, 0),
    true,
  );
  view.setUint32(at + 24, kind, true);
  if (kind >= KIND_CUT) view.setUint32(at + 28, parts[0]!.length - CUT_HEAD_BYTES, true);
}

function readCut(view: DataView, at: number, start: Uint8Array, bytes: Uint8Array): CutWrite {
  const head = new DataView(start.buffer, start.byteOffset, CUT_HEAD_BYTES);
  const members = start.subarray(CUT_HEAD_BYTES);
  const commands = { count: view.getUint32(at + 16, true), bytes };
  return {
    term: readNumber(view, at),
    index: readNumber(view, at + 8),
    hash: head.getBigUint64(0, true),
    membership: members.length === 0 ? undefined : decodeMembership(members),
    from: readNumber(head, 8),
    commands: view.getUint32(at + 24, true) === KIND_COMMANDS ? commands : null,
  };
}

function readEntry(view: DataView, at: number, bytes: Uint8Array): Entry {
  return {
    term: readNumber(view, at),
    index: readNumber(view, at + 8),
    kind: ENTRY_KINDS[view.getUint32(at + 24, true)]!,
    count: view.getUint32(at + 16, true),
    bytes,
  };
}

function headSum(head: Uint8Array, salt: bigint, at: number, hasher: Hasher): bigint {
  const seed = BigInt.asUintN(64, salt + BigInt(at));
  return hasher.hash64(head.subarray(8, WRITE_HEAD_BYTES), seed);
}

function chained(parts: readonly Uint8Array[], seed: bigint, hasher: Hasher): bigint {
  return parts.reduce((sum, part) => hasher.hash64(part, sum), seed);
}

function padded(size: number): number {
  return Math.ceil(size / 8) * 8;
}

function writeNumber(view: DataView, at: number, value: number): void {
  view.setUint32(at, value % WORD, true);
  view.setUint32(at + 4, Math.floor(value / WORD), true);
}

function readNumber(view: DataView, at: number): number {
  return Number(view.getBigUint64(at, true));
}
