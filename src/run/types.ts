/**
 * The checker's types: what was handed out (the ledger), what a replica holds (a copy), and the
 * findings on both. Reports are plain data, so that they cross threads.
 */
import type { ServerSummary } from '../base/server-summary.js';
import type { PartDigests } from '../core/stream/store.js';
import type { ErrorData } from '../base/errors.js';
import type { Slot } from '../base/member.js';
import type { SkipEncoding } from '../core/mirror/types.js';
import type { DriverName, FaultKind } from '../scenario/types.js';
import type { SeqRange, StreamState } from '../core/stream/types.js';

/**
 * Digests of blocks of DIGEST_BLOCK sequences. Block b holds sequences b * 1024 + 1 … (b + 1) *
 * 1024; its digest is the xxh64 of its message records in ascending order. Blocks without a message
 * are left out. The arrays are parallel and ascend by block.
 */
export interface BlockDigests {
  readonly blocks: Float64Array;
  readonly digests: BigUint64Array;
}

/**
 * Ranges of sequences by the million, as an IntervalSet returns them: first, last, first, last, …,
 * ascending and merged.
 */
export type RangeBounds = Float64Array;

/** The content of one replica. `gaps` are the interior gaps between first and last. */
export interface CopyReport {
  readonly state: StreamState;
  readonly gaps: RangeBounds;
  readonly blocks: BlockDigests;
}

/** The parts of one message, for comparing message by message. */
export type RecordDigest = PartDigests;

/** How often each fault of the origin fired. A fault that was only armed does not count. */
export interface OriginHits {
  readonly refused: number;
  readonly lost: number;
  readonly repeated: number;
  /** For each stall, in order: whether anything that was due had to wait. */
  readonly stalls?: readonly boolean[];
  /** Only on the simulator's origin. */
  readonly spoiltAnswers?: number;
  readonly spoiltDeliveries?: number;
  readonly lateAnswers?: number;
}

/** The origin's deliveries and gaps, recorded before hand-over. */
export interface LedgerReport {
  /** The origin at the end of the run, its sentinel included. */
  readonly origin: StreamState;
  readonly sentinel: number | null;
  readonly tailGap: SeqRange | null;
  /**
   * `delivered`: sequences that some consumer delivered. `passedOver`: those that some consumer
   * skipped.
   */
  readonly delivered: RangeBounds;
  readonly passedOver: RangeBounds;
  /** Digests of the origin's content as it was created, delivered or not. */
  readonly blocks: BlockDigests;
  /** Not given: unknown. */
  readonly strikes?: OriginHits;
}

/**
 * Reads a copy in the thread or process that holds it. Ranges are closed, at most a few blocks
 * long.
 */
export interface CopyReader {
  report(): Promise<CopyReport>;
  records(range: SeqRange): Promise<readonly RecordDigest[]>;
}

export interface LedgerReader {
  report(): Promise<LedgerReport>;
  /**
   * The origin's messages in the range as they were created, delivered or not, in ascending order.
   * Several may share a sequence. A message that was delivered but is missing here has unknown
   * content.
   */
  records(range: SeqRange): Promise<readonly OriginRecord[]>;
}

/** The parts of one message of the origin. */
export interface OriginRecord extends RecordDigest {
  /** How often the origin had been recreated when it stored the message; default 0. */
  readonly generation?: number;
}

export type DifferenceKind = 'lost' | 'duplicated' | 'reordered' | 'corrupt' | 'phantom' | 'state';

/** A sequence at which a replica differs from the origin or from another replica. */
export interface Difference {
  readonly kind: DifferenceKind;
  readonly replica: Slot;
  readonly seq: number;
  /** One line: which part differs, or where the content belongs. */
  readonly text: string;
}

export type MessageCounts = Readonly<
  Record<'ok' | 'lost' | 'duplicated' | 'reordered' | 'corrupt' | 'phantom' | 'unknown', number>
>;

/**
 * The outcome of a run. Only `held` is a pass. `violated`: a safety check failed. `stalled`: a
 * pause exceeded its limit. `uncovered`: a required fault was not triggered. `inconclusive`: the
 * run proves nothing. `harness`: lockstep itself failed.
 */
export type Verdict = 'held' | 'violated' | 'inconclusive' | 'stalled' | 'uncovered' | 'harness';

/** Process exit codes. Bad usage exits with 64. */
export const EXIT: Readonly<Record<Verdict, number>> = {
  held: 0,
  violated: 1,
  inconclusive: 2,
  stalled: 3,
  uncovered: 4,
  harness: 70,
};

export type FaultStatus = 'installed' | 'skipped' | 'indeterminate' | 'uncovered';

/** Whether and when a fault was injected, and how long the cluster took to recover. */
export interface FaultSummary {
  readonly kind: FaultKind;
  readonly target: string;
  readonly status: FaultStatus;
  /** Why it was skipped, uncovered or indeterminate. */
  readonly reason?: string;
  readonly atMs: number | null;
  readonly newLeaderMs: number | null;
  readonly firstMessageMs: number | null;
  readonly caughtUpMs: number | null;
}

/** Counts of a summary that a driver may be unable to see. */
export type Unseen = 'skips' | 'openings' | 'rollbacks' | 'retries';

/** The summary of a run, as `--json` prints it. */
export interface RunSummary {
  readonly schema: 1;
  readonly verdict: Verdict;
  readonly driver: DriverName;
  /** Only on nats, once the servers have started. */
  readonly server?: ServerSummary;
  readonly seed: number;
  readonly elapsedMs: number;
  readonly origin: StreamState & {
    readonly sentinel: number | null;
    readonly tailGap: SeqRange | null;
  };
  readonly replicas: readonly (StreamState & {
    readonly id: Slot;
    readonly digest: string;
  })[];
  readonly messages: MessageCounts;
  readonly skip: {
    readonly encoding: SkipEncoding | 'direct';
    /**
     * These four count proposals, so a skip that is proposed again counts again. They are null on
     * nats, where the driver does not see skips.
     */
    readonly sequences: number | null;
    readonly batches: number | null;
    readonly largestBatch: number | null;
    readonly refused: number | null;
  };
  readonly leadership: {
    readonly elections: number;
    readonly lastTerm: number;
  };
  readonly mirror: {
    /**
     * On nats: the consumers that existed when the driver looked, on servers that it started
     * itself. On other servers: null.
     */
    readonly openings: number | null;
    /** Null on nats: servers do not report them. */
    readonly rollbacks: number | null;
    readonly retries: number | null;
  };
  readonly faults: readonly FaultSummary[];
  readonly stallMs: number;
  /** Why the run is not held, with every reason found; empty if it is held. */
  readonly reasons: readonly Reason[];
  readonly rate: {
    readonly messagesPerSecond: number;
    readonly sequencesPerSecond: number;
  };
  readonly replay: string;
}

/**
 * One reason why a run is not held. A run lists all of them, not only the one that set the verdict.
 */
export interface Reason {
  readonly verdict: Exclude<Verdict, 'held'>;
  readonly text: string;
  readonly error?: ErrorData;
}
