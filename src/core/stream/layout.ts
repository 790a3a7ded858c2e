/**
 * The byte layout of commands: what an origin delivers, what raft entries carry and what a store
 * keeps is one and the same encoding. Little-endian; every record starts at a multiple of 8.
 *
 *     offset size  field
 *          0    4  size of the record in bytes, padding included; a multiple of 8
 *          4    1  kind: 1 message, 2 skip, 3 skipRange, 4 reset, 5 identity
 *          5    1  zero
 *          6    2  message: bytes of subject; else zero
 *          8    8  expected: the store's last sequence that this command follows
 *     message
 *         16    8  timestamp, nanoseconds since 1970, signed
 *         24    4  bytes of headers
 *         28    4  bytes of payload
 *         32       subject, headers, payload, zeros up to the size
 *     skip (16 bytes): passes over expected + 1
 *     skipRange
 *         16    8  count: passes over expected + 1 … expected + count
 *     reset
 *         16    8  first: an empty store passes over expected + 1 … first - 1 and stores nothing
 *     identity
 *         16    8  created, nanoseconds since 1970, signed
 *         24    4  bytes of name
 *         28    4  zero
 *         32       name, zeros up to the size
 *
 * Sequences and counts are unsigned 64-bit on the wire and at most 2^53-1 in value, and no command
 * reaches beyond sequence 2^53-1. Strings are UTF-8. Fields marked as zero are not read.
 */
import { LockstepError } from '../../base/errors.js';
import { SEQ_MAX } from '../../base/limits.js';
import type { StoredMessage } from './types.js';

export const KIND_MESSAGE = 1;
export const KIND_SKIP = 2;
export const KIND_SKIP_RANGE = 3;
export const KIND_RESET = 4;
export const KIND_IDENTITY = 5;

export const SKIP_BYTES = 16;
export const RANGE_BYTES = 24;
export const FIXED_BYTES = 32;

const WORD = 4_294_967_296;
const HIGH_MAX = 0x1f_ffff;
export const SUBJECT_BYTES_MAX = 0xffff;

/** A DataView over the same bytes. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Reads an unsigned 64-bit value; throws badRecord above 2^53-1. */
export function readSafe(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  if (high > HIGH_MAX) throw badRecord(at, 'a number of at most 2^53-1');
  return high * WORD + view.getUint32(at, true);
}

/** Throws badRecord unless the value is a whole number from 0 to 2^53-1. */
function writeSafe(view: DataView, at: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw badRecord(at, 'a number from 0 to 2^53-1');
  view.setUint32(at, value % WORD, true);
  view.setUint32(at + 4, Math.floor(value / WORD), true);
}

/** Size of the record at `at`, padding included: the next one lies behind it. */
export function recordSize(view: DataView, at: number): number {
  return view.getUint32(at, true);
}

export function recordKind(view: DataView, at: number): number {
  return view.getUint8(at + 4);
}

/** The sequence that the command at `at` follows; a message's own is one higher. */
export function expectedOf(view: DataView, at: number): number {
  return readSafe(view, at + 8);
}

/** Whether the command at `at` has this kind and follows `last`. Called for every command. */
export function follows(view: DataView, at: number, kind: number, last: number): boolean {
  if (view.getUint8(at + 4) !== kind) return false;
  return view.getUint32(at + 12, true) * WORD + view.getUint32(at + 8, true) === last;
}

/** Of the message at `at`: nanoseconds since 1970. */
export function timestampOf(view: DataView, at: number): bigint {
  return view.getBigInt64(at + 16, true);
}

/** Of the skipRange at `at`: how many sequences it passes over. */
export function countOf(view: DataView, at: number): number {
  return readSafe(view, at + 16);
}

/** Of the reset at `at`: the first sequence that the stream will have. */
export function firstOf(view: DataView, at: number): number {
  return readSafe(view, at + 16);
}

/** Plain arithmetic: 32-bit operators would wrap lengths that add up to more than 2^31. */
function padded(size: number): number {
  return Math.ceil(size / 8) * 8;
}

