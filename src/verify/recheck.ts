/**
 * Reads every difference again from the leaders of both streams before it is reported. A follower
 * may have lagged, or a message may have come or gone while the other side was read.
 */
import type { SeqRange, StoredMessage } from '../core/stream/types.js';
import { countOf, setOf } from '../core/stream/ranges.js';
import { MirrorComparison, type ComparisonOptions } from './comparison.js';
import type { MergeSink } from './merge.js';
import { readAll } from './reading.js';
import type { Reads } from './resolve-streams.js';
import { readSingly } from './single-reads.js';
import { mayReplace, Superseded } from './superseded.js';

export type RecheckOptions = Reads & Pick<ComparisonOptions, 'hasher' | 'now'>;

/** Above this count, both streams are read once more from end to end, not message by message. */
const SINGLY_MAX = 20_000;

/** Returns the differences that still exist at these sequences. Errors: timeout, originRefused. */
export async function recheck(
  options: RecheckOptions,
  ranges: readonly SeqRange[],
): Promise<MirrorComparison> {
  const { facts, hasher, now } = options;
  const superseded = new Superseded();
  const comparison = new MirrorComparison({
    ...facts,
    hasher,
    now,
    isWhole: false,
    onMissing: (message) => {
      if (!mayReplace(facts.mirror) || superseded.missing(message)) return;
      comparison.explain(message.seq, 'unknown');
    },
  });
  const { selection } = comparison;
  if (countOf(ranges) <= SINGLY_MAX) await readSingly(options, ranges, comparison);
  else {
    const origin = { first: ranges[0]!.first, last: ranges.at(-1)!.last };
    await readAll(options, { origin, subjects: selection.subjects }, within(ranges, comparison));
  }
  await superseded.explain(options, selection, (seq) => comparison.explain(seq, 'trimmed'));
  comparison.settle();
  return comparison;
}

/** Passes on only the messages within the ranges. */
function within(ranges: readonly SeqRange[], sink: MergeSink): MergeSink {
  const set = setOf(ranges);
  const isIn = ({ seq }: StoredMessage): boolean => set.has(seq);
  return {
    missing: (copy, message) => {
      if (isIn(message)) sink.missing(copy, message);
    },
    extra: (copy, message) => {
      if (isIn(message)) sink.extra(copy, message);
    },
    unlike: (copy, reference, message) => {
      if (isIn(message)) sink.unlike(copy, reference, message);
    },
    passed: (seq) => {
      sink.passed(seq);
    },
  };
}
