/** Determines the sequences to verify: the requested range, limited to what exists. */
import { ruleError } from '../base/errors.js';
import type { SeqRange } from '../core/stream/types.js';
import type { VerifyRequest } from './request.js';
import type { Facts } from './resolve-streams.js';
import type { StreamFacts } from './stream-facts.js';

/** Errors: usage, if the range starts above the mirror's last sequence. */
export function scopeOf({ from, to, resume }: VerifyRequest, { origin, mirror }: Facts): SeqRange {
  if (!origin.exists) return { first: 1, last: 0 };
  if (resume !== null) return { first: resume.from, last: resume.upTo };
  const { first_seq, last_seq } = mirror.state;
  const lowest = Math.max(1, Math.min(origin.state.first_seq, first_seq));
  const first = Math.max(from ?? lowest, lowest);
  const last = Math.min(to ?? last_seq, last_seq);
  checkFrom(from, mirror);
  return { first, last };
}

/** Errors: usage, if the range starts above the stream's last sequence. */
export function checkFrom(from: number | null, { name, state }: StreamFacts): void {
  if (from === null || from <= state.last_seq) return;
  throw ruleError('--from', `${from} lies above the last of ${name}, ${state.last_seq}`);
}

/** The minimum number of messages that a stream holds in a range, by its leader's counts. */
export function leastHeld({ state }: StreamFacts, { first, last }: SeqRange): number {
  if (last < first) return 0;
  const above = Math.max(0, state.last_seq - last);
  const below = Math.max(0, first - state.first_seq);
  return Math.max(0, state.messages - above - below);
}
