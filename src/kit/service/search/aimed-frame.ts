/**
 * Finds the frame of a point by its message. Handlers can end in another order in each
 * trial, and then the count alone leads to the frame of another one.
 */
import { groupBy } from '../../../base/collections.js';
import type { Step } from '../proxy/traffic.js';
import { deliveryName } from './paths.js';

/** How a point finds its frame. `either`: by the count if its message is new, as one with the time in it is. */
export type Aim = 'count' | 'either' | 'message';

export class AimedFrame {
  /** Whether the count has chosen another frame, and the point's own has come later. */
  wasMissed = false;
  readonly #isByMessageOnly: boolean;
  readonly #names: readonly string[];
  readonly #byContent: ReadonlyMap<string | null, readonly Step[]>;
  readonly #nth: number;
  #count = 0;
  /** How many frames with the point's name have yet to come, with its own. */
  #left: number;
  #hasGuessed = false;

  /** @param known  the steps that the point counts in the trial without a fault */
  constructor(known: readonly Step[], nth: number, aim: Aim) {
    this.#isByMessageOnly = aim === 'message';
    this.#names = aim === 'count' ? [] : known.map(deliveryName);
    this.#byContent = groupBy(known, contentOf);
    this.#nth = nth;
    this.#left = this.#names.slice(0, nth).filter((name) => name === this.#names[nth - 1]).length;
  }

  /** Takes each counted step in turn, also after the fault. Whether it can be the point's. */
  is(step: Step): boolean {
    const name = this.#nameOf(step);
    const place = this.#names.indexOf(name) + 1;
    // One that has come early must not push the point to an earlier message.
    if (place <= this.#nth) this.#count++;
    if (place === 0) {
      const isGuess = !this.#isByMessageOnly && this.#count >= this.#nth;
      this.#hasGuessed ||= isGuess && this.#left > 0;
      return isGuess;
    }
    const isOwn = name === this.#names[this.#nth - 1] && --this.#left === 0;
    this.wasMissed ||= isOwn && this.#hasGuessed;
    return isOwn;
  }

  /** Its name in the trial without a fault. A message has another sequence if its publishers have raced. */
  #nameOf(step: Step): string {
    const [name, content] = [deliveryName(step), contentOf(step)];
    const equals = content === null ? [] : (this.#byContent.get(content) ?? []).map(deliveryName);
    return equals.includes(name) ? name : (equals[0] ?? name);
  }
}

/** Null: it is not about a delivery. */
function contentOf({ fingerprint, attempt = 1 }: Step): string | null {
  return fingerprint === undefined ? null : `${fingerprint} ${attempt}`;
}
