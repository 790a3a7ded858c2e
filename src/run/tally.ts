/** Counts events for the summary of a run. Its memory does not grow with the run. */
import { counted } from '../base/text.js';
import type { SkipEncoding } from '../core/mirror/types.js';
import type { ReplicaEvent } from '../core/replica/types.js';
import { isSkip } from './skip-spans.js';
import type { RunSummary, Unseen } from './types.js';

export class Tally {
  #elections = 0;
  #lastTerm = 0;
  #openings = 0;
  #rollbacks = 0;
  #retries = 0;
  #refused = 0;
  #sequences = 0;
  #batches = 0;
  #largestBatch = 0;
  #mismatches = 0;
  /** The last entry whose mismatches were counted. Every replica reports each entry. */
  #mismatchedAt = 0;
  /** A refused skip that no rollback has followed yet, and the first one that was taken for done. */
  #refusedSkip: string | null = null;
  #ignoredSkip: string | null = null;
  readonly #unseen: readonly Unseen[];

  /** @param unseen  what the driver does not report: its count is null, not 0 */
  constructor(unseen: readonly Unseen[] = []) {
    this.#unseen = unseen;
  }

  /** Describes the commands that replicas applied out of place. Null: there were none. */
  get mismatch(): string | null {
    if (this.#mismatches === 0) return null;
    const text = `${counted(this.#mismatches, 'committed command')} did not follow the last sequence`;
    if (this.#ignoredSkip === null) return text;
    return `${text}: the leader went on although its skip of ${this.#ignoredSkip} was refused`;
  }

  add(event: ReplicaEvent): void {
    switch (event.kind) {
      case 'role':
        this.#lastTerm = Math.max(this.#lastTerm, event.term);
        if (event.role === 'leader') this.#elections++;
        return;
      case 'opening':
        if (event.state === 'opened') this.#openings++;
        return;
      case 'rollback':
        this.#rollbacks++;
        this.#refusedSkip = null;
        return;
      case 'retry':
        if (event.inTicks !== null && event.cause !== 'leading') this.#retries++;
        return;
      case 'apply':
        if (event.mismatched === 0 || event.index <= this.#mismatchedAt) return;
        this.#mismatchedAt = event.index;
        this.#mismatches += event.mismatched;
        return;
      case 'propose':
        this.#proposal(event);
        return;
      default:
    }
  }

  skip(encoding: SkipEncoding | 'direct'): RunSummary['skip'] {
    if (this.#unseen.includes('skips')) {
      return { encoding, sequences: null, batches: null, largestBatch: null, refused: null };
    }
    return {
      encoding,
      sequences: this.#sequences,
      batches: this.#batches,
      largestBatch: this.#largestBatch,
      refused: this.#refused,
    };
  }

  get leadership(): RunSummary['leadership'] {
    return { elections: this.#elections, lastTerm: this.#lastTerm };
  }

  get mirror(): RunSummary['mirror'] {
    return {
      openings: this.#seen('openings', this.#openings),
      rollbacks: this.#seen('rollbacks', this.#rollbacks),
      retries: this.#seen('retries', this.#retries),
    };
  }

  #seen(what: Unseen, count: number): number | null {
    return this.#unseen.includes(what) ? null : count;
  }

  #proposal(event: Extract<ReplicaEvent, { kind: 'propose' }>): void {
    if (!isSkip(event)) return;
    const skip = `${event.first}..${event.last} in term ${event.term}`;
    if (event.refused !== null) {
      this.#refused++;
      this.#refusedSkip = skip;
      return;
    }
    if (skip === this.#refusedSkip) this.#ignoredSkip ??= skip;
    this.#sequences += event.last - event.first + 1;
    this.#batches++;
    this.#largestBatch = Math.max(this.#largestBatch, event.count);
  }
}
