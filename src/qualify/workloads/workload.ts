/**
 * A workload is what a kind of client does with a stream, and what the servers promise that client.
 * It knows nothing of faults, and the runner knows only this interface. Its messages go into the
 * stream's ledger, so every replica is checked for them. Times are milliseconds since 1970.
 */
import type { Json } from '../../base/json.js';
import type { Prng } from '../../base/prng.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import type { StreamConfig } from '../config.js';
import type { Disturbances } from '../disturbances.js';
import type { Inventory } from '../inventory.js';
import type { Identify, Ledger, Published } from '../ledger.js';
import type { Copy } from '../losses.js';
import type { LimitPeriod } from '../limits.js';
import type { Publisher } from '../publisher.js';
import type { Obstacle } from '../symptoms.js';
import type { Extent } from './consumer-changes.js';

export interface Workload {
  /** What a pass names as not tested, if a stream could have had this workload. */
  readonly topic: string;
  /** The settings that a generated stream gets for it. */
  readonly needs: Json;
  /** Why a stream that takes messages cannot have it; null: it can. */
  readonly unfit: (config: StreamConfig, isCopied: boolean) => string | null;
  readonly clientOf: (context: Context) => Client;
}

export interface Context {
  readonly stream: string;
  /** Those of all streams of the scenario. */
  readonly streamNames?: readonly string[];
  /** Every configuration that the stream may have had, from the first on. */
  readonly configs: () => readonly StreamConfig[];
  /** The first one as the servers confirmed it, with their defaults. */
  readonly created: () => Json;
  /** When each of them can have been in force. */
  readonly periods: () => readonly LimitPeriod[];
  readonly admin: JetStreamAdmin;
  readonly inventory: Inventory;
  readonly disturbances: Disturbances;
  readonly prng: Prng;
  readonly ledger: Ledger;
  readonly publisher: Publisher;
  /** Publishes a new message on each subject that reaches the stream. */
  readonly mark: () => Promise<unknown>;
  readonly identify: Identify;
  /** A message's subject in this stream; null: the stream does not select the message. */
  readonly subjectOf: (message: Published) => string | null;
  /** Those that the run reads. */
  readonly consumers: () => readonly Changeable[];
  /** Whether the only copy of a consumer can have lost an acknowledgement of the first time by the second. */
  readonly mayForgetAck: (fromMs: number, untilMs: number) => boolean;
  /** From when on any client has allowed the stream to remove a message. */
  readonly releasedMs: NonNullable<Client['releasedMs']>;
  /** Whether a limit or a client can have removed a message. */
  readonly mayLackMessages: () => boolean;
  /** The same for the limits alone. */
  readonly mayHaveReachedLimits: () => boolean;
  /**
   * Returns whether a fault or an election between two times can have made it fetch a message from its
   * source again. It reads the whole ledger, so call it once for a check.
   */
  readonly refetchRule: () => (fromMs: number, untilMs: number) => boolean;
}

export interface Changeable {
  readonly name: string;
  /** Gives its worker a new message, which that ignores. */
  leaveOneOpen(): Promise<void>;
  /** Updates drawn settings. Errors: timeout, originRefused. */
  change(extent: Extent): Promise<void>;
}

export interface Client {
  /** How many of its operations the servers have confirmed. A pass needs one. */
  readonly confirmed: number;
  /** It rises while its audit is worth waiting for. Default: `confirmed`. */
  readonly progress?: number;
  /** What it could not test in this run, for the line `not tested:`. */
  readonly untested?: readonly string[];
  /** Called before any block is filled, for messages that have to be the first. */
  beforeFill?(seed: number): Promise<void>;
  /** Called before the load. What fails here is left untested. */
  prepare?(seed: number): void | Promise<void>;
  /** Its load during the faults. Afterwards one more step has to succeed, and later a series. */
  readonly load?: {
    readonly everyMs: number;
    /** How many steps may be under way. */
    readonly atOnce: number;
    /** The length of its series, if its steps are too much work for the usual one. */
    readonly inARow?: number;
    /** Returns why it did not succeed; null: it did. */
    readonly step: () => Promise<string | null>;
    /** The request of its latest step during the faults, such as `purge`. It needs `atOnce: 1`. */
    readonly kind?: () => string | undefined;
  };
  /**
   * From when on it has allowed the stream to remove a message. Infinite: it has not.
   *
   * @param message  null: it is not known which one had this sequence
   */
  releasedMs?(seq: number, message: Published | null): number;
  /** By when the servers had confirmed a request of its own that removes a message. Infinite: they have not. */
  goneMs?(seq: number, message: Published): number;
  /** Whether the stream has to remove a message by itself, sooner or later. */
  isSpent?(seq: number, message: Published): boolean;
  /** When a spent message is late, because no fault can have delayed its removal. Infinite: one can. */
  overdueMs?(message: Published): number;
  /** Called after each reading, and again while an obstacle is not final. */
  audit(seen: Seen): Obstacle[] | Promise<Obstacle[]>;
}

export interface Attempt {
  readonly atMs: number;
  readonly hasFailed: boolean;
  /** Of a step of a workload: why it has failed. */
  readonly failure?: string;
  readonly kind?: string;
}

/** What a reading of the stream has shown. */
export interface Seen {
  readonly copies: readonly Copy[];
  /** The messages of the fullest copy. */
  readonly held: Copy['held'];
  /** The sequence under which a message was acknowledged, found or delivered; null: there is none. */
  readonly seqOf: (message: Published) => number | null;
  /** The sequences of the unanswered messages that a replica was seen to store. Only for these are the removals known. */
  readonly found: ReadonlyMap<Published, number>;
  /** Whether an acknowledgement has named a sequence. */
  readonly isAcknowledged: (seq: number) => boolean;
  /** The earliest time at which a sequence can be gone, unless its subject got newer messages. */
  readonly expiredMs: (seq: number) => number;
  /** When each copy had been seen to begin after each of these sequences, in rising order. Infinite: it has not. */
  readonly passedMs: (seqs: readonly number[]) => [server: string, timesMs: number[]][];
  /** Whether a server was in the stream's group at a time. */
  readonly mayHold: (server: string, atMs: number) => boolean;
  /** The delete markers that were read, by sequence, with the times at which they were stored and read. */
  readonly markers: ReadonlyMap<
    number,
    { readonly subject: string; readonly storedMs?: number; readonly readMs?: number }
  >;
  /** The earliest time at which it can be gone for any reason. */
  readonly removedMs: (seq: number) => number;
}
