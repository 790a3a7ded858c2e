/**
 * Compares replicas where the ledger allows more than one outcome or knows none. Such a sequence
 * was delivered by one consumer and skipped by another, or was handed out with different
 * content, or has content that nobody kept. Each replica is compared with the one that came
 * furthest, so any two are compared up to where both have got.
 */
import { maxOf } from '../../base/collections.js';
import { DIGEST_BLOCK } from '../../base/limits.js';
import type { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { Comparison, CopyView } from './comparison.js';
import { contentOf } from './placement.js';
import { rangeText } from '../../core/stream/ranges.js';

export async function checkAgreement(
  comparison: Comparison,
  copies: readonly CopyView[],
): Promise<void> {
  const furthest = maxOf(copies.map(lastOf));
  const reference = copies.find((copy) => lastOf(copy) === furthest);
  if (reference === undefined) return;
  for (const copy of copies) {
    if (copy === reference) continue;
    agreeOnGaps(comparison, reference, copy);
    await agreeOnContents(comparison, reference, copy);
  }
}

function lastOf({ report }: CopyView): number {
  return report.state.last;
}

function agreeOnGaps(comparison: Comparison, reference: CopyView, copy: CopyView): void {
  const { delivered, passedOver } = comparison.ledger;
  const either = delivered.intersect(passedOver).within(1, lastOf(copy));
  tell(comparison, copy.absent.without(reference.absent).intersect(either), copy, (range) => {
    return `skipped ${rangeText(range)}, which ${reference.slot} holds`;
  });
  tell(comparison, reference.absent.without(copy.absent).intersect(either), copy, (range) => {
    return `holds ${rangeText(range)}, which ${reference.slot} skipped`;
  });
}

function tell(
  comparison: Comparison,
  ranges: IntervalSet,
  copy: CopyView,
  text: (range: SeqRange) => string,
): void {
  for (const range of ranges) {
    const { slot } = copy;
    const { first } = range;
    comparison.differences.add({ kind: 'state', replica: slot, seq: first, text: text(range) });
  }
}

/** Skips differences that the comparison with the ledger already found. */
async function agreeOnContents(
  comparison: Comparison,
  reference: CopyView,
  copy: CopyView,
): Promise<void> {
  const { differences, ledger } = comparison;
  for (const [block, digest] of copy.digests) {
    const expected = reference.digests.get(block);
    if (expected === undefined || expected === digest) continue;
    const range = { first: block * DIGEST_BLOCK + 1, last: (block + 1) * DIGEST_BLOCK };
    const [left, right, made] = await Promise.all([
      reference.reader.records(range),
      copy.reader.records(range),
      ledger.reader.records(range),
    ]);
    const contents = new Map(left.map((record) => [record.seq, contentOf(record)]));
    const known = new Set(made.map(({ seq }) => seq));
    for (const record of right) {
      const { seq } = record;
      const content = contents.get(seq) ?? contentOf(record);
      if (content === contentOf(record) || differences.marks(seq)) continue;
      const why = known.has(seq)
        ? 'the origin delivered both'
        : 'there is no record of what was delivered';
      const text = `holds a different message from ${reference.slot}; ${why}`;
      differences.add({ kind: 'state', replica: copy.slot, seq, text });
    }
  }
}
