/** Finds the members and links that a fault strikes at this moment. */
import { REPLICAS_MAX } from '../../base/limits.js';
import { positionOf, slotsOf, type Member } from '../../base/member.js';
import { createPrng, type Prng } from '../../base/prng.js';
import { touchedLinks, type TouchedLinks } from '../../scenario/faults/links.js';
import {
  resolveStruck,
  resolveTarget,
  transferTarget,
  type LivingMembers,
} from '../../run/faults/target.js';
import type { FaultPlan, LinkAction, MemberAction, Target } from '../../scenario/types.js';
import { leaderOf, type ReplicaHandle } from './replica-handle.js';

export class Targets {
  readonly #replicas: readonly ReplicaHandle[];
  readonly #draws: Prng;

  constructor(replicas: readonly ReplicaHandle[], seed: number) {
    this.#replicas = replicas;
    this.#draws = createPrng(seed).fork('targets');
  }

  living(): ReplicaHandle[] {
    return this.#replicas.filter(({ alive, ending }) => alive && ending === null);
  }

  /** The living member that the fault strikes; null: no member matches its target. */
  member(action: MemberAction, { id, target }: FaultPlan): ReplicaHandle | null {
    return resolveStruck(action, target, this.members(id));
  }

  /** Null: the fault has no links to strike at this moment. */
  links(action: LinkAction, { id }: FaultPlan): TouchedLinks | null {
    const find = (target: Target | null): number | null => {
      const replica = resolveTarget(target, this.members(id));
      return replica === null ? null : positionOf(replica.slot);
    };
    return touchedLinks(action, {
      slots: slotsOf(REPLICAS_MAX),
      seated: this.#replicas.map(({ slot }) => slot),
      leader: find({ kind: 'leader' }),
      positionOf: find,
    });
  }

  /** Whom a leader that steps down names. */
  successor(action: MemberAction): Member | 'best' | null {
    return transferTarget(
      action,
      (named) => this.#replicas.find(({ slot }) => slot === named)?.member,
    );
  }

  members(id: string): LivingMembers<ReplicaHandle> {
    const living = this.living();
    return {
      living,
      leader: leaderOf(living),
      isFrozen: ({ frozen }) => frozen > 0,
      lastOf: ({ last }) => last,
      draw: (bound) => this.#draws.below(id, bound),
    };
  }
}
