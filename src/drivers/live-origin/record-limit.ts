/**
 * Checks whether the replicas of a run can store every message of a stream. If the server accepts
 * larger messages than a replica does, their sizes are read before anything starts.
 */
import { LockstepError } from '../../base/errors.js';
import { RECORD_BYTES_MAX } from '../../base/limits.js';
import { messageSize } from '../../core/stream/layout.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import { messagesOf } from '../../nats/jetstream/batches.js';
import type { StreamDescription } from '../../nats/jetstream/descriptions.js';
import { payloadSizeIn } from '../../nats/jetstream/large-messages.js';
import { batchesOf, openReader } from '../../nats/jetstream/stream-reader.js';

/**
 * Only this many messages of a longer stream are checked. Otherwise a run would start minutes
 * later.
 */
const LOOKED_AT_MAX = 1_000_000;

/** Errors: usage, with the first message that is too large; timeout; originRefused. */
export async function refuseLargeMessages(
  access: JetStreamAccess,
  { name, first, last, bytes }: StreamDescription,
): Promise<void> {
  if (Math.min(access.payloadMax, bytes) <= RECORD_BYTES_MAX) return;
  const range = { from: first, to: last, replica: null, bytesPerSecond: null };
  const reader = await openReader(access, { stream: name, ...range, headersOnly: true });
  for await (const batch of batchesOf(reader)) {
    for (const { seq, subject, headers } of messagesOf(batch)) {
      const size = messageSize(subject.length, headers.length, payloadSizeIn(headers));
      if (size > RECORD_BYTES_MAX) throw tooLarge(name, seq, size);
    }
    if (reader.load.messages > LOOKED_AT_MAX) return;
  }
}

function tooLarge(stream: string, seq: number, size: number): LockstepError {
  const text =
    `stream ${stream} has a message of ${size} bytes at ${seq}: replicas of a run store ` +
    `${RECORD_BYTES_MAX} at most; lockstep verify reads larger ones`;
  return new LockstepError('usage', text);
}
