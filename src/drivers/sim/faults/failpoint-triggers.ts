/**
 * Faults that wait for a moment of a run. When a member reaches a moment, the first fault that fits
 * fires right there, in the middle of that member's turn.
 */
import type { Moment } from '../../../scenario/faults/failpoints.js';
import type { Reached } from '../failpoints.js';
import type { Give, SimNode } from '../node.js';

export interface Waiting<T> {
  readonly moment: Moment;
  readonly what: T;
  /** Whether the fault waits for this member. */
  readonly fits: (node: SimNode) => boolean;
}

export class FailpointTriggers<T> {
  readonly #fire: (what: T, node: SimNode, give: Give) => void;
  #waiting: Waiting<T>[] = [];
  /** A fault is firing now. Moments that it causes trigger no further faults. */
  #firing = false;

  constructor(fire: (what: T, node: SimNode, give: Give) => void) {
    this.#fire = fire;
  }

  add(waiting: Waiting<T>): void {
    this.#waiting.push(waiting);
  }

  /** Stops waiting. Returns the faults that waited in vain. */
  end(): Waiting<T>[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  readonly reached: Reached = (moment, node, between) => {
    if (this.#firing) return;
    const at = this.#waiting.findIndex((each) => each.moment === moment && each.fits(node));
    if (at < 0) return;
    const [{ what }] = this.#waiting.splice(at, 1) as [Waiting<T>];
    this.#firing = true;
    try {
      if (between) node.settle();
      this.#fire(what, node, (struck, input) => {
        if (between) struck.input(input);
        else struck.order(input);
      });
    } finally {
      this.#firing = false;
    }
  };
}
