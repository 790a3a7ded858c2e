/**
 * A push consumer with flow control stops after a window of bytes, unless its worker has answered a
 * request. It has one request open at a time, so only the next one shows that it took the answer.
 */
import type { Disturbances } from '../disturbances.js';

export class FlowControl {
  readonly #requestsMs: number[] = [];

  note(atMs: number): void {
    this.#requestsMs.push(atMs);
  }

  /** A new leader forgets the open request, so no fault may lie between the two. */
  wasTested(isStruck: Disturbances['isStruck']): boolean {
    return this.#requestsMs.slice(1).some((atMs, at) => !isStruck(this.#requestsMs[at]!, atMs));
  }
}
