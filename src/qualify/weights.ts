/** The bytes that the messages of a stream count toward its `max_bytes`. */
import { maxOf } from '../base/collections.js';
import { hasSources, isInMemory } from './config.js';
import { bytesOf, SIZE_MIN, type Published } from './ledger.js';
import { HEADER_LENGTH_BYTES, MARKER_BYTES, RECORD_BYTES } from './limits.js';
import type { Weights } from './misreports.js';
import { recordBytesIn } from './source-counts.js';
import type { TestedStream } from './stream.js';

export function weightsIn(stream: TestedStream): Weights {
  const { config, sent, subjectOf, sizes, hasMarkers } = stream;
  const record = RECORD_BYTES[isInMemory(config) ? 'memory' : 'file'];
  const least = (message: Published): number =>
    (sizes.get(message) ?? message.size) + Buffer.byteLength(subjectOf(message) ?? '') + record;
  const unread = hasSources(config)
    ? recordBytesIn(stream.periods(0)[0]!, subjectOf)
    : (message: Published): number => bytesOf(message, subjectOf(message)) + record;
  // Only a reading shows the header that names a source.
  const sourced = (message: Published): number =>
    least(message) + HEADER_LENGTH_BYTES + (message.headerBytes ?? 0);
  const named = hasSources(config)
    ? maxOf([0, ...sent.slice(0, 1).map((each) => unread(each) - each.size)])
    : 0;
  const marker = hasMarkers ? MARKER_BYTES + named : 0;
  const largest = maxOf([marker, ...sent.map(unread)]);
  return {
    least,
    most: hasSources(config) ? sourced : unread,
    marker,
    smallest: record + SIZE_MIN,
    largest,
  };
}
