/** Messages as readers return them: in batches of records, with their headers as raw bytes. */
import { sumOf } from '../../base/collections.js';
import {
  messageSize,
  readMessage,
  recordSize,
  viewOf,
  writeMessage,
} from '../../core/stream/layout.js';
import type { RecordSlice } from '../../core/stream/records.js';
import type { StoredMessage } from '../../core/stream/types.js';

/** The amount read. Bytes are those of subjects, headers and payloads. */
export interface Load {
  messages: number;
  bytes: number;
}

/** Messages of a stream as records of src/core/stream/layout.ts, in rising order of sequence. */
export interface ReadBatch extends RecordSlice {
  readonly last: number;
  /** Bytes of subjects, headers and payloads. */
  readonly size: number;
  /** Messages that follow these, as the server reported with the last one. */
  readonly pending: number;
}

/** @param messages  one or more */
export function batchOf(messages: readonly StoredMessage[], pending = 0): ReadBatch {
  const room = sumOf(messages, ({ subject, headers, payload }) =>
    messageSize(subject.length, headers.length, payload.length),
  );
  const bytes = new Uint8Array(room);
  const view = viewOf(bytes);
  let at = 0;
  for (const message of messages) at = writeMessage(bytes, view, at, message);
  const size = sumOf(messages, contentSize);
  return { bytes, count: messages.length, size, last: messages.at(-1)!.seq, pending };
}

export function* messagesOf({ bytes }: ReadBatch): Generator<StoredMessage> {
  const view = viewOf(bytes);
  for (let at = 0; at < bytes.length; at += recordSize(view, at)) yield readMessage(bytes, at);
}

export function contentSize({ subject, headers, payload }: StoredMessage): number {
  return subject.length + headers.length + payload.length;
}

export function subjectOf({ subject }: StoredMessage): string {
  return Buffer.from(subject).toString();
}

/** Parses headers: `NATS/1.0`, then `Name: value`, line by line. */
export function headerPairs(text: string): (readonly [name: string, value: string])[] {
  const [, ...lines] = text.split('\r\n');
  return lines.flatMap((line) => {
    const colon = line.indexOf(':');
    return colon < 1 ? [] : [[line.slice(0, colon), line.slice(colon + 1).trim()] as const];
  });
}
