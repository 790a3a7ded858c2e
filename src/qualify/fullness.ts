/**
 * When `max_msgs` and `max_bytes` can have acted, and how far, by the reports of the copies. Between two
 * reports, a copy has at most the messages of the first one and all that came after it.
 */
import { maxOf } from '../base/collections.js';
import type { SeqRange } from '../core/stream/types.js';
import type { StreamFacts } from '../verify/stream-facts.js';
import {
  countBelow,
  type Report,
  type Sighting,
  type Sightings,
  type Window,
} from './sightings.js';

/** A sequence that holds a message, or may have held one. */
export interface Weighed {
  readonly seq: number;
  /** It takes between these numbers of bytes in a store. */
  readonly least: number;
  readonly most: number;
  /** Until then nothing else can have removed it. */
  readonly staysUntilMs: number;
}

/** The last sequences at which a copy can have been over a limit. */
export interface FullRange extends SeqRange {
  /** The positions of the first and of the last message that this can have pushed out. */
  readonly from: number;
  readonly reach: number;
}

type Limits = Pick<StreamFacts, 'maxMessages' | 'maxBytes'>;

const EMPTY: Report = { first: 0, last: 0, messages: 0 };

/**
 * In order.
 *
 * @param entries  in rising order of sequence
 * @param sinceMs  before that, the limits were not in force
 */
export function fullRanges(
  entries: readonly Weighed[],
  limits: Limits,
  sightings: Sightings,
  sinceMs: number,
): FullRange[] {
  if ([...sightings.values()].every(({ length }) => length === 0))
    return [{ first: 0, last: Infinity, from: 0, reach: Infinity }];
  const [maxMessages, maxBytes] = [limits.maxMessages, limits.maxBytes].map((limit) =>
    limit > 0 ? limit : Infinity,
  ) as [number, number];
  const seqs = entries.map(({ seq }) => seq);
  const largest = maxOf(entries.map(({ most }) => most));
  /** For each position: the bytes of all entries before it. */
  const sums = [0];
  for (const { most } of entries) sums.push(sums.at(-1)! + most);
  const staysAny = entries.some(({ staysUntilMs }) => staysUntilMs > 0);
  const bytesUpTo = (seq: number): number => sums[countBelow(seqs, seq + 1)]!;
  const rangeOf = (seen: Report, last: number, untilMs: number): FullRange[] => {
    const { messages, bytes = Infinity } = seen;
    /** The value in `sums` at which it is full. */
    const fullAt = bytesUpTo(seen.last) + maxBytes - Math.min(bytes, messages * largest);
    const first = Math.min(
      seen.last + maxMessages - messages + 1,
      seqs[Math.max(0, countBelow(sums, fullAt + 1) - 1)] ?? Infinity,
    );
    if (first === Infinity || first > last || untilMs < sinceMs) return [];
    const from = countBelow(seqs, messages === 0 ? seen.last + 1 : seen.first);
    if (last === Infinity || !staysAny) return [{ first, last, from, reach: Infinity }];
    const excess = {
      messages: messages + last - seen.last - maxMessages,
      bytes: bytesUpTo(last) - fullAt,
    };
    const window = { from, to: countBelow(seqs, last + 1) };
    return [{ first, last, from, reach: reachOf(entries, window, excess, untilMs) }];
  };
  const ranges = [...sightings.values()].flatMap((own) => {
    /** @param next  the position of the report that follows */
    const until = (seen: Report, next: number, left?: Sighting['left']): FullRange[] => {
      // A crash may take the latest ones back.
      const ends = left ? [left] : [own[next], own[next]?.left ?? own[next + 1]];
      const last = maxOf([seen.last, ...ends.map((each) => each?.last ?? Infinity)]);
      return rangeOf(seen, last, ends.at(-1)?.atMs ?? Infinity);
    };
    // A new replica gets no more than another one holds.
    let start = EMPTY;
    return own.flatMap((seen, at) => {
      start = seen.joined ?? start;
      const before = at === 0 || seen.joined !== undefined ? until(start, at) : [];
      return [...before, ...until(seen.last < start.last ? start : seen, at + 1, seen.left)];
    });
  });
  return ranges.sort((one, other) => one.first - other.first);
}

/** Removing the oldest ends once the excess is gone. Only the messages that were surely there count toward that. */
function reachOf(
  entries: readonly Weighed[],
  { from, to }: Window,
  excess: { readonly messages: number; readonly bytes: number },
  untilMs: number,
): number {
  let { messages, bytes } = excess;
  let at = from;
  for (; at < to && (messages > 0 || bytes > 0); at++) {
    const { least, staysUntilMs } = entries[at]!;
    if (staysUntilMs <= untilMs) continue;
    messages--;
    bytes -= least;
  }
  return at - 1;
}
