/**
 * Presents the messages that a stream took from one source as a copy of that source. A header of
 * each message names the source and the sequence there. Upstream: stream.go, streamAndSeq and
 * composeIName.
 */
import { batchOf, messagesOf, type ReadBatch } from '../../nats/jetstream/batches.js';
import type { StoredMessage } from '../../core/stream/types.js';
import type { MessageSource } from '../merge.js';
import { headerOf } from '../record-compare.js';

const SOURCE = 'Nats-Stream-Source';
const SOURCE_LINE = /^Nats-Stream-Source:.*\r\n/im;

export interface Sourced {
  readonly stream: string;
  /** The stream's name, with hashes of its domain and of the consumer that feeds it. */
  readonly index: string;
  /** The sequence in the source. */
  readonly seq: number;
  /** The filters and their destinations; null: an old server did not write them. */
  readonly rules: string | null;
}

/** Null: the message did not come from a source. */
export function sourcedOf(headers: Uint8Array): Sourced | null {
  const text = headerOf(headers, SOURCE);
  const [name = '', seq = '', filter, destination] = (text ?? '').split(' ');
  if (!/^\d{1,16}$/.test(seq)) return null;
  const rules = filter === undefined ? null : `${filter} ${destination ?? ''}`;
  return { stream: name.split(':')[0]!, index: name, seq: Number(seq), rules };
}

export type IsWanted = (sourced: Sourced) => boolean;

/**
 * Detects where the sequences of one source start again at a lower number. The source was recreated
 * by then.
 */
export class SourceLives {
  /** The sequence in the gathering stream at which the source's latest life starts. */
  from = 0;
  count = 0;
  /** Messages from earlier lives of the source. */
  before = 0;
  first = 0;
  last = 0;

  add(at: number, seq: number): void {
    if (this.count === 0 || seq <= this.last) {
      this.before += this.count;
      this.count = 0;
      this.from = at;
      this.first = seq;
    }
    this.count++;
    this.last = seq;
  }
}

/** Returns the wanted messages with the source's own sequences and without the source header. */
export function asCopy(reader: MessageSource, isWanted: IsWanted): MessageSource {
  return mapped(reader, (message) => {
    const sourced = sourcedOf(message.headers);
    if (sourced === null || !isWanted(sourced)) return [];
    return [{ ...withoutSource(message), seq: sourced.seq }];
  });
}

/**
 * Returns the messages of a source without the header that names its own sources. A stream that
 * takes them replaces that header. Upstream: stream.go, processInboundSourceMsg.
 */
export function asSource(reader: MessageSource): MessageSource {
  return mapped(reader, (message) => [withoutSource(message)]);
}

function mapped(
  reader: MessageSource,
  map: (one: StoredMessage) => StoredMessage[],
): MessageSource {
  const next = async (): Promise<ReadBatch | null> => {
    for (let batch = await reader.next(); batch !== null; batch = await reader.next()) {
      const messages = [...messagesOf(batch)].flatMap(map);
      if (messages.length > 0) return batchOf(messages);
    }
    return null;
  };
  return { next };
}

function withoutSource(message: StoredMessage): StoredMessage {
  const text = Buffer.from(message.headers).toString('latin1').replace(SOURCE_LINE, '');
  return { ...message, headers: Buffer.from(text, 'latin1') };
}
