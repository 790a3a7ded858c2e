/**
 * Selects the sequences to read when not all are read, and computes what the sample proves. Every
 * draw comes from a seed, so a run can be repeated.
 */
import type { Prng } from '../base/prng.js';
import type { SeqRange } from '../core/stream/types.js';
import { countOf, rangesOf, type Ranges } from '../core/stream/ranges.js';

export interface Sample {
  /** In rising order, disjoint. */
  readonly ranges: readonly SeqRange[];
  /** Null: everything is read. */
  readonly drawn: {
    readonly ranges: number;
    /** Sequences in each. */
    readonly length: number;
    /** The smallest part of all ranges that a loss must touch to be seen with p = 0.95. */
    readonly seenPart: number;
  } | null;
}

/** The number of reads with `--depth state`. */
export const SPOT_READS = 200;
/** With 2,995 ranges, a loss that affects one range in a thousand is seen with p = 0.95. */
export const SAMPLE_RANGES = 3_000;
export const SAMPLE_LENGTH = 8;
const EDGES_MAX = 10_000;
const MISSED = 0.05;

/** Draws single sequences. Both ends and those at `edges` come first. */
export function spotSample(prng: Prng, { first, last }: SeqRange, edges: Ranges): Sample {
  const size = last - first + 1;
  if (size <= SPOT_READS) return { ranges: size > 0 ? [{ first, last }] : [], drawn: null };
  const seqs = new Set(edgesOf({ first, last }, edges, SPOT_READS / 2));
  let draws = 0;
  while (seqs.size < SPOT_READS) {
    seqs.add(first + position(prng, size));
    draws++;
  }
  return { ranges: rangesOf(seqs), drawn: { ranges: draws, length: 1, seenPart: seenPart(draws) } };
}

/** Draws contiguous ranges, and adds every edge of a gap and both ends. */
export function rangeSample(prng: Prng, { first, last }: SeqRange, edges: Ranges): Sample {
  const size = last - first + 1;
  if (size <= SAMPLE_RANGES * SAMPLE_LENGTH) {
    return { ranges: size > 0 ? [{ first, last }] : [], drawn: null };
  }
  const seqs = edgesOf({ first, last }, edges, EDGES_MAX);
  for (let range = 0; range < SAMPLE_RANGES; range++) {
    const from = first + position(prng, size - SAMPLE_LENGTH + 1);
    for (let at = 0; at < SAMPLE_LENGTH; at++) seqs.push(from + at);
  }
  seqs.sort((one, other) => one - other);
  const drawn = { ranges: SAMPLE_RANGES, length: SAMPLE_LENGTH };
  return { ranges: rangesOf(seqs), drawn: { ...drawn, seenPart: seenPart(SAMPLE_RANGES) } };
}

/**
 * The part of all ranges that a loss must touch so that `draws` ranges miss it only once in twenty.
 */
export function seenPart(draws: number): number {
  return 1 - MISSED ** (1 / draws);
}

export function sizeOf({ ranges }: Sample): number {
  return countOf(ranges);
}

/** Draws a number below `size`, which may exceed 32 bits. */
function position(prng: Prng, size: number): number {
  const high = prng.draw('sequence');
  return Math.floor(((high + prng.draw('sequence') / 4_294_967_296) / 4_294_967_296) * size);
}

/**
 * Returns both ends of the range, and the sequences on both sides of the start and end of each
 * edge.
 */
function edgesOf({ first, last }: SeqRange, edges: Ranges, most: number): number[] {
  const seqs = [first, last];
  for (const edge of edges) {
    for (const seq of [edge.first - 1, edge.first, edge.last, edge.last + 1]) {
      if (seq >= first && seq <= last && seqs.length < most) seqs.push(seq);
    }
  }
  return [...new Set(seqs)].sort((one, other) => one - other);
}
