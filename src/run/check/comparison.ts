/** The state of a judgement: the ledger, the copies, and the differences so far. */
import type { Slot } from '../../base/member.js';
import type { IntervalSet } from '../../core/stream/intervals.js';
import type { Differences } from './differences.js';
import type { CopyReader, CopyReport, LedgerReader, LedgerReport } from '../types.js';

/** The ledger's report, arranged for lookups. */
export interface LedgerView {
  readonly reader: LedgerReader;
  readonly report: LedgerReport;
  readonly delivered: IntervalSet;
  readonly passedOver: IntervalSet;
  readonly digests: ReadonlyMap<number, bigint>;
}

/** One replica's report, arranged for lookups. */
export interface CopyView {
  readonly slot: Slot;
  readonly reader: CopyReader;
  readonly report: CopyReport;
  /** The replica must account for every sequence up to here. */
  readonly upTo: number;
  /**
   * `held`: sequences at which the replica reports a message. `absent`: all others up to its end or
   * `upTo`, whichever is later.
   */
  readonly held: IntervalSet;
  readonly absent: IntervalSet;
  readonly digests: ReadonlyMap<number, bigint>;
}

export interface Comparison {
  readonly ledger: LedgerView;
  readonly misplacedMax: number;
  readonly differences: Differences;
}
