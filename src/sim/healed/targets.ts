/** Finds what the faults of a healed run strike. */
import { createPrng, type Prng } from '../../base/prng.js';
import { isLinkAction } from '../../scenario/kinds.js';
import { touchedLinks, type TouchedLinks } from '../../scenario/links.js';
import { resolveTarget } from '../../scenario/target.js';
import type { FaultPlan, LinkAction, Target } from '../../scenario/types.js';
import type { SimNode } from '../node.js';
import type { SimWorld } from '../world.js';

export class HealedTargets {
  readonly #world: SimWorld;
  readonly #draws: Prng;

  constructor(world: SimWorld, seed: number) {
    this.#world = world;
    this.#draws = createPrng(seed).fork('targets');
  }

  /** A slot is found even while its member is down: its links can still be cut. */
  resolve(target: Target | null, id: string): SimNode | null {
    const world = this.#world;
    if (target?.kind === 'slot') return world.node(target.slot);
    return resolveTarget(target, {
      living: world.nodes.filter(({ isAlive }) => isAlive),
      leader: world.leader(),
      isFrozen: (node) => node.isFrozen,
      lastOf: (node) => node.replica!.store.lastSeq,
      draw: (bound) => this.#draws.below(id, bound),
    });
  }

  /** @param self  the member that is struck; it takes the place of the selection's own target */
  links(action: LinkAction, self: SimNode | null, id: string): TouchedLinks | null {
    const { nodes } = this.#world;
    const positionOf = (target: Target): number | null => {
      const isSelf = self !== null && action.links.kind === 'isolate' && target.kind !== 'slot';
      const node = isSelf ? self : this.resolve(target, id);
      return node === null ? null : nodes.indexOf(node);
    };
    const leader = positionOf({ kind: 'leader' });
    return touchedLinks(action, { slots: nodes.map(({ slot }) => slot), leader, positionOf });
  }
}

/** The member that a fault strikes. A fault of links has one if it isolates a member. */
export function targetOf({ target, action }: FaultPlan): Target | null {
  if (!isLinkAction(action)) return target;
  return action.links.kind === 'isolate' ? action.links.who : null;
}

/** Whether the fault waits for this member. `leader` is any member that reaches the moment. */
export function fits(fault: FaultPlan, { slot, replica }: SimNode): boolean {
  const target = targetOf(fault);
  if (target?.kind === 'slot') return target.slot === slot;
  return target?.kind !== 'follower' || replica?.log.role === 'follower';
}
