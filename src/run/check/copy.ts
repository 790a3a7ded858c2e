/**
 * One replica's side of the comparison, as values: what its store holds, and one digest of the
 * whole copy. Two replicas have the same digest only if their copies are equal.
 */
import { digestText, type Hasher } from '../../base/hasher.js';
import type { Store } from '../../core/stream/store.js';
import type { CopyReport } from '../types.js';

export function copyReport(store: Pick<Store, 'state' | 'gapBounds' | 'blockDigests'>): CopyReport {
  return { state: store.state(), gaps: store.gapBounds(), blocks: store.blockDigests() };
}

/**
 * xxh64 over first, last, the gaps and the block digests of a copy, 16 hexadecimal digits. Numbers
 * are hashed as 64-bit little-endian floats, block digests as 64-bit integers.
 */
export function copyDigest(report: CopyReport, hasher: Hasher): string {
  const { state, gaps, blocks } = report;
  const stream = hasher.stream64();
  const pair = new DataView(new ArrayBuffer(16));
  const pairBytes = new Uint8Array(pair.buffer);
  const updateRange = (first: number, last: number): void => {
    pair.setFloat64(0, first, true);
    pair.setFloat64(8, last, true);
    stream.update(pairBytes);
  };
  updateRange(state.first, state.last);
  for (let at = 0; at < gaps.length; at += 2) updateRange(gaps[at]!, gaps[at + 1]!);
  for (const [at, block] of blocks.blocks.entries()) {
    pair.setFloat64(0, block, true);
    pair.setBigUint64(8, blocks.digests[at]!, true);
    stream.update(pairBytes);
  }
  return digestText(stream.digest());
}
