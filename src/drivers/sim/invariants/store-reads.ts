/**
 * Every way to read a store agrees with what was applied to it: its counts, its gaps, its digests
 * and single messages. The checker compares copies at the end; this reads them while they grow.
 */
import { isDeepStrictEqual } from 'node:util';
import { toErrorData } from '../../../base/errors.js';
import type { Hasher } from '../../../base/hasher.js';
import {
  expectedOf,
  FIXED_BYTES,
  KIND_MESSAGE,
  recordKind,
  recordSize,
  viewOf,
} from '../../../core/stream/layout.js';
import { blockOf, digestParts, type Store } from '../../../core/stream/store.js';
import { ofLife } from './invariant.js';

/** A store is read whenever its member has applied this many times more entries. */
const GROWTH = 4;

export const storeReads = ofLife('store reads', ({ node, run }, say) => {
  let [messages, last, startedAt, applies, readAt] = [0, 0, 0, 0, GROWTH];
  /** A batch of this life, to be read back once it is applied. */
  let sample: { index: number; term: number; bytes: Uint8Array } | null = null;
  let store: Store;
  let isNamed = false;
  const judge = (fault: string | null): void => {
    if (fault !== null) say(`the store of ${node.member} ${fault}`);
  };
  return {
    started(replica) {
      ({ store, applied: startedAt } = replica);
      ({ messages, lastSeq: last } = store);
    },
    logged(entry) {
      if (entry.kind === 'batch' && applies >= readAt) sample ??= entry;
    },
    apply({ index, term, count, stored, skipped, seen, mismatched, last: reached }) {
      if (index <= startedAt) return;
      applies++;
      messages += stored;
      last += stored + skipped;
      // The first identity is the only command that no counter counts.
      const skips = count - stored - seen - mismatched;
      if (last !== reached || skips < 0 || skips > skipped + (isNamed ? 0 : 1))
        judge(`miscounts entry ${index}`);
      if (sample === null || index < sample.index) return;
      const isStored = index === sample.index && term === sample.term && seen + mismatched === 0;
      try {
        judge(shapeFault(store) ?? (isStored ? readFault(store, sample.bytes, run.hasher) : null));
      } catch (error) {
        judge(`cannot be read: ${toErrorData(error).message}`);
      }
      sample = null;
      readAt = applies * GROWTH;
    },
    worked({ stored }) {
      isNamed = store.identity !== null;
      if (
        stored === messages &&
        store.messages === messages &&
        store.skippedCount === last - messages
      )
        return;
      judge(`took ${messages} messages up to sequence ${last}, and its counters differ`);
    },
  };
});

function shapeFault(store: Store): string | null {
  const { first, last, messages, deleted } = store.state();
  if (messages === 0) {
    return first === (last === 0 ? 0 : last + 1) && deleted === 0 ? null : `is empty from ${first}`;
  }
  const gaps = store.gaps();
  if (gaps.count !== deleted || !isDeepStrictEqual(gaps.bounds(), store.gapBounds())) {
    return `has gaps that do not add up to ${deleted} deleted sequences`;
  }
  const [from = first, to = first] = gaps.bounds().slice(-2);
  for (const seq of [first - 1, first, from - 1, from, to, to + 1, last, last + 1]) {
    const isHeld = seq >= first && seq <= last && !gaps.has(seq);
    if (store.read(seq)?.seq !== (isHeld ? seq : undefined)) return `misreads sequence ${seq}`;
  }
  const newest = gaps.has(last) ? from - 1 : last;
  if (store.lastTime !== store.read(newest)?.timestamp)
    return `lacks the time of message ${newest}`;
  const { blocks } = store.blockDigests();
  const rises = blocks.every((block, at) => at === 0 || block > blocks[at - 1]!);
  const isWhole = rises && blocks[0] === blockOf(first) && blocks.at(-1) === blockOf(newest);
  return isWhole ? null : 'has digests of other blocks than those of its messages';
}

/** Reads the last message of a batch back, and compares it with the layout of stream/layout.ts. */
function readFault(store: Store, batch: Uint8Array, hasher: Hasher): string | null {
  const view = viewOf(batch);
  if (recordKind(view, 0) !== KIND_MESSAGE) return null;
  let at = 0;
  while (at + recordSize(view, at) < batch.length) at += recordSize(view, at);
  const seq = expectedOf(view, at) + 1;
  let end = at + FIXED_BYTES;
  const next = (size: number): bigint => hasher.hash64(batch.subarray(end, (end += size)));
  const logged = {
    seq,
    timestamp: view.getBigInt64(at + 16, true),
    subject: next(view.getUint16(at + 6, true)),
    headers: next(view.getUint32(at + 24, true)),
    payload: next(view.getUint32(at + 28, true)),
  };
  const read = store.read(seq);
  const found = [
    read && digestParts(read, hasher),
    ...store.partDigests({ first: seq, last: seq }),
  ];
  return isDeepStrictEqual(found, [logged, logged]) ? null : `misreads message ${seq}`;
}
