/** The request, the tools and the outcome of a verification. */
import type { Hasher } from '../base/hasher.js';
import type { Settings } from '../nats/connect/settings.js';
import type { Load } from '../nats/jetstream/batches.js';
import type { Depth, VerifyReport } from './result.js';
import type { ResumeToken } from './resume.js';
import type { SidesGiven } from './resolve-streams.js';

export interface VerifyRequest extends SidesGiven {
  readonly depth: Depth;
  /** Null: from the first sequence on either side. */
  readonly from: number | null;
  /** Null: to the mirror's last sequence. */
  readonly to: number | null;
  /** For each side; null: unlimited. */
  readonly bytesPerSecond: number | null;
  readonly resume: ResumeToken | null;
  /** A user of the system account, used to ask each server; null: the servers are not asked. */
  readonly sysSettings: Settings | null;
}

export interface VerifyProgress extends Readonly<Load> {
  readonly next: number;
  readonly from: number;
  readonly to: number;
  readonly differences: number;
}

export interface VerifyTools {
  readonly hasher: Hasher;
  /** Seeds the random samples. */
  readonly seed: number;
  /** Milliseconds since 1970. */
  readonly clock: () => number;
  /** Ends the reading. The findings so far are reported as inconclusive. */
  readonly signal: AbortSignal;
  /** How long pending messages may take to arrive; default: what the server needs to recover. */
  readonly stallAfterMs?: number;
  readonly progress: (progress: VerifyProgress) => void;
}

export interface VerifyOutcome {
  readonly report: VerifyReport;
  /** Continues this verification; null: there is nothing to continue. */
  readonly token: ResumeToken | null;
}
