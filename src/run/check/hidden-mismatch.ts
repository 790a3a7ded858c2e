/**
 * Follows `storeAhead` with `onMismatch: wait`, from the fault's order and the replica's events.
 * The fault hides one mismatch from the mirror, and then every frame until the consumer is closed.
 * The mirror cannot be blamed for either.
 */
import type { Input, ReplicaEvent } from '../../core/replica/types.js';

export class HiddenMismatch {
  /** Armed faults that have not hidden a mismatch yet. */
  #armed = 0;
  #state: 'heard' | 'refused' | 'silenced' = 'heard';

  get silencesMirror(): boolean {
    return this.#state !== 'heard';
  }

  ordered(order: Input): void {
    if (order.type === 'storeAhead' && order.isHidden) this.#armed++;
  }

  /** Takes each event. Returns whether it is a proposal whose outcome the mirror may not know. */
  hides(event: ReplicaEvent): boolean {
    if (event.kind === 'opening' && event.state === 'closed') this.#state = 'heard';
    if (event.kind !== 'propose') return false;
    if (this.#state === 'refused') {
      // The mirror reports the refused proposal as accepted, so the fault is used up.
      this.#armed--;
      this.#state = 'silenced';
    } else if (this.#state === 'heard' && this.#armed > 0 && event.refused?.code === 'mismatch') {
      this.#state = 'refused';
    }
    return this.silencesMirror;
  }
}
