/**
 * The test's requests that a service has rejected under a fault. The test may send them again by itself.
 * Such a repeat has to meet the fault, as a real client's would, so it is not held back like a new message.
 */
import { setBounded } from '../../base/collections.js';

export class RejectedRequests {
  readonly #labels = new Map<string, true>();

  add(label: string): void {
    setBounded(this.#labels, label, true);
  }

  /** For a request that is about to be sent. Each rejection allows one repeat. */
  positionOf(label: string): 'repeat' | 'single' {
    return this.#labels.delete(label) ? 'repeat' : 'single';
  }
}
