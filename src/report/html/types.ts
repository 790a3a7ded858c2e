/**
 * The content of a run's HTML report: plain data that the page carries as JSON. Its size has a
 * bound, whatever the length of the run. Times are milliseconds since the first delivery.
 */
import type { BenchData, TextTable } from './bench-types.js';
import type { IndexData } from './index-types.js';

/** `changes`: several roles, each too short to be drawn. `absent`: not a member of the cluster. */
export type LaneRole =
  | 'follower'
  | 'preCandidate'
  | 'candidate'
  | 'leader'
  | 'learner'
  | 'absent'
  | 'ended'
  | 'unknown'
  | 'changes'
  // Of a server or service of a test.
  | 'starting'
  | 'ready';

export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Span extends Interval {
  readonly role: LaneRole;
  readonly term: number;
  /** A frozen process keeps its role, but does nothing. */
  readonly isFrozen: boolean;
  /** How many roles it stands for. */
  readonly count: number;
}

/** A replica of a cluster, or a server or the user's service in a test. */
export interface Lane {
  readonly slot: string;
  readonly what: 'replica' | 'server' | 'service';
  readonly spans: readonly Span[];
  /** By the buckets of `ReportData.timesMs`: the last sequence of its store; null: not known yet. */
  readonly last: readonly (number | null)[];
  /** Messages that its store took in each bucket. */
  readonly messages: readonly number[];
  /** Indexes of the log, where the driver reports them; else empty. */
  readonly committed: readonly (number | null)[];
  readonly applied: readonly (number | null)[];
}

export interface FaultBand {
  readonly id: string;
  readonly kind: string;
  /** Empty: the origin, or links. The name of a stream has no lane. */
  readonly slot: string;
  readonly links: string;
  readonly fromMs: number;
  /** When it was healed, or the end of the run; null: it has no duration. */
  readonly toMs: number | null;
  readonly state: string;
  readonly reason: string;
  /** Since its injection; null: not measured. */
  readonly newLeaderMs: number | null;
  readonly firstMessageMs: number | null;
  readonly caughtUpMs: number | null;
}

/** `violation`, `harness` and `failure` are never merged with others. */
export type MarkKind =
  | 'violation'
  | 'harness'
  | 'failure'
  | 'refusal'
  | 'transfer'
  | 'ended'
  | 'condition'
  | 'note'
  | 'late'
  | 'member'
  | 'catchUp';

export interface Mark {
  readonly atMs: number;
  readonly kind: MarkKind;
  readonly slot: string;
  readonly text: string;
  /** How many of its kind it stands for, on this replica at this time. */
  readonly count: number;
}

/** Calls on a service. One stands for several of its kind if there are too many to draw. */
export interface Operations {
  readonly fromMs: number;
  /** Null: no response came. */
  readonly toMs: number | null;
  /** `excluding`: one of the calls that prove a response wrong. */
  readonly state: 'answered' | 'unanswered' | 'wrong' | 'excluding';
  readonly key: string;
  /** The first of them, with its response. */
  readonly text: string;
  readonly count: number;
}

/** Batches that a leader proposed to skip a gap, in one bucket. */
export interface Skips {
  readonly atMs: number;
  readonly slot: string;
  readonly first: number;
  readonly last: number;
  readonly batches: number;
  readonly sequences: number;
  readonly refused: number;
}

/** One batch that a leader proposed to skip a gap. */
export interface SkipBatch {
  readonly atMs: number;
  readonly slot: string;
  readonly term: number;
  readonly first: number;
  readonly last: number;
  /** The code of the refusal. Null: the batch was accepted. */
  readonly refused: string | null;
  /** The sequence to which the refusal took the cursor back. Null: there was no rollback. */
  readonly rolledBackTo: number | null;
}

export interface SkipList {
  /** The batches around the first refusal, or else the first ones. */
  readonly listed: readonly SkipBatch[];
  /** Numbers of batches in the whole run. */
  readonly accepted: number;
  readonly refused: number;
  /** The sequences of all accepted batches, and the commands of the largest one. */
  readonly sequences: number;
  readonly largest: number;
}

export interface Stall extends Interval {
  /** The part of the interval that counts toward the limit. */
  readonly ms: number;
}

/** The time of a failed run to look at first. */
export interface Focus {
  readonly on: 'finding' | 'stall';
  readonly atMs: number;
  /** The faults that can explain it, the nearest one first. */
  readonly faults: readonly FaultBand[];
}

/** Sequences that the origin lacks. */
export interface Gaps {
  readonly ranges: readonly { readonly first: number; readonly last: number }[];
  readonly count: number;
  readonly sequences: number;
}

/** An event of a service test. `suspect` is a frame of a message that the failure is about. */
export interface TraceRow {
  readonly atMs: number;
  readonly kind: 'frame' | 'suspect' | 'log' | 'leader' | 'process' | 'fault';
  readonly who: string;
  /** The label of a frame's message. */
  readonly message: string;
  readonly text: string;
  /** How many events before it are left out. */
  readonly omitted: number;
}

/** A moment in the story of a message. The label of a `log` step is a line of the service. */
export interface StoryStep {
  readonly atMs: number;
  readonly slot: string;
  readonly kind: 'frame' | 'lost' | 'log' | 'fault';
  readonly label: string;
}

/** What happened to the message that the failure of a service test is about. */
export interface StoryData {
  readonly message: string;
  readonly steps: readonly StoryStep[];
  /** How many later steps are left out. */
  readonly omitted: number;
}

export interface ReportData {
  readonly name: string;
  readonly driver: string;
  readonly seed: number | null;
  readonly version: string;
  /** The version of the nats-servers, then the changes to their configuration. Empty without any. */
  readonly servers: readonly string[];
  /** For a run with `streams`: their results, and the one whose progress is drawn. */
  readonly streams: { readonly results: TextTable; readonly drawn: string } | null;
  /** Null: the file ends before the run did. */
  readonly verdict: string | null;
  readonly reasons: readonly string[];
  readonly replay: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** Ends of the buckets, all of one width. */
  readonly timesMs: readonly number[];
  readonly lanes: readonly Lane[];
  readonly faults: readonly FaultBand[];
  readonly marks: readonly Mark[];
  readonly operations: readonly Operations[];
  readonly trace: readonly TraceRow[];
  readonly story: StoryData | null;
  /** Null unless the verdict is `stalled`. */
  readonly stall: Stall | null;
  readonly focus: Focus | null;
  /** How many messages equal the origin's, and on which replicas; null: the events do not say. */
  readonly compared: { readonly equal: number; readonly replicas: readonly string[] } | null;
  readonly skips: readonly Skips[];
  readonly skipList: SkipList;
  readonly gaps: Gaps;
}

/** What a page can carry. */
export type PageData = ReportData | BenchData | IndexData;
