/**
 * A record of what the origin handed out and skipped. It lives in the origin's thread and is
 * updated before bytes leave that thread, so later changes to shared bytes cannot affect it. The
 * ledger knows sequences only. The origin keeps digests of their content, taken when it was
 * created.
 */
import { IntervalSet } from '../../core/stream/intervals.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { LedgerReport } from '../types.js';

export class Ledger {
  readonly #delivered = new IntervalSet();
  readonly #passedOver = new IntervalSet();

  /** Call it before the messages of the range leave for a consumer. An empty range adds nothing. */
  delivered(range: SeqRange): void {
    this.#delivered.add(range.first, range.last);
  }

  /** The origin sends a consumer past this range, since no message is left in it. */
  passedOver(range: SeqRange): void {
    this.#passedOver.add(range.first, range.last);
  }

  ranges(): Pick<LedgerReport, 'delivered' | 'passedOver'> {
    return { delivered: this.#delivered.bounds(), passedOver: this.#passedOver.bounds() };
  }
}
