/**
 * Checks whether the replicas of a stream hold the same messages. Each replica is read on its own
 * server up to the same sequence, and all are compared sequence by sequence. Differences are read
 * again before they are reported. The servers' own statements about replicas are shown but not
 * trusted.
 */
import { LockstepError } from '../../base/errors.js';
import { SEQ_MAX } from '../../base/limits.js';
import { closeAll } from '../../nats/jetstream/stream-reader.js';
import type { SeqRange, StoredMessage } from '../../core/stream/types.js';
import { setOf, type Ranges } from '../../core/stream/ranges.js';
import { merge } from '../merge.js';
import type { VerifyProgress } from '../request.js';
import { checkFrom } from '../scope.js';
import { loadOf, type ReplicaAccess, type ReplicaReader } from './access.js';
import { ReplicaComparison, UNREAD } from './comparison.js';
import { concludeReplicas } from './conclusion.js';
import type { ReplicatedStream } from './facts.js';
import { recheckReplicas, type HeldExample } from './recheck.js';
import type { AgainstOrigin, ReplicasReport } from './report.js';
import { heldAboveLeader } from './tail.js';

export interface ReplicasRequest {
  /** Sequences, both included; null: from the first to the last that any replica holds. */
  readonly from: number | null;
  readonly to: number | null;
  /** For a mirror: its replicas' differences are compared with the origin. */
  readonly origin?: OriginMessages | null;
  /** Called between two batches: true ends the comparison there. */
  readonly pause?: () => boolean;
  /** Called between two batches. */
  readonly progress?: (progress: VerifyProgress) => void;
}

/** The messages of a mirror's origin. */
export interface OriginMessages {
  /**
   * Null: the origin has no message there that the mirror selects. Errors: timeout, originRefused.
   */
  at(seq: number): Promise<StoredMessage | null>;
  isAlike(origin: StoredMessage, mirror: StoredMessage): boolean;
}

/** Errors: usage, in one line; timeout, originRefused. */
export async function compareReplicas(
  access: ReplicaAccess,
  request: ReplicasRequest,
): Promise<ReplicasReport> {
  const stream = await access.settled();
  refuse(stream);
  const { first: from, last } = scopeOf(request, stream);
  const servers = stream.replicas.filter((each) => !each.isOffline).map(({ server }) => server);
  const sources = await access.open(servers, { first: from, last });
  try {
    const walk = await readReplicas(sources, { ...request, from, to: last });
    const tail = await tailOf(access, servers, sources, request, walk);
    const found = setOf([...walk.found, ...tail]).ranges();
    const rechecked = await recheckReplicas(access, servers, found);
    const after = await fetchFinalState(access, sources);
    const againstOrigin = await compareWithOrigin(
      request.origin ?? null,
      servers,
      rechecked.examples,
    );
    const { comparison, isWhole } = walk;
    const to = tail.at(-1)?.last ?? last;
    const calls = access.calls;
    const read = { sources, from, to, comparison, isWhole, againstOrigin, calls };
    return concludeReplicas({ before: stream, after, servers, ...read, ...rechecked });
  } finally {
    await closeAll(sources);
  }
}

/**
 * Messages above the leader's last sequence that some replica holds, if the requested range
 * includes them.
 */
async function tailOf(
  access: ReplicaAccess,
  servers: readonly string[],
  sources: readonly ReplicaReader[],
  { from, to }: ReplicasRequest,
  { isWhole }: Walk,
): Promise<Ranges> {
  const isRead = isWhole && sources.every(({ failure }) => failure === null);
  if (!isRead || !sources.some(({ mayHoldMore }) => mayHoldMore)) return [];
  return await heldAboveLeader(access, servers, { first: from ?? 1, last: to ?? SEQ_MAX });
}

/**
 * Gives a follower that is not current some time to catch up, unless a reader has failed already.
 */
async function fetchFinalState(
  access: ReplicaAccess,
  sources: readonly ReplicaReader[],
): Promise<ReplicatedStream> {
  const stream = await access.stream();
  const isSettled = stream.replicas.every(({ isCurrent, isOffline }) => isCurrent || isOffline);
  const isRead = sources.every(({ failure }) => failure === null);
  return isSettled || !isRead ? stream : await access.settled();
}

/** Retentions that allow no consumer bound to a replica. Upstream: errors.json 10098, 10134. */
const UNREADABLE: Readonly<Record<string, string>> = {
  workqueue: 'is a work queue, which allows no read-only consumer',
  interest: 'has interest retention, which allows no single-replica consumer',
};

/** Errors: usage. */
function refuse({ facts, replicas, configured }: ReplicatedStream): void {
  const { name, retention } = facts;
  const reason = UNREADABLE[retention];
  if (reason !== undefined) {
    const text =
      `${name} ${reason}, and requests for messages are answered by its leader alone: its ` +
      'replicas cannot be read. Add --sys-context NAME to compare what their servers count';
    throw new LockstepError('usage', text);
  }
  if (replicas.length >= 2 || configured >= 2) return;
  const where = replicas[0] === undefined ? '' : ` (on ${replicas[0].server})`;
  const text = `${name} has one replica${where}: there is nothing to compare it with`;
  throw new LockstepError('usage', text);
}

/**
 * Starts at 1, not at the leader's first sequence: a follower may hold messages below it. Errors:
 * usage.
 */
function scopeOf({ from, to }: ReplicasRequest, { facts }: ReplicatedStream): SeqRange {
  const { last_seq } = facts.state;
  checkFrom(from, facts);
  return { first: from ?? 1, last: Math.min(last_seq, to ?? last_seq) };
}

interface Walk {
  readonly comparison: ReplicaComparison;
  readonly found: Ranges;
  readonly isWhole: boolean;
}

async function readReplicas(
  sources: readonly ReplicaReader[],
  request: ReplicasRequest & { readonly from: number; readonly to: number },
): Promise<Walk> {
  const comparison = new ReplicaComparison({
    replicas: sources.length,
    isUnread: (replica, seq) => seq > sources[replica]!.readTo,
  });
  const { differences } = comparison;
  const pause = (): boolean => {
    const place = { next: comparison.last + 1, from: request.from, to: request.to };
    request.progress?.({ ...place, ...loadOf(sources), differences: differences.total });
    return request.pause?.() === true;
  };
  const [reference, ...copies] = sources;
  const ended =
    reference === undefined ? 'ended' : await merge(reference, copies, comparison, pause);
  return { comparison, found: differences.sequences(), isWhole: ended === 'ended' };
}

async function compareWithOrigin(
  origin: OriginMessages | null,
  servers: readonly string[],
  examples: readonly HeldExample[],
): Promise<AgainstOrigin[]> {
  if (origin === null) return [];
  const all: AgainstOrigin[] = [];
  for (const { seq, held, pattern } of examples) {
    const message = await origin.at(seq);
    const read = servers.filter((_server, at) => pattern[at] !== UNREAD);
    const like = servers.filter((_server, at) => {
      const other = held[at] ?? null;
      return message !== null && other !== null && origin.isAlike(message, other);
    });
    all.push({
      seq,
      held_by_origin: message !== null,
      like_origin: like,
      unlike_origin: message === null ? [] : read.filter((server) => !like.includes(server)),
    });
  }
  return all;
}
