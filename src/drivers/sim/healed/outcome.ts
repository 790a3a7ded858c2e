/**
 * The outcome of a healed run: whether its core has reached what it owes, where the core stands if
 * not, and whether the stall is excused.
 */
import { positionOf, slotOf } from '../../../base/member.js';
import { isMajority } from '../../../base/membership.js';
import { sameIdentity } from '../../../core/mirror/create-response.js';
import type { ClusterEvent } from '../../../run/driver.js';
import { exemptionOf, type Exemption, type MemberAtStall } from './liveness-exemption.js';
import { appliedLag } from '../invariants/applied-lag.js';
import type { SimNode } from '../node.js';
import type { HealedFaults } from './faults.js';
import type { HealedPlan } from './plan.js';
import type { SimWorld } from '../world.js';
import type { SeedFailure } from '../../../run/seed-report.js';

export class HealedOutcome {
  readonly #plan: HealedPlan;
  readonly #world: SimWorld;
  readonly #faults: HealedFaults;
  /** The highest entry that any member ever knew as committed. */
  #committed: { readonly index: number; readonly term: number } | null = null;
  /** The sum of the core's last sequences. */
  #reached = 0;
  #applied = 0;
  #logged = 0;
  /** The highest term of any member when the run was healed, and at present. */
  #healedInTerm = 0;
  #term = 0;

  constructor(plan: HealedPlan, world: SimWorld, faults: HealedFaults) {
    this.#plan = plan;
    this.#world = world;
    this.#faults = faults;
  }

