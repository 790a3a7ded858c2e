/** The planned values of a fault's target and parameters. The rows of the kinds build on them. */
import type { Slot } from '../../base/member.js';
import type { SeqRange } from '../../core/stream/types.js';
import type { Shape } from './topologies.js';

/**
 * A role, a rule or a slot, resolved when the fault fires. `follower` is the first one by slot that
 * is not frozen; `lagging` and `ahead` are the followers that hold least and most. `any` is a
 * living member drawn from the seed.
 */
export type Target =
  | { readonly kind: 'leader' }
  | { readonly kind: 'follower'; readonly which: 'first' | 'lagging' | 'ahead' }
  | { readonly kind: 'any' }
  | { readonly kind: 'slot'; readonly slot: Slot };

/**
 * Links between members that a fault touches.
 * - `sides`: every link between two sides, each a list of slots; one way, only what the first side
 *   sends (`from`) or receives (`to`).
 * - `minority`: less than half of the members on one side, with or without the leader.
 * - `isolate`: a member and all others, both ways, or only what it sends (`from`) or receives
 *   (`to`).
 * - `shape`: members disagree about who is there.
 * - `all`: every link.
 */
export type LinkSelection =
  | {
      readonly kind: 'sides';
      readonly sides: readonly (readonly Slot[])[];
      readonly way?: 'from' | 'to';
    }
  | { readonly kind: 'minority'; readonly withLeader: boolean }
  | { readonly kind: 'isolate'; readonly who: Target; readonly way: 'both' | 'from' | 'to' }
  /**
   * `who`: the member that sees both halves of a bridge, or the last of the spurs; null: by slot.
   */
  | { readonly kind: 'shape'; readonly shape: Shape; readonly who: Target | null }
  | { readonly kind: 'all' };

/** Links to other members, to the origin, or both. */
export type Between = 'peers' | 'origin' | 'all';

/** Messages of an origin: by sequence, or the next N that were not handed out yet. */
export type OriginRange = SeqRange | { readonly next: number };

/** How often something fails: a number of times, or by chance for a while. */
export type Dose =
  | { readonly times: number }
  | { readonly perMillion: number; readonly forMs: number };

/** A fault's addition to the usual conditions of links. Chances are per million messages. */
export interface LinkTrouble {
  readonly delayMinMs: number;
  readonly delayMaxMs: number;
  readonly lossPerMillion: number;
  readonly duplicatePerMillion: number;
  /** The message is overtaken by later ones, by up to twice the longest delay. */
  readonly reorderPerMillion: number;
}
