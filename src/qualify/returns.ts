/** Finds the messages that every replica had dropped, and that one holds again. */
import type { Copy } from './losses.js';
import { beginOf, countBelow, type Sighting, type Sightings } from './sightings.js';

/** @param readMs  when the reading of those copies began */
export function hasReturned(
  copies: readonly Copy[],
  sightings: Sightings,
  readMs: number,
): boolean {
  const rules = copies.map(({ server }) =>
    dropsIn((sightings.get(server) ?? []).filter(({ atMs }) => atMs < readMs)),
  );
  // A stream that has lost everything gives its sequences to later messages.
  return copies.some(({ held }) =>
    [...held].some(([seq, message]) =>
      rules.every((hadDropped) => hadDropped(seq, message?.acknowledgedMs ?? Infinity)),
    ),
  );
}

/** Returns whether a replica began after a sequence in two reports in a row, since a time. */
function dropsIn(own: readonly Sighting[]): (seq: number, sinceMs: number) => boolean {
  const timesMs = own.map(({ atMs }) => atMs);
  const furthest = own.map(() => 0);
  for (let at = own.length - 2; at >= 0; at--)
    furthest[at] = Math.max(furthest[at + 1]!, Math.min(beginOf(own[at]!), beginOf(own[at + 1]!)));
  return (seq, sinceMs) => seq < (furthest[countBelow(timesMs, sinceMs)] ?? 0);
}
