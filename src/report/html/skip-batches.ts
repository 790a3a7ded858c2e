/** The batches of a run's skips that the report lists one by one, and the counts of all of them. */
import { objectOf, textOf, type Json } from '../../base/json.js';
import { SkipCounts } from '../../run/skip-counts.js';
import { numberOf, numberOrNull } from './fields.js';
import type { SkipBatch, SkipList } from './types.js';

const LISTED = 6;
/** How many of the listed batches come before the first refusal. */
const BEFORE_REFUSAL = 2;
/** More than are listed, because the file may have one replica's events before another's. */
const KEPT = 200;

export class SkipBatches {
  readonly #kept: SkipBatch[] = [];
  /** For each replica, the kept batch that was refused and has had no rollback yet. */
  readonly #refusedOf = new Map<string, SkipBatch>();
  readonly #counts = new SkipCounts();

  /** Takes the `propose` event of a skip. */
  addBatch(atMs: number, slot: string, event: Json): void {
    const [first, last] = [numberOf(event, 'first'), numberOf(event, 'last')];
    const refused = textOf(objectOf(event['refused'])['code']) || null;
    const term = numberOrNull(event, 'term') ?? 0;
    const batch = { atMs, slot, term, first, last, refused, rolledBackTo: null };
    this.#refusedOf.delete(slot);
    const commands = numberOf(event, 'count');
    if (!this.#counts.add({ term, first, last, commands, isRefused: refused !== null })) return;
    if (this.#keep(batch) && refused !== null) this.#refusedOf.set(slot, batch);
  }

  addRollback(slot: string, event: Json): void {
    this.#counts.rolledBack();
    const batch = this.#refusedOf.get(slot);
    this.#refusedOf.delete(slot);
    const at = batch === undefined ? -1 : this.#kept.indexOf(batch);
    if (at < 0) return;
    this.#kept[at] = { ...batch!, rolledBackTo: numberOrNull(objectOf(event['to']), 'seq') };
  }

  /** @param originMs  the time that becomes 0 */
  build(originMs: number): SkipList {
    const ordered = this.#kept.toSorted((one, other) => one.term - other.term);
    const refusal = ordered.findIndex(({ refused }) => refused !== null);
    const from = Math.max(0, Math.min(refusal - BEFORE_REFUSAL, ordered.length - LISTED));
    const listed = ordered.slice(from, from + LISTED);
    const { accepted, refused, sequences, largest } = this.#counts;
    return {
      accepted,
      refused,
      sequences,
      largest,
      listed: listed.map((one) => ({ ...one, atMs: one.atMs - originMs })),
    };
  }

  /** Keeps the first batches and the latest ones, until those after the first refusal are in. */
  #keep(batch: SkipBatch): boolean {
    const kept = this.#kept;
    if (kept.length === KEPT) {
      const hasRefusal = kept.some(({ refused }, at) => refused !== null && at < KEPT - LISTED);
      if (hasRefusal) return false;
      kept.splice(KEPT / 2, 1);
    }
    kept.push(batch);
    return true;
  }
}
