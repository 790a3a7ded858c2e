/**
 * Fills storage blocks before the faults. A short run at an ordinary rate stays within its first
 * block, where a server has no index to recover and no block to remove.
 */
import { minOf } from '../base/collections.js';
import { numberOf } from '../base/json.js';
import { refuseIfEnded } from '../io/waits.js';
import { isInMemory, isQueue, limitOf, refusingLimits, FULL } from './config.js';
import { SIZE_MIN } from './ledger.js';
import type { TestedStream } from './stream.js';
import { CALM_WORK } from './untested.js';

const MIB = 1_048_576;
/** The largest block of a server, and a little more. Upstream: filestore.go, maxBlockSize. */
const BLOCK_BYTES = 9 * MIB;
const SIZE_MAX = MIB / 4;
/** `max_msg_size` and `max_payload` also count a message's subject or headers. */
const SIZE_RESERVE = 512;
const STREAM_MESSAGES_MAX = 30_000;
const RUN_BYTES_MAX = 256 * MIB;
/** A single batch may time out on a busy machine. */
const FAILURES_MAX = 3;
const BATCH = { messages: 100, bytes: MIB };

export interface FillOptions {
  readonly payloadMax: number;
  /** The full blocks of a stream, from the files of the server that has the fewest. */
  readonly blocksOf: (stream: string) => number;
  readonly signal: AbortSignal;
}

/** Goes as far as the limits of each stream allow. Errors: interrupted. */
export async function fillBlocks(
  streams: readonly TestedStream[],
  options: FillOptions,
): Promise<void> {
  const { blocksOf, signal } = options;
  let bytesLeft = RUN_BYTES_MAX;
  for (const stream of streams) {
    const { name, origin, config, publisher, fillBlocks: blocks } = stream;
    if (origin !== null || isInMemory(config) || isQueue(config)) continue;
    const mirrors = streams.filter((each) => each.origins.includes(stream));
    const { size, messages } = roomOf(stream, mirrors, options);
    const isUnique = numberOf(config['max_msgs_per_subject']) > 0;
    let left = Math.min(messages, Math.floor(bytesLeft / size));
    let failures = 0;
    const { length: earlier } = stream.ledger.messages;
    while (left > 0 && blocksOf(name) < blocks) {
      refuseIfEnded(signal);
      const length = Math.min(left, BATCH.messages, Math.ceil(BATCH.bytes / size));
      const isStored = await publisher.fill(length, size, isUnique);
      bytesLeft -= length * size;
      left -= length;
      if (!isStored) stream.untested.push(CALM_WORK);
      if (!isStored && ++failures === FAILURES_MAX) break;
    }
    const sent = stream.ledger.messages.slice(earlier);
    const full = sent.length === 0 ? 0 : blocksOf(name);
    const perBlock = Math.ceil(sent.length / full);
    if (full > 0) stream.filling = { size, sent, perBlock, family: [stream, ...mirrors] };
  }
}

/** A stream or mirror that refuses messages when it is full keeps half its room for the load. */
function roomOf(
  origin: TestedStream,
  mirrors: readonly TestedStream[],
  { payloadMax }: FillOptions,
): { size: number; messages: number } {
  const family = [origin, ...mirrors];
  const least = (key: string, shareOf: (stream: TestedStream) => number): number =>
    minOf(family.map((each) => limitOf(each.config, key) * shareOf(each)));
  const share = (stream: TestedStream): number =>
    refusingLimits(stream.config).has(FULL) ? 0.5 : stream === origin ? 1 : Infinity;
  const bytes = Math.min(least('max_bytes', share), (origin.fillBlocks + 1) * BLOCK_BYTES);
  const largest =
    Math.min(
      payloadMax,
      least('max_msg_size', () => 1),
    ) - SIZE_RESERVE;
  const size = Math.floor(Math.max(SIZE_MIN, Math.min(SIZE_MAX, largest, bytes / 16)));
  const messages = Math.min(
    STREAM_MESSAGES_MAX,
    least('max_msgs', share),
    bytes / (size + SIZE_RESERVE),
  );
  return { size, messages: Math.floor(messages) };
}
