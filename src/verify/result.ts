/**
 * The result of a verification, its report and its exit code. `schema` rises when a field changes.
 */
import type { Evidence } from '../base/decision.js';
import type { Load } from '../nats/jetstream/batches.js';
import type { SeqRange } from '../core/stream/types.js';
import type { Example } from './comparison.js';
import type { DifferenceKind, Explanation, Found } from './findings.js';
import type { MessagePart } from './record-compare.js';
import type { StateFacts } from './stream-facts.js';

export type Depth = 'state' | 'sample' | 'full';

export type VerifyResultKind =
  | 'identical'
  | 'no difference seen'
  | 'explained'
  | 'different'
  | 'inconclusive'
  | 'behind';

/** How far the mirror is from its origin's end. The mirror's own report is never used for this. */
export type BacklogStatus =
  /** It has everything that its origin can deliver. */
  | 'caught up'
  /**
   * As `caught up`, and the origin's last sequences hold no message. They follow with the next
   * message.
   */
  | 'tail gap'
  /** Messages are pending, but those pending at the first sample have arrived. */
  | 'keeps up'
  | 'lagging'
  /** The mirror's last sequence did not move between two samples. */
  | 'stopped'
  | 'stopped: sealed'
  /** Only one sample was taken. */
  | 'pending'
  | 'unknown';

export interface BacklogReport {
  readonly status: BacklogStatus;
  /** Messages that the origin would deliver next; null: unknown. */
  readonly messages: number | null;
  /** Milliseconds between the two samples; null: only one was taken. */
  readonly watchedMs: number | null;
  /** The mirror's last sequence at the latest sample; null: there is no sample. */
  readonly mirrorLast: number | null;
}

export interface SideReport {
  readonly name: string;
  /** The API prefix of a source in another domain or account. */
  readonly api?: string;
  /** What a source selects, if the same stream is a source more than once. */
  readonly filter?: string;
  /** False: the server reports that the stream does not exist, or no longer exists. */
  readonly exists: boolean;
  readonly created: string;
  readonly state: StateFacts;
}

export interface VerifyReport {
  readonly schema: 1;
  /** Present if `mirror` is a stream with sources and `origin` is one of them. */
  readonly gathers?: true;
  /** Present if `mirror` is no longer a mirror, for example since it was promoted. */
  readonly promoted?: true;
  readonly result: VerifyResultKind;
  /** The reason for the result, unless the lists below show it. */
  readonly reason: string | null;
  /** What had to be examined for this result, and what was. */
  readonly evidence: readonly Evidence[];
  readonly origin: SideReport;
  /** `reported` is the mirror's own report. No result depends on it. */
  readonly mirror: SideReport & {
    readonly reported: { readonly lag: number; readonly error: string | null } | null;
  };
  /**
   * The mirror's last sequence at the start, unless `--to` or an early end lowered it. The report
   * covers nothing above it.
   */
  readonly up_to: number;
  readonly coverage: {
    readonly depth: Depth;
    readonly from: number;
    /** Below `from`: nothing was compared. */
    readonly to: number;
    /** Messages that both sides have and that were compared. */
    readonly compared: number;
    /** How many sequences were sampled; null: all were read. */
    readonly sampled: number | null;
    /** The conclusion in words, including what it says about messages that were not read. */
    readonly claim: string;
  };
  readonly backlog: BacklogReport;
  readonly explained: readonly Shared<Explanation>[];
  /** The mirror lacks these, and it is unknown whether one of its limits dropped them. */
  readonly unknown: readonly Shared<Explanation>[];
  readonly differences: readonly (Shared<DifferenceKind> & {
    readonly parts?: ChangedParts;
    /** The first ranges list their own parts. */
    readonly ranges: readonly (SeqRange & { readonly parts?: ChangedParts })[] | null;
  })[];
  readonly examples: readonly Example[];
  /** For an object store: differing and kept messages, by object. */
  readonly objects: readonly ObjectFinding[];
  readonly notes: readonly string[];
  /** Server names by side; empty without a cluster. */
  readonly replicas: { readonly origin: readonly string[]; readonly mirror: readonly string[] };
  readonly load: LoadReport;
  /** The recommended next step, in one or two sentences. */
  readonly next: string;
}

/** For each part, the number of changed messages in which it differs. */
export type ChangedParts = Readonly<Partial<Record<MessagePart, number>>>;

export interface Shared<Kind extends string> extends Found<Kind> {
  /**
   * A pattern that matches all their subjects; null: they have nothing in common, or it is unknown.
   */
  readonly subject: string | null;
}

/** Exit codes, from the best result to the worst. A doubt must not hide a proven stall. */
const EXITS: Readonly<Record<VerifyResultKind, number>> = {
  identical: 0,
  'no difference seen': 0,
  explained: 0,
  inconclusive: 2,
  behind: 3,
  different: 1,
};

/** @param results  one or more */
export function worstOf(results: readonly VerifyResultKind[]): VerifyResultKind {
  return (Object.keys(EXITS) as VerifyResultKind[]).findLast((each) => results.includes(each))!;
}

export function exitOf({ result }: Pick<VerifyReport, 'result'>, strict: boolean): number {
  return strict && result === 'explained' ? EXITS.different : EXITS[result];
}

export type LoadReport = Readonly<Record<'msgs' | 'bytes' | 'api_calls', number>>;

export function loadReport({ messages, bytes }: Load, calls: number): LoadReport {
  return { msgs: messages, bytes, api_calls: calls };
}

/** Sequences of one kind that belong to one version of one object. */
export interface ObjectFinding {
  readonly kind: DifferenceKind | 'kept';
  readonly bucket: string;
  /** Null: no entry names the object any more. */
  readonly name: string | null;
  /** The token in the subject of its chunks; null: the entry does not contain it. */
  readonly nuid: string | null;
  readonly count: number;
  readonly first: number;
  readonly last: number;
  /** Whether the object's entry is among them. */
  readonly entry: boolean;
  /** Which chunks of the object, counted from 1; empty: unknown. */
  readonly chunks: readonly number[];
  /** How many chunks the object has; null: the entry does not contain it. */
  readonly of: number | null;
}
