/**
 * What the consumers of a work queue or of an interest stream let it remove. A message stays until
 * every consumer that selects it has acknowledged it, and then goes. If none selects it, a work
 * queue keeps it and an interest stream does not.
 */
import { maxOf, sumOf } from '../../base/collections.js';
import type { Published } from '../ledger.js';
import type { TestedConsumer } from './consumer.js';
import type { Client } from './workload.js';

export class Retention implements Client {
  readonly #consumers: readonly TestedConsumer[];
  readonly #keepsUnselected: boolean;

  constructor(consumers: readonly TestedConsumer[], keepsUnselected: boolean) {
    this.#consumers = consumers;
    this.#keepsUnselected = keepsUnselected;
  }

  get confirmed(): number {
    return sumOf(this.#consumers, ({ confirmed }) => confirmed);
  }

  releasedMs(_seq: number, message: Published | null): number {
    if (message === null) return 0;
    const own = this.#consumers.filter((consumer) => consumer.settings.selects(message));
    if (own.length === 0) return this.#keepsUnselected ? Infinity : 0;
    return maxOf(own.map((consumer) => consumer.worker.deliveries.ackedMs(message)));
  }

  isSpent(seq: number, message: Published): boolean {
    return this.releasedMs(seq, message) < Infinity;
  }

  /** The ledger shows a message that went too early, and `isSpent` one that stays. */
  audit(): [] {
    return [];
  }
}
