/**
 * Writes a part of a store as commands, so that another store can continue with them: the messages
 * as they were delivered, and one range for each gap between them.
 */
import type { IntervalSet } from './intervals.js';
import { identitySize, RANGE_BYTES, viewOf, writeIdentity, writeSkipRange } from './layout.js';
import type { RecordIndex, RecordSlice } from './records.js';
import type { SeqRange } from './types.js';

/** The contents of a store that commands are made of. */
export interface Contents {
  readonly records: RecordIndex;
  readonly skipped: IntervalSet;
  readonly identity: { readonly name: string; readonly created: bigint } | null;
}

export interface Commands {
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** A part of a store, by last sequences. */
export interface Part {
  readonly after: number;
  readonly last: number;
  /** Whether the store knew its origin when its last sequence was `last`. */
  readonly isNamed: boolean;
}

/**
 * The commands that take a store from `after` to `last`. An empty store also gets the identity.
 * Messages that lie side by side are not copied, so both stores can share their memory.
 *
 * @param allocate  returns zeroed bytes
 */
export function commandsBetween(
  { records, skipped, identity }: Contents,
  { after, last, isNamed }: Part,
  allocate: (size: number) => Uint8Array,
): Commands {
  const parts: (RecordSlice | SeqRange)[] = [];
  let next = after + 1;
  for (const gap of skipped.ranges(next, last)) {
    for (const slice of records.slices(next, gap.first - 1)) parts.push(slice);
    parts.push(gap);
    next = gap.last + 1;
  }
  for (const slice of records.slices(next, last)) parts.push(slice);
  const named = after === 0 && isNamed ? identity : null;
  const [only] = parts;
  if (named === null && parts.length === 1 && 'bytes' in only!) return only;
  const name = new TextEncoder().encode(named?.name);
  const sizes = parts.map((part) => ('bytes' in part ? part.bytes.length : RANGE_BYTES));
  const bytes = allocate(sizes.reduce((sum, size) => sum + size, named ? identitySize(name) : 0));
  const view = viewOf(bytes);
  let at = 0;
  let count = 0;
  if (named !== null) {
    at = writeIdentity(bytes, view, at, { expected: 0, name, created: named.created });
    count++;
  }
  for (const part of parts) {
    if ('bytes' in part) {
      bytes.set(part.bytes, at);
      at += part.bytes.length;
      count += part.count;
    } else {
      at = writeSkipRange(view, at, part.first - 1, part.last - part.first + 1);
      count++;
    }
  }
  return { count, bytes };
}
