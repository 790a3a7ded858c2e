/** The bytes that the messages of a stream count toward its `max_bytes`. */
import { maxOf } from '../base/collections.js';
import { hasSources, isInMemory } from './config.js';
import { bytesOf, type Published } from './ledger.js';
import { MARKER_BYTES, RECORD_BYTES } from './limits.js';
import type { Weights } from './misreports.js';
import { recordBytesIn } from './source-counts.js';
import type { TestedStream } from './stream.js';

export function weightsIn(stream: TestedStream): Weights {
  const { config, origins, subjectOf, sizes, hasMarkers } = stream;
  const record = RECORD_BYTES[isInMemory(config) ? 'memory' : 'file'];
  const least = (message: Published): number =>
    (sizes.get(message) ?? message.size) + Buffer.byteLength(subjectOf(message) ?? '') + record;
  const most = hasSources(config)
    ? recordBytesIn(stream.periods(0)[0]!, subjectOf)
    : (message: Published): number => bytesOf(message, subjectOf(message)) + record;
  const all = [stream, ...origins].flatMap(({ ledger }) => ledger.messages);
  // In a stream with sources, a marker also gets the header that names its source.
  const marker = hasMarkers ? MARKER_BYTES + maxOf(all.slice(0, 1).map(most)) : 0;
  return { least, most, largest: maxOf([0, marker, ...all.map(most)]) };
}
