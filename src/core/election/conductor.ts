/**
 * The main thread's election helper: views in, orders out. It watches every member and, when there
 * is no leader, asks all, takes the best log of a majority whose members hear each other, and
 * orders that one to campaign. It never decides: votes do, so a wrong order costs time, never
 * safety.
 *
 * An ordered campaign skips pre-vote and lease, so it deposes a candidate that is about to win. No
 * fixed wait fits every link and disk: each campaign that is given up doubles the time of the next.
 */
import type { Member } from '../../base/member.js';
import { everyoneIn, isMajority, type Membership } from '../../base/membership.js';
import type { RaftStatus, Role } from '../raft/types.js';

/** A member's report about itself. */
export interface MemberView {
  readonly member: Member;
  readonly role: Role;
  readonly term: number;
  readonly leader: Member | null;
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Members heard recently, itself included. */
  readonly hears: readonly Member[];
  /** The voters by its own log, which may be ahead of what is committed. */
  readonly voters: readonly Member[];
}

export function viewOf(log: { status(): RaftStatus; readonly membership: Membership }): MemberView {
  const { member, role, term, leader, lastIndex, lastTerm, hears } = log.status();
  return { member, role, term, leader, lastIndex, lastTerm, hears, voters: log.membership.voters };
}

export type ConductorOrder =
  /** Make yourself heard by every peer, then report again. */
  | { readonly type: 'probe'; readonly to: Member }
  | {
      readonly type: 'campaign';
      readonly to: Member;
      /** The term that was observed: in another one the order is void. */
      readonly term: number;
      readonly deadLeader: Member | null;
    };

export interface ConductorOptions {
  readonly members: readonly Member[];
  /** An older view is ignored: its member may be frozen. */
  readonly viewMaxAgeMs: number;
  /** How long to wait for answers to a probe: of all members, and of a linked majority. */
  readonly probeMs: number;
  readonly probeMostMs: number;
  /** The least time between two orders, and the unit of the back-off. */
  readonly orderMs: number;
  /** After every candidate failed: how long the members' own timers have the field. */
  readonly restMs: number;
}

/** How often drivers ask their conductor for orders, and the times that they give it. */
export const CONDUCT_EVERY_MS = 5;
export const CONDUCTOR_TIMES: Omit<ConductorOptions, 'members'> = {
  viewMaxAgeMs: 300,
  probeMs: 10,
  probeMostMs: 100,
  orderMs: 150,
  restMs: 400,
};

type Phase =
  | { readonly name: 'led' }
  | { readonly name: 'probing'; readonly sinceMs: number }
  | { readonly name: 'ordered'; readonly sinceMs: number }
  | { readonly name: 'resting'; readonly sinceMs: number };

interface TimedView {
  readonly view: MemberView;
  readonly atMs: number;
}

export class Conductor {
  readonly #options: ConductorOptions;
  readonly #views = new Map<Member, TimedView>();
  readonly #gone = new Set<Member>();
  readonly #tried = new Set<Member>();
  #voters: readonly Member[];
  /** Learners are candidates, too: one may hold the entry that makes it a voter. */
  #members: readonly Member[];
  #phase: Phase = { name: 'led' };
  #lastLeader: Member | null = null;
  /** How long a campaign that is under way is left alone. */
  #backoffMs: number;
  /** The latest term in which a candidate was seen, and since when. */
  #campaign = { term: 0, sinceMs: 0 };

  constructor(options: ConductorOptions) {
    this.#options = options;
    this.#backoffMs = 2 * options.orderMs;
    this.#voters = this.#members = options.members;
  }

  /** The cluster committed this membership. */
  follow(membership: Membership): void {
    this.#voters = membership.voters;
    this.#members = everyoneIn(membership);
  }