export function messageSize(subject: number, headers: number, payload: number): number {
  return padded(FIXED_BYTES + subject + headers + payload);
}

export interface MessageFields {
  readonly seq: number;
  readonly timestamp: bigint;
  readonly subject: Uint8Array;
  readonly headers: Uint8Array;
  readonly payload: Uint8Array;
}

/**
 * Writes a message command at `at`; the bytes there must be zero. Returns the offset behind it.
 * Throws tooLarge for a subject of more than 65,535 bytes, badRecord for an invalid sequence.
 */
export function writeMessage(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  message: MessageFields,
): number {
  const { subject, headers, payload } = message;
  if (subject.length > SUBJECT_BYTES_MAX) {
    const found = `a subject of ${subject.length} bytes`;
    throw new LockstepError('tooLarge', `${found}, at most ${SUBJECT_BYTES_MAX} can be stored`);
  }
  const size = messageSize(subject.length, headers.length, payload.length);
  writeHead(view, at, size, KIND_MESSAGE, message.seq - 1);
  view.setUint16(at + 6, subject.length, true);
  view.setBigInt64(at + 16, message.timestamp, true);
  view.setUint32(at + 24, headers.length, true);
  view.setUint32(at + 28, payload.length, true);
  let offset = at + FIXED_BYTES;
  bytes.set(subject, offset);
  offset += subject.length;
  bytes.set(headers, offset);
  offset += headers.length;
  bytes.set(payload, offset);
  return at + size;
}

/** Writes skips that follow one another, the first one `expected`; all are checked as one range. */
export function writeSkips(view: DataView, start: number, expected: number, count: number): void {
  const last = expected + count - 1;
  if (!Number.isSafeInteger(expected) || expected < 0 || !Number.isSafeInteger(last)) {
    throw badRecord(start + 8, 'a number from 0 to 2^53-1');
  }
  let low = expected % WORD;
  let high = Math.floor(expected / WORD);
  const end = start + count * SKIP_BYTES;
  for (let at = start; at < end; at += SKIP_BYTES) {
    view.setUint32(at, SKIP_BYTES, true);
    view.setUint8(at + 4, KIND_SKIP);
    view.setUint32(at + 8, low, true);
    view.setUint32(at + 12, high, true);
    if (++low < WORD) continue;
    low = 0;
    high++;
  }
}

/** How many skips stand at `start` that follow one another, the first one `expected`. */
export function skipsInRow(view: DataView, start: number, expected: number, most: number): number {
  let count = 0;
  for (let at = start; count < most; at += SKIP_BYTES) {
    if (!follows(view, at, KIND_SKIP, expected + count)) break;
    count++;
  }
  return count;
}

/**
 * How many messages stand at `start` that follow one another, the first one `expected`. `starts`
 * receives the offset of each, and then the offset behind the last one.
 *
 * Every replica runs this loop for every message. It is a function of its own, because a new thread
 * compiles a small function much sooner.
 */
export function messagesInRow(
  view: DataView,
  start: number,
  expected: number,
  most: number,
  starts: Uint32Array,
): number {
  let at = start;
  let count = 0;
  for (; count < most && follows(view, at, KIND_MESSAGE, expected + count); count++) {
    starts[count] = at;
    at += recordSize(view, at);
  }
  starts[count] = at;
  return count;
}

export function writeSkipRange(
  view: DataView,
  at: number,
  expected: number,
  count: number,
): number {
  writeHead(view, at, RANGE_BYTES, KIND_SKIP_RANGE, expected);
  writeSafe(view, at + 16, count);
  return at + RANGE_BYTES;
}

export function writeReset(view: DataView, at: number, expected: number, first: number): number {
  writeHead(view, at, RANGE_BYTES, KIND_RESET, expected);
  writeSafe(view, at + 16, first);
  return at + RANGE_BYTES;
}

export function identitySize(name: Uint8Array): number {
  return padded(FIXED_BYTES + name.length);
}

