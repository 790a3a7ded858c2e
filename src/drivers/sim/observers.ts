/**
 * Observers of a running simulation, in addition to its events. An observer never changes what
 * happens.
 */
import type { MessageFault } from '../../scenario/sim-block.js';
import type { OnDraw } from '../../base/prng.js';
import type { ConductorOrder } from '../../core/election/conductor.js';
import type { OriginCommand, OriginFrame } from '../../core/mirror/types.js';
import type { Message } from '../../core/raft/types.js';

/** A payload on a link: between replicas, to or from the origin, or from the conductor. */
export type Crossed =
  | { readonly kind: 'message'; readonly message: Message }
  | { readonly kind: 'command'; readonly command: OriginCommand }
  | { readonly kind: 'frame'; readonly frame: OriginFrame }
  | { readonly kind: 'order'; readonly order: ConductorOrder };

/** `delivered` is reported on arrival, `lost` on sending, `cut` when the message meets the cut. */
export type Became = 'delivered' | 'lost' | 'cut';

export type Crossing = Crossed & {
  readonly atMs: number;
  /** Slots, `origin` or `conductor`. */
  readonly from: string;
  readonly to: string;
  readonly became: Became;
};

export interface WorldObservers {
  readonly onCrossing?: ((crossing: Crossing) => void) | undefined;
  /** Called when a fault hits a message, scripted or drawn. */
  readonly onFate?: ((fate: MessageFault, atMs: number) => void) | undefined;
  /** Receives every draw of the world. */
  readonly onDraw?: OnDraw | undefined;
}
