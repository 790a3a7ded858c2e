/** What the streams, consumers and services of one test share. */
import type { TestbedClient } from '../../testbed/client.js';
import type { Within } from '../../testbed/until.js';
import type { Waits } from '../cluster/pending-calls.js';
import type { FaultLog } from './fault-log.js';
import type { HealTimers } from './healings.js';
import type { Patience } from './patience.js';
import type { Traffic } from './proxy/traffic.js';
import type { RejectedRequests } from './rejected-requests.js';

/** Where a message of the test stands in its call: before others, after them, or alone. A `repeat` is alone, and was rejected under a fault. */
export type Position = 'early' | 'last' | 'single' | 'repeat';

/** The stream and the subject to which the test publishes a message. */
export interface Destination {
  readonly stream: string;
  readonly subject: string;
}

export interface TestParts {
  /** The names of the servers. */
  readonly servers: readonly string[];
  readonly client: TestbedClient;
  readonly traffic: Traffic;
  readonly rejected: RejectedRequests;
  readonly faults: FaultLog;
  readonly healings: HealTimers;
  readonly waits: Waits;
  readonly patience: Patience;
  /** Aborted when the test is over. */
  readonly signal: AbortSignal;
  /**
   * Awaited before the test sends a message, so that an armed fault can hold it back. A request has no stream.
   * Returns the number of the message; 0: no service has started yet.
   */
  readonly beforeSend: (position: Position, subject: string, stream?: string) => Promise<number>;
  /** How long an attempt of `request` waits, unless the test says so. */
  readonly requestTimeout: () => string;
  /** The default time limit of a wait for the work of services. */
  readonly defaultWithin: () => string;
  /** The time that this wait does not count: all of an armed fault, or with a limit of the test's own, its wait for an idle service. Nor does the wait for a lost response count. */
  readonly pausedMsOf: (options: Within) => () => number;
  /** Whether an armed fault has been injected. */
  readonly isUnderFault: () => boolean;
}

/** Work that outlives a failed test ends with an error. That must not be an unhandled rejection. */
export function quietAfterTest<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  const result: Promise<T> = work.catch((error: unknown) => {
    if (signal.aborted) result.catch(() => undefined);
    throw error;
  });
  return result;
}
