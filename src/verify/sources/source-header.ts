/**
 * The header with which a stream marks each message that it copied from a source. Upstream:
 * stream.go, genSourceHeader and streamAndSeq.
 */
import type { StoredMessage } from '../../core/stream/types.js';

const LINE_START = '\r\nNats-Stream-Source:';
const EMPTY_BLOCK = 'NATS/1.0\r\n\r\n';
const FIELDS =
  /\r\nNats-Stream-Source: *([^ \r]+) (\d{1,16})(?: ([^ \r]+ [^ \r]+)(?: ([^ \r]+))?[^\r]*)?(?=\r\n)/;
const NO_HEADERS = new Uint8Array(0);
/** The identity of the source, which servers append from 2.15 on, and the spaces between fields. */
const TRAILER_BYTES = 13;

/** Its texts are Latin-1, which keeps one character per byte. */
export interface SourceHeader {
  /** The source's name, with hashes of its domain and of the consumer that feeds the stream. */
  readonly index: string;
  /** The sequence in the source. */
  readonly seq: number;
  /** The filters and their destinations; null: an old server did not write them. */
  readonly rules: string | null;
  /** The subject in the source; null: an old server did not write it. */
  readonly subject: string | null;
  /** The message's other headers. */
  readonly rest: Uint8Array;
}

/** Null: the message did not come from a source. */
export function parseSourceHeader(headers: Uint8Array): SourceHeader | null {
  if (headers.length === 0) return null;
  const text = Buffer.from(headers.buffer, headers.byteOffset, headers.length).toString('latin1');
  const match = FIELDS.exec(text);
  if (match === null) return null;
  const { length } = match[0];
  const rest =
    text.length - length === EMPTY_BLOCK.length
      ? NO_HEADERS
      : Buffer.from(text.slice(0, match.index) + text.slice(match.index + length), 'latin1');
  return {
    index: match[1]!,
    seq: Number(match[2]),
    rules: match[3] ?? null,
    subject: match[4] ?? null,
    rest,
  };
}

/** A source may have sources itself. Its own header is replaced when the message is copied. */
export function withoutSourceHeader(message: StoredMessage): StoredMessage {
  const header = parseSourceHeader(message.headers);
  return header === null ? message : { ...message, headers: header.rest };
}

/** The most bytes that the header adds to a message of the source. */
export function sourceHeaderBytes(
  { seq, subject, headers }: StoredMessage,
  { index, rules }: Readonly<Record<'index' | 'rules', string>>,
): number {
  const fields = index.length + String(seq).length + rules.length + subject.length;
  return (
    (headers.length === 0 ? EMPTY_BLOCK.length : 0) + LINE_START.length + fields + TRAILER_BYTES
  );
}