export function writeIdentity(
  bytes: Uint8Array,
  view: DataView,
  at: number,
  identity: {
    readonly expected: number;
    readonly name: Uint8Array;
    readonly created: bigint;
  },
): number {
  const size = identitySize(identity.name);
  writeHead(view, at, size, KIND_IDENTITY, identity.expected);
  view.setBigInt64(at + 16, identity.created, true);
  view.setUint32(at + 24, identity.name.length, true);
  bytes.set(identity.name, at + FIXED_BYTES);
  return at + size;
}

function writeHead(view: DataView, at: number, size: number, kind: number, expected: number): void {
  view.setUint32(at, size, true);
  view.setUint8(at + 4, kind);
  writeSafe(view, at + 8, expected);
}

function badRecord(at: number, expected: string): LockstepError {
  return new LockstepError('badRecord', `record at byte ${at}: expected ${expected}`, {
    at,
    expected,
  });
}

/** The result of a walk over messages: their ends, and the bytes of the largest record. */
export interface MessagesFound {
  readonly first: number;
  readonly last: number;
  readonly largest: number;
}

/**
 * Checks that `bytes` hold exactly `count` message commands whose sequences rise; throws badRecord
 * otherwise. The leader checks each delivery of the origin once.
 */
export function validateMessages(bytes: Uint8Array, count: number): MessagesFound {
  const view = viewOf(bytes);
  let at = 0;
  let first = 0;
  let largest = 0;
  let previous = -1;
  for (let number = 0; number < count; number++) {
    const size = validateMessage(view, at, bytes.length - at);
    const expected = readSafe(view, at + 8);
    if (expected === SEQ_MAX) throw badRecord(at + 8, 'a sequence of at most 2^53-1');
    if (expected <= previous) throw badRecord(at + 8, 'a sequence above the one before');
    previous = expected;
    if (number === 0) first = expected + 1;
    if (size > largest) largest = size;
    at += size;
  }
  if (at !== bytes.length) throw badRecord(at, 'the end of the batch');
  return { first, last: previous + 1, largest };
}

/** Size of the message record at `at`; throws badRecord when it is malformed. */
function validateMessage(view: DataView, at: number, left: number): number {
  if (left < SKIP_BYTES) throw badRecord(at, 'another message');
  if (recordKind(view, at) !== KIND_MESSAGE) throw badRecord(at + 4, 'a message');
  const size = recordSize(view, at);
  if (size > left || size < FIXED_BYTES) throw badRecord(at, 'a size that fits the batch');
  const parts =
    view.getUint16(at + 6, true) + view.getUint32(at + 24, true) + view.getUint32(at + 28, true);
  const padding = size - FIXED_BYTES - parts;
  if (padding < 0 || padding > 7 || size % 8 !== 0)
    throw badRecord(at, 'a size that fits its parts');
  return size;
}

/** The parts of the message record at `at`, as views. Sequence and sizes are trusted. */
export function readMessage(bytes: Uint8Array, at: number): StoredMessage {
  const view = viewOf(bytes);
  const subject = at + FIXED_BYTES;
  const headers = subject + view.getUint16(at + 6, true);
  const payload = headers + view.getUint32(at + 24, true);
  return {
    seq: expectedOf(view, at) + 1,
    timestamp: timestampOf(view, at),
    subject: bytes.subarray(subject, headers),
    headers: bytes.subarray(headers, payload),
    payload: bytes.subarray(payload, payload + view.getUint32(at + 28, true)),
  };
}

/** The identity command at `at`: the name as UTF-8 bytes. */
export function readIdentity(
  bytes: Uint8Array,
  at: number,
): { readonly name: Uint8Array; readonly created: bigint } {
  const view = viewOf(bytes);
  const name = at + FIXED_BYTES;
  return {
    name: bytes.subarray(name, name + view.getUint32(at + 24, true)),
    created: view.getBigInt64(at + 16, true),
  };
}
