/**
 * A removed mirror closes its consumer, also at the origin, before the replica's turn ends. Until
 * it is restored, it requests no consumer and proposes nothing. Rule 7 of docs/mirror.md.
 * One object follows one life of a replica.
 */
import type { OriginCommand } from '../../core/mirror/types.js';
import type { Input, ReplicaEvent } from '../../core/replica/types.js';

export class RemovalCheck {
  readonly #fail: (text: string) => void;
  #isRemoved = false;
  /** Whether the mirror has a consumer by its events, and by its commands to the origin. */
  #hasConsumer = false;
  #isOpenAtOrigin = false;

  constructor(fail: (text: string) => void) {
    this.#fail = fail;
  }

  ordered(order: Input): void {
    if (order.type === 'configure') this.#isRemoved = !order.mirror;
  }

  reported(event: ReplicaEvent): void {
    if (event.kind === 'opening') this.#hasConsumer = event.state !== 'closed';
    if (!this.#isRemoved) return;
    if (event.kind === 'opening' && event.state === 'requested') {
      this.#fail('requested a consumer while its mirror was removed');
    }
    // A proposal from before the removal may be reported after it, but before the consumer's end.
    if (event.kind === 'propose' && !this.#hasConsumer) {
      this.#fail(
        `proposed ${event.what} ${event.first}..${event.last} while its mirror was removed`,
      );
    }
  }

  commanded({ type }: OriginCommand): void {
    if (type === 'open' || type === 'close') this.#isOpenAtOrigin = type === 'open';
  }

  turnEnded(): void {
    if (this.#isRemoved && (this.#hasConsumer || this.#isOpenAtOrigin)) {
      this.#fail('did not close its consumer when its mirror was removed');
    }
  }
}
