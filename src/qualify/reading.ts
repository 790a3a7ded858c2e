/** Reads the messages of a stream from one server, and tells what the reading has shown. */
import type { SeqRange } from '../core/stream/types.js';
import type { JetStreamAccess } from '../nats/jetstream/access.js';
import { messagesOf } from '../nats/jetstream/batches.js';
import { withRetries } from '../nats/jetstream/retry.js';
import { batchesOf, openReader } from '../nats/jetstream/stream-reader.js';
import type { Checked } from './check.js';
import { isQueue } from './config.js';
import { foundInStore, type Published } from './ledger.js';
import type { Copy } from './losses.js';
import { goneAt } from './sightings.js';
import type { TestedStream } from './stream.js';
import type { Seen } from './workloads/workload.js';

/**
 * A consumer would change a work queue or an interest stream, so their leader is asked for each
 * message. Errors: timeout, originRefused.
 *
 * @param markers  gets the subjects of the delete markers, by sequence
 */
export async function readCopy(
  access: JetStreamAccess,
  { name: stream, config, identify }: TestedStream,
  server: string,
  { first: from, last }: SeqRange,
  markers?: Map<number, string>,
): Promise<Copy['held']> {
  const held = new Map<number, Published | null>();
  if (last < from) return held;
  const byRequests = isQueue(config);
  const firstNow = async (): Promise<number> =>
    (await withRetries(() => access.api.stream(stream))).first;
  const goneBelow = byRequests ? await firstNow() : 0;
  const request = { stream, replica: server, from, to: last, bytesPerSecond: null, byRequests };
  const reader = await openReader(access, { ...request, ignoresPending: true });
  for await (const batch of batchesOf(reader)) {
    for (const stored of messagesOf(batch)) {
      const found = foundInStore(stored);
      const message = identify({ ...found, server });
      if (message === undefined) markers?.set(stored.seq, found.subject);
      else held.set(stored.seq, message);
    }
  }
  if (!byRequests) return held;
  // What expires between two requests would look like a hole after an older message.
  const first = await firstNow();
  return new Map([...held].filter(([seq]) => seq >= first || seq < goneBelow));
}

/** Null: no copy was read. */
export function seenIn(
  copies: readonly Copy[],
  { found, removedMs, expiredMs }: Checked,
  { ledger, watch, places, markers }: TestedStream,
): Seen | null {
  const fullest = copies.toSorted((one, other) => other.held.size - one.held.size)[0];
  if (fullest === undefined) return null;
  const seqOf = (message: Published): number | null =>
    message.seq ?? found.get(message) ?? places.seqOf(message);
  const isAcknowledged = (seq: number): boolean => ledger.acknowledged.has(seq);
  const passedMs = (seqs: readonly number[]): [string, number[]][] =>
    Array.from(watch.sightings, ([server, own]) => [server, goneAt(seqs, own)]);
  return {
    copies,
    held: fullest.held,
    seqOf,
    found,
    isAcknowledged,
    passedMs,
    mayHold: (server, atMs) => watch.mayHold(server, atMs),
    markers,
    removedMs,
    expiredMs,
  };
}