  /** A member reported. Reports of members that exited are ignored. */
  view(view: MemberView, nowMs: number): void {
    if (!this.#gone.has(view.member)) this.#views.set(view.member, { view, atMs: nowMs });
  }

  /** A member's worker ended: it neither leads nor is a candidate. */
  exited(member: Member): void {
    this.#gone.add(member);
    this.#views.delete(member);
  }

  /** The member runs again, from its journal. */
  returned(member: Member): void {
    this.#gone.delete(member);
  }

  /** The leader according to the views, or null. */
  leader(nowMs: number): Member | null {
    let best: MemberView | null = null;
    for (const member of this.#members) {
      const view = this.#freshOf(member, nowMs);
      if (view?.role === 'leader' && (best === null || view.term > best.term)) best = view;
    }
    return best === null || this.#disowned(best, nowMs) ? null : best.member;
  }

  /** The orders to give at this moment; call it every few milliseconds. */
  tick(nowMs: number): readonly ConductorOrder[] {
    const leader = this.leader(nowMs);
    if (leader !== null) {
      this.#lastLeader = leader;
      this.#backoffMs = 2 * this.#options.orderMs;
      this.#tried.clear();
      this.#phase = { name: 'led' };
      return [];
    }
    switch (this.#phase.name) {
      case 'led':
        return this.#probe(nowMs);
      case 'probing':
        return this.#order(nowMs, nowMs - this.#phase.sinceMs);
      case 'ordered':
        if (nowMs - this.#phase.sinceMs < this.#options.orderMs) return [];
        return this.#probe(nowMs);
      case 'resting':
        if (nowMs - this.#phase.sinceMs < this.#options.restMs) return [];
        this.#tried.clear();
        return this.#probe(nowMs);
    }
  }

  #fresh(nowMs: number): MemberView[] {
    const fresh: MemberView[] = [];
    for (const member of this.#members) {
      const view = this.#freshOf(member, nowMs);
      if (view !== null) fresh.push(view);
    }
    return fresh;
  }

  #freshOf(member: Member, nowMs: number): MemberView | null {
    const timed = this.#views.get(member);
    if (timed === undefined || nowMs - timed.atMs > this.#options.viewMaxAgeMs) return null;
    return timed.view;
  }

  /** A claim to lead counts for nothing once a majority knows a higher term or follows another. */
  #disowned(claim: MemberView, nowMs: number): boolean {
    return isMajority(this.#voters, (voter) => {
      const view = this.#freshOf(voter, nowMs);
      return view !== null && disowns(view, claim);
    });
  }

  /**
   * Followers do not talk to each other while a leader works, so their views of who hears whom are
   * stale when it dies. A probe refreshes them before a candidate is chosen.
   */
  #probe(nowMs: number): ConductorOrder[] {
    this.#phase = { name: 'probing', sinceMs: nowMs };
    return this.#members
      .filter((member) => !this.#gone.has(member))
      .map((to) => ({ type: 'probe', to }));
  }

  /** Waits for the answers of all members for a while, then for those of a linked majority. */
  #order(nowMs: number, sinceMs: number): ConductorOrder[] {
    const { probeMs, probeMostMs } = this.#options;
    if (sinceMs < probeMs) return [];
    const campaignMs = this.#campaignAgeMs(nowMs);
    if (campaignMs !== null && campaignMs < this.#backoffMs) {
      // Probes go on, because they make a candidate repeat requests that may have been lost.
      return sinceMs < this.#options.orderMs ? [] : this.#probe(nowMs);
    }
    const candidates = this.#electable(this.#fresh(nowMs));
    const next = candidates.find((view) => !this.#tried.has(view.member));
    if (next === undefined && sinceMs < probeMostMs) return [];
    if (next === undefined) {
      this.#phase = { name: 'resting', sinceMs: nowMs };
      return [];
    }
    this.#tried.add(next.member);
    if (campaignMs !== null) this.#backoffMs *= 2;
    this.#phase = { name: 'ordered', sinceMs: nowMs };
    const deadLeader = next.leader ?? this.#lastLeader;
    return [{ type: 'campaign', to: next.member, term: next.term, deadLeader }];
  }

  /** How long a candidate of the latest term, ordered or not, has been seen. Null: there is none. */
  #campaignAgeMs(nowMs: number): number | null {
    const views = this.#fresh(nowMs);
    const term = views.reduce((latest, view) => Math.max(latest, view.term), 0);
    if (!views.some((view) => view.role === 'candidate' && view.term === term)) return null;
    if (term !== this.#campaign.term) this.#campaign = { term, sinceMs: nowMs };
    return nowMs - this.#campaign.sinceMs;
  }

  /** Members that hear a majority which hears them, best log first; ties by order of members. */
  #electable(views: readonly MemberView[]): MemberView[] {
    const linked = views.filter((view) => {
      const mutual = views.filter(
        (other) =>
          other.member === view.member ||
          (view.hears.includes(other.member) && other.hears.includes(view.member)),
      );
      const isLinked = (voter: Member): boolean => mutual.some(({ member }) => member === voter);
      return view.voters.includes(view.member) && isMajority(view.voters, isLinked);
    });
    return linked.sort((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
  }
}

function disowns({ term, leader, hears }: MemberView, claim: MemberView): boolean {
  if (term !== claim.term) return term > claim.term;
  return leader === null ? !hears.includes(claim.member) : leader !== claim.member;
}
