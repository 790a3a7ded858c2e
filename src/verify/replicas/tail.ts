/**
 * Finds messages that a replica holds above its leader's last sequence. A server that returns with
 * a newer disk than the majority keeps such messages, and restores them to the stream when it
 * becomes leader. While messages are published, a follower may be briefly ahead, so the leader is
 * asked again before anything is reported.
 */
import { closeAll } from '../../nats/jetstream/stream-reader.js';
import type { SeqRange } from '../../core/stream/types.js';
import { span, type Ranges } from '../../core/stream/ranges.js';
import type { ReplicaAccess, ReplicaReader } from './access.js';

const LOOKS = 3;
const LOOK_AFTER_MS = 1_000;
/** Messages read from each replica at most. The end of a longer tail is not determined. */
const MESSAGES_MAX = 200_000;

/** Errors: timeout, originRefused. */
export async function heldAboveLeader(
  access: ReplicaAccess,
  servers: readonly string[],
  { first, last }: SeqRange,
): Promise<Ranges> {
  for (let look = 1; ; look++) {
    const from = Math.max(first, (await access.stream()).facts.state.last_seq + 1);
    const end = from > last ? 0 : await endOf(access, servers, { first: from, last });
    if (end === 0) return [];
    const { last_seq } = (await access.stream()).facts.state;
    if (last_seq >= end) return [];
    if (look === LOOKS) return span(Math.max(first, last_seq + 1), end);
    await access.pauseMs(LOOK_AFTER_MS);
  }
}

/** The last sequence that any replica holds in the range; 0: none holds any. */
async function endOf(
  access: ReplicaAccess,
  servers: readonly string[],
  range: SeqRange,
): Promise<number> {
  const readers = await access.open(servers, range);
  try {
    const lasts = await Promise.all(readers.map(lastOf));
    return lasts.reduce((highest, last) => Math.max(highest, last), 0);
  } finally {
    await closeAll(readers);
  }
}

async function lastOf(reader: ReplicaReader): Promise<number> {
  let last = 0;
  for (let count = 0; count < MESSAGES_MAX;) {
    const batch = await reader.next();
    if (batch === null) break;
    count += batch.count;
    last = batch.last;
  }
  return last;
}
