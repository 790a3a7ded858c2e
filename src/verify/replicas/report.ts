/** The report on the replicas of one stream. `schema` rises when a field changes. */
import type { Evidence } from '../../base/decision.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { Findings, Found } from '../findings.js';
import type { MessagePart } from '../record-compare.js';
import type { LoadReport } from '../result.js';
import type { StateFacts } from '../stream-facts.js';
import { contentsOf, kindOf, NONE, UNREAD, type Pattern } from './comparison.js';
import type { ReplicaExplanation } from './facts.js';

export type ReplicasResult = 'identical' | 'explained' | 'different' | 'inconclusive';

/** One replica, by the name of its server. */
export interface ReplicaReport {
  readonly leader: boolean;
  readonly current: boolean;
  /** How much of it was read. */
  readonly read: 'whole' | 'part' | 'none';
  readonly messages: number;
  readonly bytes: number;
  /** Why it was not read to the end; null: it was read to the end. */
  readonly reason: string | null;
}

/** Sequences at which the replicas disagree in the same way. */
export interface Disagreement extends SeqRange {
  /**
   * `missing`: some replicas lack a message, all others hold the same one; `changed`: contents
   * differ.
   */
  readonly kind: 'missing' | 'changed';
  /** Servers grouped by content: those in one list hold the same. */
  readonly holding: readonly (readonly string[])[];
  readonly lacking: readonly string[];
  /** Servers that were not read there. */
  readonly unread: readonly string[];
  readonly count: number;
  readonly ranges: readonly SeqRange[];
}

/** A sequence at which the replicas of a mirror disagree, compared with the origin. */
export interface AgainstOrigin {
  readonly seq: number;
  /** False: the origin no longer holds the message, or the mirror does not select it. */
  readonly held_by_origin: boolean;
  readonly like_origin: readonly string[];
  readonly unlike_origin: readonly string[];
}

export interface ReplicasReport {
  readonly schema: 1;
  readonly result: ReplicasResult;
  /** Why the result is inconclusive; null: it is not. */
  readonly reason: string | null;
  /** What had to be examined for this result, and what was. */
  readonly evidence: readonly Evidence[];
  readonly stream: { readonly name: string; readonly created: string; readonly state: StateFacts };
  /** Same as `coverage.to`. The report covers nothing above it. */
  readonly up_to: number;
  readonly coverage: {
    readonly depth: 'full';
    readonly from: number;
    /** The last sequence read from at least two replicas; below `from`: there is none. */
    readonly to: number;
    /** Sequences that at least one replica holds. */
    readonly compared: number;
    /** The conclusion in words. */
    readonly claim: string;
  };
  readonly replicas: Readonly<Record<string, ReplicaReport>>;
  readonly differences: readonly Disagreement[];
  /** For a mirror: its first differences, compared with the origin. */
  readonly against_origin: readonly AgainstOrigin[];
  /** For each part, the number of sequences at which it differs. */
  readonly parts: Readonly<Partial<Record<MessagePart, number>>>;
  readonly explained: readonly Found<ReplicaExplanation>[];
  /** Missing on a replica that is not current. */
  readonly behind: readonly Disagreement[];
  /** Differences that could not be read a second time. */
  readonly unconfirmed: readonly SeqRange[];
  readonly load: LoadReport;
  /** The recommended next step, in one or two sentences. */
  readonly next: string;
}

/** Turns patterns into lists of server names, in order of sequence. */
export function disagreements(
  found: Findings<Pattern>,
  servers: readonly string[],
): Disagreement[] {
  return found
    .all()
    .map(({ kind: pattern, ranges, ...bounds }) => ({
      kind: kindOf(pattern),
      holding: contentsOf(pattern).map((content) => serversWith(pattern, content, servers)),
      lacking: serversWith(pattern, NONE, servers),
      unread: serversWith(pattern, UNREAD, servers),
      ...bounds,
      ranges: ranges ?? [],
    }))
    .sort((one, other) => one.first - other.first);
}

function serversWith(pattern: Pattern, mark: string, servers: readonly string[]): string[] {
  return servers.filter((_server, at) => pattern[at] === mark);
}
