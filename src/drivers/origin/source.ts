/**
 * An origin's thread drives a source that answers consumers, has frames to send and can report
 * afterwards what it handed out. The service of made content is one; a stream on a server is
 * another. Time is an argument, frames are return values; a source that learns of something by
 * other means calls its owner, who then pumps it.
 */
import type { Hasher } from '../../base/hasher.js';
import type { Member } from '../../base/member.js';
import type { OriginCommand, OriginFrame } from '../../core/mirror/types.js';
import type { PartDigests } from '../../core/stream/store.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { LedgerReport } from '../../run/types.js';
import type { OriginFaults } from './faults.js';

export interface AddressedFrame {
  readonly to: Member;
  readonly frame: OriginFrame;
}

/** Told before anything is handed over. */
export interface LedgerSink {
  delivered(range: SeqRange): void;
  passedOver(range: SeqRange): void;
}

export interface OriginSource {
  /** The last sequence that a mirror has to reach. */
  readonly last: number;
  /** How many messages there were when the source was made, a sentinel counted. */
  readonly messages: number;
  /** When the first delivery of all was made; null before. */
  readonly firstDeliveryMs: number | null;
  /** The highest sequence that was ever handed out; 0 before the first. */
  readonly handedOut: number;
  command(from: Member, command: OriginCommand, nowMs: number): void;
  /** The frames to send now, in order. */
  pump(nowMs: number): AddressedFrame[];
  /** When pump has something to say without another command; null: only after one. */
  nextDueMs(nowMs: number): number | null;

  /** As in RunningCluster. Not given: lockstep does not publish this source's messages. */
  holdBack?(share: number): number | null;

  // Faults.

  /** Forgets the live consumer and reports nothing. False: there was none. */
  dropConsumer(): boolean;
  /** Faults of the traffic, checked before anything is sent. */
  readonly faults: OriginFaults;

  // For the checker, once nothing moves any more.

  /** The ledger's report without the parts that the sink received. */
  report(): Omit<LedgerReport, 'delivered' | 'passedOver'>;
  /** Messages in the range as they were made, rising; several may share a sequence. */
  records(range: SeqRange): readonly PartDigests[];
}

/** The services that a source gets from the thread that drives it. */
export interface OriginTools {
  readonly hasher: Hasher;
  readonly ledger: LedgerSink;
  /** Zeroed memory that all threads share; what was written to it must never change again. */
  readonly allocate: (size: number) => Uint8Array;
  /** Scales heartbeats. */
  readonly timeScale: number;
  /** Faults by chance are drawn from it. */
  readonly seed: number;
  /** There may be something to pump now. */
  readonly wake: () => void;
  /** A remark for the reader of the run, in one line. */
  readonly note: (text: string) => void;
}
