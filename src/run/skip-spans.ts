/**
 * Which leader proposed which skipped sequences, and which batch was refused. Accepted batches that
 * follow one another in one consumer are one span. Only the first spans are kept.
 */
import type { Slot } from '../base/member.js';
import type { ReplicaEvent } from '../core/replica/types.js';

const SPANS_MAX = 200;

/** Consecutive batches that Raft accepted from one leader, or one batch that it refused. */
export interface SkipSpan {
  readonly slot: Slot;
  readonly term: number;
  readonly first: number;
  readonly last: number;
  readonly batches: number;
  /** The code of the refusal. Null: the batches were accepted. */
  readonly refused: string | null;
  /** The sequence to which the refusal took the cursor back. Null: there was no rollback. */
  readonly rolledBackTo: number | null;
}

type Proposed = Extract<ReplicaEvent, { kind: 'propose' }>;

/** Whether a proposal passes over sequences, in any encoding. */
export function isSkip({ what }: Pick<Proposed, 'what'>): boolean {
  return what === 'skips' || what === 'range' || what === 'reset';
}

export class SkipSpans {
  readonly #spans: SkipSpan[] = [];
  /** For each slot, the index of the span that its latest proposal belongs to. */
  readonly #open = new Map<Slot, number>();

  add(slot: Slot, event: ReplicaEvent): void {
    if (event.kind === 'propose') this.#proposed(slot, event);
    if (event.kind === 'opening') this.#open.delete(slot);
    if (event.kind === 'rollback') this.#rolledBack(slot, event.to.seq);
  }

  /** In the order of the terms, because one slot may be reported completely before the next. */
  report(): SkipSpan[] {
    return [...this.#spans].sort((one, other) => one.term - other.term);
  }

  #proposed(slot: Slot, event: Proposed): void {
    const at = this.#open.get(slot);
    this.#open.delete(slot);
    if (!isSkip(event)) return;
    const { term, first, last } = event;
    const refused = event.refused?.code ?? null;
    if (at !== undefined && ignores(this.#spans[at]!, event)) return;
    if (at !== undefined && continues(this.#spans[at]!, event)) {
      const span = this.#spans[at]!;
      this.#spans[at] = { ...span, last, batches: span.batches + 1 };
      this.#open.set(slot, at);
    } else if (this.#spans.length < SPANS_MAX) {
      this.#open.set(slot, this.#spans.length);
      this.#spans.push({ slot, term, first, last, batches: 1, refused, rolledBackTo: null });
    }
  }

  #rolledBack(slot: Slot, rolledBackTo: number): void {
    const at = this.#open.get(slot);
    this.#open.delete(slot);
    if (at === undefined || this.#spans[at]!.refused === null) return;
    this.#spans[at] = { ...this.#spans[at]!, rolledBackTo };
  }
}

/** Whether the leader reports the batch that was just refused as accepted. */
function ignores(span: SkipSpan, { first, refused }: Proposed): boolean {
  return span.refused !== null && refused === null && span.first === first;
}

function continues(span: SkipSpan, { term, first, refused }: Proposed): boolean {
  return span.refused === null && refused === null && span.term === term && span.last + 1 === first;
}
