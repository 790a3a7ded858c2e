/** Counts events for the summary of a run. Its memory does not grow with the run. */
import { counted } from '../base/text.js';
import type { SkipEncoding } from '../core/mirror/types.js';
import type { ReplicaEvent } from '../core/replica/types.js';
import { SkipCounts } from './skip-counts.js';
import { isSkip } from './skip-spans.js';
import type { RunSummary, Unseen } from './types.js';

export class Tally {
  #elections = 0;
  #lastTerm = 0;
  #openings = 0;
  #rollbacks = 0;
  #retries = 0;
  readonly #skips = new SkipCounts();
  #mismatches = 0;
  /** The last entry whose mismatches were counted. Every replica reports each entry. */
  #mismatchedAt = 0;
  readonly #unseen: readonly Unseen[];

  /** @param unseen  what the driver does not report: its count is null, not 0 */
  constructor(unseen: readonly Unseen[] = []) {
    this.#unseen = unseen;
  }

  /** Describes the commands that replicas applied out of place. Null: there were none. */
  get mismatch(): string | null {
    if (this.#mismatches === 0) return null;
    const text = `${counted(this.#mismatches, 'committed command')} did not follow the last sequence`;
    const { ignored } = this.#skips;
    if (ignored === null) return text;
    return `${text}: the leader went on although its skip of ${ignored} was refused`;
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
        this.#skips.rolledBack();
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
    const { sequences, accepted: batches, largest: largestBatch, refused } = this.#skips;
    return { encoding, sequences, batches, largestBatch, refused };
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
    const { term, first, last, count: commands, refused } = event;
    this.#skips.add({ term, first, last, commands, isRefused: refused !== null });
  }
}