  event(event: ClusterEvent): void {
    if (event.kind === 'replica' && event.event.kind === 'role') {
      this.#term = Math.max(this.#term, event.event.term);
      if (event.atMs <= this.#plan.heal.afterMs) this.#healedInTerm = this.#term;
    }
    if (event.kind !== 'replica' || event.event.kind !== 'commit') return;
    const { index } = event.event;
    if (index <= (this.#committed?.index ?? 0)) return;
    const term = this.#world.node(event.slot).disk.written.termAt(index);
    if (term !== undefined) this.#committed = { index, term };
  }

  /**
   * The sequence that the core owes: the origin's last. If the origin was recreated while the
   * mirror holds messages of the earlier one, the mirror only has to report the divergence.
   */
  get owedSeq(): number {
    const { origin } = this.#world;
    if (this.#diverges()) return this.#leaderSeq();
    return origin.service.stream.last;
  }

  isDone(): boolean {
    const core = this.#core();
    const diverges = this.#diverges();
    const { owedSeq } = this;
    if (core.length === 0 || this.#owesChange()) return false;
    if (!core.every((node) => node.replica!.store.lastSeq >= owedSeq)) return false;
    return !diverges || this.#world.leader()?.replica!.status().mirror?.condition === 'diverged';
  }

  /**
   * Whether a store of the core grew since the last call, or the leader worked off entries that it
   * had logged when one last grew. Each opening begins at the store's last sequence, so over a slow
   * log many of those are repetitions, and new messages wait for them.
   */
  hasMoved(): boolean {
    const before = this.#reached;
    this.#reached = this.#core().reduce((sum, { replica }) => sum + replica!.store.lastSeq, 0);
    const leader = this.#world.leader()?.replica;
    const applied = leader?.applied ?? 0;
    const drains = applied > this.#applied && applied <= this.#logged;
    this.#applied = Math.max(this.#applied, applied);
    if (this.#reached > before) this.#logged = leader?.log.lastIndex ?? 0;
    return this.#reached > before || drains;
  }

  /** Whether the mirror met a message that this run lets the origin send and no store take. */
  isBlocked(): boolean {
    const { limits, window } = this.#plan.heal.tuning ?? {};
    if ((limits?.recordBytesMax ?? Infinity) >= (window?.recordBytes ?? 0)) return false;
    return this.#world.leader()?.replica!.status().mirror?.condition === 'blocked';
  }

  /** Returns a failure if the members have held more elections since healing than the run allows. */
  livelock(): SeedFailure | null {
    const terms = this.#term - this.#healedInTerm;
    if (terms <= (this.#plan.heal.termsAtMost ?? Infinity)) return null;
    return {
      verdict: 'stalled',
      property: 'terms bounded',
      text: `${terms} terms began after healing, and the replicas have not caught up`,
    };
  }

  /** Whether the core is no majority of the voters that some member goes by, committed or not. */
  #lacksQuorum(): boolean {
    const isHealed = (voter: string): boolean =>
      this.#plan.heal.core.includes(positionOf(slotOf(voter)));
    return this.#core().some(({ replica }) => {
      const { version, voters } = replica!.log.membership;
      if (version < this.#faults.roster.membership.version || voters.every(isHealed)) return false;
      return !isMajority(voters, (voter) => this.#isInCore(voter));
    });
  }

  /** Returns null if nothing excuses the stall. */
  excuse(): Exemption | null {
    if (this.isBlocked()) return 'message too large';
    const { voters } = this.#faults.roster.membership;
    const nodes = voters.map((voter) => this.#world.nodeOf(voter));
    const core = nodes.filter(({ slot }) => this.#plan.heal.core.includes(positionOf(slot)));
    const members: MemberAtStall[] = nodes.map((node) => {
      const linked = core.includes(node) ? core.map((other) => nodes.indexOf(other)) : [];
      const reachable = core.includes(node) && node.isAlive;
      return { reachable, wiped: this.#faults.wiped.has(node), linked, log: node.disk };
    });
    const { preVote = true, checkQuorum = true } = this.#plan.heal.tuning ?? {};
    const excuse = exemptionOf({ members, committed: this.#committed, preVote, checkQuorum });
    return excuse ?? (this.#lacksQuorum() ? 'no quorum reachable' : null);
  }

  /** Returns a failure if the leader has taken in everything and still reports a lag. */
  lagLeft(): SeedFailure | null {
    const leader = this.#world.leader();
    if (leader === null || this.#diverges()) return null;
    const { log, applied, store, openingPhase, mirrorStanding } = leader.replica!;
    const { cursor, lag } = mirrorStanding;
    const hasAll = applied === log.lastIndex && cursor.seq === store.lastSeq;
    const isAtEnd = openingPhase === 'receiving' && store.lastSeq >= this.owedSeq;
    if (!hasAll || !isAtEnd || lag === 0) return null;
    const text = `${leader.slot} has everything up to ${store.lastSeq} and a lag of ${lag}`;
    return { verdict: 'violated', property: appliedLag.property, text };
  }

  stalled(limitMs: number): SeedFailure {
    const stands = this.#plan.heal.core.flatMap((at) => {
      const { slot, replica, isSeated } = this.#world.nodes[at]!;
      if (!isSeated) return [];
      if (replica === null) return `${slot} down`;
      return `${slot} ${replica.log.role} at ${replica.store.lastSeq}`;
    });
    const leader = this.#world.leader();
    const status = leader?.replica!.status().mirror ?? null;
    const mirror =
      status === null ? '' : `, mirror ${status.condition}, attempts ${status.attempts}`;
    const error = status?.error?.message;
    const within = `${Math.round(limitMs)} ms after healing`;
    const leads = `leads${mirror}, last error ${error ?? 'none'}`;
    const led = leader === null ? 'no leader' : `${leader.slot} ${leads}`;
    const owed = this.#diverges() ? 'diverged' : `at ${this.owedSeq}`;
    const voters = this.#owesChange() ? ' with the wanted voters' : '';
    const text = `not ${owed}${voters} ${within}: ${stands.join(', ')}; ${led}`;
    return { verdict: 'stalled', property: 'catch-up', text };
  }

  /** Whether the voters have to change, and the core holds all that join and a majority of the rest. */
  #owesChange(): boolean {
    const { order, membership } = this.#faults.roster;
    if (order === null) return false;
    const isInCore = (member: string): boolean => this.#isInCore(member);
    const joining = order.wanted.filter((member) => !membership.voters.includes(member));
    return joining.every(isInCore) && isMajority(order.wanted, isInCore);
  }

  #isInCore(member: string): boolean {
    return this.#core().includes(this.#world.nodeOf(member));
  }

  #core(): SimNode[] {
    return this.#plan.heal.core
      .map((at) => this.#world.nodes[at]!)
      .filter((node) => node.isSeated && !this.#faults.wiped.has(node));
  }

  #leaderSeq(): number {
    return this.#world.leader()?.replica!.store.lastSeq ?? Number.POSITIVE_INFINITY;
  }

  /** Whether the leader copies another life of the origin than the one that is served now. */
  #diverges(): boolean {
    const copied = this.#world.leader()?.replica!.store.identity ?? null;
    if (copied === null) return false;
    const { content: first, service } = this.#world.origin;
    const served = service.stream.content;
    // The leader's word is not enough: the origin knows whether it was recreated.
    return served !== first && !sameIdentity(copied, served.identity);
  }
}
