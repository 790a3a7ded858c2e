/** Implements the three depths: a merge of two full readers, or single reads of a part. */
import type { Prng } from '../base/prng.js';
import {
  closeAll,
  leaderOf,
  openReader,
  type ReadRequest,
  type StreamReader,
} from '../nats/jetstream/stream-reader.js';
import type { SeqRange } from '../core/stream/types.js';
import { countOf, intersect, span, subtract, type Ranges } from '../core/stream/ranges.js';
import type { MirrorComparison } from './comparison.js';
import { merge, type MergeSink } from './merge.js';
import { rangeSample, spotSample, type Sample } from './sampling.js';
import { readFacts, type Facts, type Reads, type Side } from './resolve-streams.js';
import { leastHeld } from './scope.js';
import { Selection } from './selection.js';
import { headOf, readSingly } from './single-reads.js';
import type { StreamFacts } from './stream-facts.js';

export interface ReadingTools extends Reads {
  readonly scope: SeqRange;
  readonly prng: Prng;
}

/**
 * The servers from which the two sides were read. Empty: from their leaders, or there is no
 * cluster.
 */
export type ReadFrom = readonly [origin: readonly string[], mirror: readonly string[]];

/** The sequences and subjects that a full reading covers. */
export interface Walk {
  readonly origin: SeqRange;
  /** Of the origin; empty: all. */
  readonly subjects: readonly string[];
}

export interface WholeReading {
  readonly ended: 'ended' | 'paused';
  readonly servers: ReadFrom;
}

export interface PartReading {
  readonly ended: 'ended' | 'paused';
  readonly sample: Sample;
  readonly notes: readonly string[];
}

/** The maximum number of sequences to read because the servers' lists of deletes differ there. */
const SUSPECTS_MAX = 1_000;

/**
 * Reads both sides from their leaders, because the leader serves the stream's consumers: a follower
 * may be sound while its leader is not. Errors: timeout, originRefused; the comparison keeps what
 * was read before the error.
 */
export async function readAll(
  { sides, facts, bytesPerSecond, load, pause }: Reads,
  { origin: scope, subjects }: Walk,
  sink: MergeSink,
): Promise<WholeReading> {
  if (scope.last < scope.first) return { ended: 'ended', servers: [[], []] };
  const readers: StreamReader[] = [];
  try {
    const shared = { bytesPerSecond, load };
    const origin = await readLeader(sides.origin, facts.origin, scope, { ...shared, subjects });
    readers.push(origin);
    const copy = await readLeader(sides.mirror, facts.mirror, scope, shared);
    readers.push(copy);
    const ended = await merge(origin, [copy], sink, pause);
    return { ended, servers: [origin.servers, copy.servers] };
  } finally {
    await closeAll(readers);
  }
}

/**
 * Reads a stream's leader without a change to the stream. A consumer would add interest to an
 * interest stream. A work queue accepts only consumers that acknowledge.
 */
export function readLeader(
  { access, stream }: Side,
  { retention }: StreamFacts,
  { first: from, last: to }: SeqRange,
  options: Pick<
    ReadRequest,
    'bytesPerSecond' | 'load' | 'subjects' | 'headersOnly' | 'bufferBytes'
  >,
): Promise<StreamReader> {
  const way = { byRequests: retention !== 'limits', replica: () => leaderOf(access, stream) };
  const selection = new Selection({
    filters: options.subjects ?? [],
    transforms: [],
    stored: null,
  });
  const selects = (subject: string): boolean => selection.selects(subject);
  return openReader(access, { stream, from, to, selects, ...way, ...options });
}

/**
 * Returns the minimum number of messages in a scope that a leader holds and that neither reader
 * returned. If two replicas lack the same messages, a comparison of the two shows no difference.
 *
 * @param facts  taken after the reading: messages that exist then existed before
 */
export function undeliveredCount(
  { origin, mirror }: Facts,
  scope: SeqRange,
  { visited, selection }: Pick<MirrorComparison, 'visited' | 'selection'>,
): number {
  const ofOrigin = selection.isAll ? leastHeld(origin, scope) : 0;
  return Math.max(0, Math.max(ofOrigin, leastHeld(mirror, scope)) - visited);
}

/**
 * Whether any server that was read was not the leader the whole time. A follower may lack messages
 * that its leader has.
 *
 * @param leaders  the leader at each look; null: unknown
 */
export function isReadElsewhere(
  servers: readonly string[],
  leaders: readonly (string | null)[],
): boolean {
  return servers.some((server) => leaders.some((leader) => leader !== server));
}

/** Errors: timeout, originRefused. */
export async function readSome(
  tools: ReadingTools,
  depth: 'state' | 'sample',
  comparison: MirrorComparison,
): Promise<PartReading> {
  const { sides, scope, prng } = tools;
  const facts = await readFacts(sides, true);
  const edges = edgesOf(facts, scope);
  const sample =
    depth === 'state' ? spotSample(prng, scope, edges) : rangeSample(prng, scope, edges);
  const suspects = suspectsOf(facts, scope, comparison.selection.isAll);
  const unsampled = subtract(suspects, sample.ranges);
  // What the mirror's limits removed from its head must not crowd out the gaps after it.
  const head = span(1, facts.mirror.state.first_seq - 1);
  const more = headOf([...subtract(unsampled, head), ...intersect(unsampled, head)], SUSPECTS_MAX);
  const read = [...sample.ranges, ...more].sort((one, other) => one.first - other.first);
  const ended = await readSingly(tools, read, comparison);
  return { ended, sample, notes: unreadNotes(subtract(suspects, read)) };
}

/** Sequences that, by the servers' lists of deletes, the origin has and the mirror lacks. */
export function suspectsOf({ origin, mirror }: Facts, scope: SeqRange, isAll: boolean): SeqRange[] {
  if (!isAll) return [];
  const [ofOrigin, ofMirror] = [presentIn(origin), presentIn(mirror)];
  if (ofOrigin === null || ofMirror === null) return [];
  return intersect(subtract(ofOrigin, ofMirror), [scope]);
}

/** Sequences that hold a message; null: the list of deletes was not requested. */
function presentIn({ state, deleted }: StreamFacts): SeqRange[] | null {
  if (deleted === null) return null;
  return subtract(span(Math.max(1, state.first_seq), state.last_seq), deleted);
}

/** Returns the edges to read: both ends of both streams and of every gap. */
function edgesOf({ origin, mirror }: Facts, scope: SeqRange): SeqRange[] {
  const ends = [origin, mirror].map(({ state }) => span(state.first_seq, state.last_seq));
  const gaps = [origin.deleted ?? [], mirror.deleted ?? []];
  return [...ends, ...gaps].flatMap((ranges) => intersect(ranges, [scope]));
}

function unreadNotes(unread: Ranges): string[] {
  const count = countOf(unread);
  if (count === 0) return [];
  return [`by the servers' lists the mirror lacks ${count} more, not read: use --depth full`];
}
