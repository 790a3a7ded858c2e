/**
 * What the copies of a stream reported during a run. A limit may remove by the end what a fault has
 * lost before, so these reports are compared with the times at which the limits can act.
 */
import type { StreamState } from '../core/stream/types.js';
import type { Published } from './ledger.js';

export interface Sighting extends Pick<StreamState, 'first' | 'last' | 'messages'> {
  /** What its messages count toward `max_bytes`. Unset: not known. */
  readonly bytes?: number;
  /** Of the first report after its server was outside the stream's group: what another copy reported then. */
  readonly joined?: Report;
  /** Of the last report before that: when the server was first seen outside, and how far the stream had come. */
  readonly left?: Pick<Sighting, 'last' | 'atMs'>;
  /** Milliseconds since 1970, not before the server answered. */
  readonly atMs: number;
  /** Of the second of two equal reports: when the last further one came. */
  readonly untilMs?: number;
}

export type Report = Pick<Sighting, 'first' | 'last' | 'messages' | 'bytes'>;

/** By server, in order of time. */
export type Sightings = ReadonlyMap<string, readonly Sighting[]>;

export interface Watched {
  readonly sightings: Sightings;
  /** Sequences that were read during the run, or that a leader reported to hold beside its holes. */
  readonly held: ReadonlySet<number>;
  /** By server and sequence: when it was reported as deleted for the second time, and for good. */
  readonly holes: ReadonlyMap<string, ReadonlyMap<number, number>>;
  /** Messages that were read during the run. Null: it was never published. */
  readonly strays: ReadonlyMap<number, Published | null>;
}

/** Positions in a list, without `to`. */
export interface Window {
  readonly from: number;
  readonly to: number;
}

/** The positions of the sequences from `first` to `last`. @param seqs  in rising order */
export function windowOf(
  seqs: readonly number[],
  { first, last }: Pick<Sighting, 'first' | 'last'>,
): Window {
  const from = countBelow(seqs, first);
  return { from, to: Math.max(from, countBelow(seqs, last + 1)) };
}

/** For each sequence: when a copy was first seen at or beyond it. Infinite: never. */
export function passedAt(seqs: readonly number[], sightings: Sightings): number[] {
  const times = seqs.map(() => Infinity);
  let from = 0;
  for (const { last, atMs } of [...sightings.values()].flat().sort((a, b) => a.atMs - b.atMs)) {
    const to = Math.max(from, countBelow(seqs, last + 1));
    times.fill(atMs, from, to);
    from = to;
  }
  return times;
}

/**
 * For each sequence: whether a copy was seen to hold it. That is so if the copy had as many
 * messages as its range can hold.
 *
 * @param seqs  all that can have held a message
 */
export function seenHeld(seqs: readonly number[], sightings: Sightings): boolean[] {
  const isHeld = seqs.map(() => false);
  for (const seen of [...sightings.values()].flat()) {
    const { from, to } = windowOf(seqs, seen);
    if (seen.messages >= to - from) isHeld.fill(true, from, to);
  }
  return isHeld;
}

/**
 * For each sequence: when one copy was seen to begin after it, for the second time and for good. A
 * single report may come from a store that is being rebuilt. Infinite: never.
 */
export function goneAt(seqs: readonly number[], own: readonly Sighting[]): number[] {
  const times = seqs.map(() => Infinity);
  let begin = Infinity;
  for (let at = own.length - 1; at >= 0; at--) {
    begin = Math.min(begin, beginOf(own[at]!));
    const next = own[at + 1];
    if (next !== undefined) times.fill(next.atMs, 0, countBelow(seqs, begin));
  }
  return times;
}

/** The lowest sequence that a copy can hold. */
export function beginOf({ first, last, messages }: Report): number {
  return messages === 0 ? last + 1 : first;
}

/** @param seqs  in rising order */
export function countBelow(seqs: readonly number[], bound: number): number {
  let [low, high] = [0, seqs.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (seqs[middle]! < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the latest report of each replica that a stream had at a time. */
export function reportsIn(sightings: Sightings): (atMs: number) => Sighting[] {
  const all = Array.from(sightings.values(), (own) => ({
    own,
    timesMs: own.map(({ atMs }) => atMs),
  }));
  return (atMs) =>
    all
      .flatMap(({ own, timesMs }) => own[countBelow(timesMs, atMs + 1) - 1] ?? [])
      .filter(({ left }) => atMs <= (left?.atMs ?? Infinity));
}
