/**
 * Reads single sequences of both streams from their leaders, and reports them to a comparison as a
 * merge would. It never uses direct get, because a mirror may answer that for its origin. Upstream:
 * stream.go, processDirectGetRequest.
 */
import { contentSize } from '../nats/jetstream/batches.js';
import { ByteRate } from '../nats/jetstream/byte-rate.js';
import { withRetries } from '../nats/jetstream/retry.js';
import type { SeqRange, StoredMessage } from '../core/stream/types.js';
import { span, type Ranges } from '../core/stream/ranges.js';
import type { MirrorComparison } from './comparison.js';
import type { Reads, Sides } from './resolve-streams.js';

/** Sequences requested concurrently from each stream. */
const AT_ONCE = 32;

/** Errors: timeout, originRefused. */
export async function readSingly(
  reads: Reads,
  ranges: Ranges,
  comparison: MirrorComparison,
): Promise<'ended' | 'paused'> {
  for await (const seqs of pacedWindows(reads, ranges)) {
    if (reads.pause()) return 'paused';
    const [ofOrigin, ofMirror] = await Promise.all([
      messagesAt(reads, 'origin', seqs),
      messagesAt(reads, 'mirror', seqs),
    ]);
    for (const [at, seq] of seqs.entries()) {
      const origin = comparison.selection.selected(ofOrigin[at] ?? null);
      const mirror = ofMirror[at] ?? null;
      if (origin !== null && mirror !== null) comparison.unlike(0, origin, mirror);
      else if (origin !== null) comparison.missing(0, origin);
      else if (mirror !== null) comparison.extra(0, mirror);
      comparison.passed(seq);
    }
  }
  return 'ended';
}

/** Requests these sequences at once; null: there is no such message. */
export function messagesAt(
  { sides, load }: Reads,
  side: keyof Sides,
  seqs: readonly number[],
): Promise<(StoredMessage | null)[]> {
  const { access, stream } = sides[side];
  const asked = seqs.map(async (seq) => {
    const message = await withRetries(() => access.api.messageAt(stream, seq));
    if (message === null) return null;
    load.messages++;
    load.bytes += contentSize(message);
    return message;
  });
  return Promise.all(asked);
}

/** A few sequences at a time. The next ones follow once the load is within the rate. */
export async function* pacedWindows(reads: Reads, ranges: Ranges): AsyncGenerator<number[]> {
  const rate = new ByteRate(reads.bytesPerSecond);
  for (const window of windowsOf(ranges)) {
    const before = reads.load.bytes;
    yield window;
    await rate.keep(reads.load.bytes - before);
  }
}

/** The first sequences of the ranges. */
export function headOf(ranges: Ranges, count: number): SeqRange[] {
  let room = count;
  return ranges.flatMap(({ first, last }) => {
    const taken = Math.min(room, last - first + 1);
    room -= taken;
    return span(first, first + taken - 1);
  });
}

function* windowsOf(ranges: readonly SeqRange[]): Generator<number[]> {
  let window: number[] = [];
  for (const { first, last } of ranges) {
    for (let seq = first; seq <= last; seq++) {
      window.push(seq);
      if (window.length < AT_ONCE) continue;
      yield window;
      window = [];
    }
  }
  if (window.length > 0) yield window;
}
