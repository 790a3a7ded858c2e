/** Draws that are not put back until all are used up, so that no kind of request stays away for long. */
import type { Prng } from '../../base/prng.js';

export class Deck<Card> {
  readonly #prng: Prng;
  readonly #cards: readonly Card[];
  #left: Card[] = [];

  /** @param cards  one that is listed twice comes twice as often */
  constructor(prng: Prng, cards: readonly Card[]) {
    this.#prng = prng;
    this.#cards = cards;
  }

  draw(): Card {
    if (this.#left.length === 0) this.#left = [...this.#cards];
    return this.#left.splice(this.#prng.below('card', this.#left.length), 1)[0]!;
  }
}
