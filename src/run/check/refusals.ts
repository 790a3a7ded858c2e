/**
 * A refused proposal is followed by a rollback and a retry, before the mirror proposes again and
 * before the replica's turn ends. The cursor returns to where it was before the delivery. After a
 * mismatch on a stored sequence it moves to the store's last one, and the retry has no backoff.
 * Rules 4 and 6 of docs/mirror.md.
 *
 * One object follows one life of a replica. A replica that ends or freezes finishes no turn, so
 * nothing becomes due.
 */
import type { ReplicaEvent } from '../../core/replica/types.js';
import { isSkip } from '../skip-spans.js';

type Of<Kind> = Extract<ReplicaEvent, { kind: Kind }>;

interface Refusal {
  /** Such as `skips 6..15`. */
  readonly text: string;
  readonly code: string;
  /** The sequence at which the rollback must leave the cursor. */
  readonly cursor: number;
  awaits: 'rollback' | 'retry';
}

/** After these refusals the next leader opens a consumer, so this replica may schedule none. */
const OF_LEADERSHIP: readonly string[] = ['notLeader', 'staleTerm', 'transferring'];

export class RefusalCheck {
  readonly #fail: (text: string) => void;
  #refusal: Refusal | null = null;
  #storeLast = 0;
  /** The first sequence that the origin delivers to the present consumer. */
  #startSeq = 0;
  /** The first sequence of a skip whose message has not been accepted yet. */
  #skipFrom: number | null = null;

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  reported(event: ReplicaEvent): void {
    if (event.kind === 'apply') this.#storeLast = event.last;
    else if (event.kind === 'opening') this.#opening(event);
    else if (event.kind === 'propose') this.#proposed(event);
    else if (event.kind === 'rollback') this.#rolledBack(event);
    else if (event.kind === 'retry') this.#retried(event);
  }

  turnEnded(): void {
    this.#requireHandled();
  }

  #opening({ state, startSeq }: Of<'opening'>): void {
    if (state === 'requested') this.#storeLast = startSeq - 1;
    this.#startSeq = startSeq;
    this.#skipFrom = null;
  }

  #proposed(event: Of<'propose'>): void {
    this.#requireHandled();
    const { what, first, last, refused } = event;
    if (refused !== null) {
      const { code } = refused;
      const before = what === 'identity' ? first : (this.#skipFrom ?? first) - 1;
      const cursor = code === 'mismatch' && first <= this.#storeLast ? this.#storeLast : before;
      this.#refusal = { text: `${what} ${first}..${last}`, code, cursor, awaits: 'rollback' };
      return;
    }
    // A skip to the consumer's start belongs to no delivery: once it is done, the cursor is there.
    const endsSetUp = what === 'reset' ? last < this.#startSeq : last === this.#startSeq - 1;
    this.#skipFrom = isSkip(event) && !endsSetUp ? (this.#skipFrom ?? first) : null;
  }

  #rolledBack({ to }: Of<'rollback'>): void {
    const refusal = this.#refusal;
    if (refusal === null) return;
    refusal.awaits = 'retry';
    if (to.seq === refusal.cursor) return;
    this.#fail(
      `has its cursor at ${to.seq} after ${refusal.text} was refused, not at ${refusal.cursor}`,
    );
  }

  #retried({ cause, attempt, inTicks }: Of<'retry'>): void {
    const refusal = this.#refusal;
    if (refusal?.awaits !== 'retry') return;
    if (inTicks === null && !OF_LEADERSHIP.includes(refusal.code)) return;
    this.#refusal = null;
    if (cause === 'mismatch' && attempt > 0)
      this.#fail(`backs off after the mismatch of ${refusal.text}`);
  }

  #requireHandled(): void {
    const refusal = this.#refusal;
    if (refusal === null) return;
    this.#refusal = null;
    this.#fail(
      `went on without a ${refusal.awaits} after ${refusal.text} was refused (${refusal.code})`,
    );
  }
}
