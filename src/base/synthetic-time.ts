/** The timestamps of messages that lockstep makes, in nanoseconds since 1970. */

/** 2026-01-01T00:00:00Z. */
export const CREATED_NS = 1_767_225_600_000_000_000n;
/** Between two sequences; the time of sequence 2^53-1 still fits 64 bits. */
const APART_NS = 500n;

export function madeTimeOf(seq: number): bigint {
  return CREATED_NS + BigInt(seq) * APART_NS;
}
