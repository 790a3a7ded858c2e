/**
 * Falsifies the members' views that the conductor receives. This may cost an election and time, but
 * never a message, because votes decide.
 */
import type { Member } from '../../base/member.js';
import type { MemberView } from '../../core/election/conductor.js';
import type { Falsehood } from '../../scenario/faults/corruptions.js';

interface Lie {
  readonly how: Falsehood;
  readonly untilMs: number;
  /** The first view since the fault fired. `stale` repeats it. */
  first: MemberView | null;
}

const AHEAD = 3;
const LOG_AHEAD = 1_000;

export class ConductorFaults {
  readonly #members: readonly Member[];
  readonly #lies = new Map<Member, Lie>();

  constructor(members: readonly Member[]) {
    this.#members = members;
  }

  falsify(member: Member, how: Falsehood, untilMs: number): void {
    this.#lies.set(member, { how, untilMs, first: null });
  }

  clear(): void {
    this.#lies.clear();
  }

  /** Returns the view that the conductor receives in place of the true one. */
  told(view: MemberView, nowMs: number): MemberView {
    const lie = this.#lies.get(view.member);
    if (lie === undefined || nowMs >= lie.untilMs) return view;
    lie.first ??= view;
    switch (lie.how) {
      case 'leader':
        return { ...view, role: 'follower', leader: this.#next(view.member) };
      case 'leads':
        return { ...view, role: 'leader', leader: view.member };
      case 'termAhead':
        return { ...view, term: view.term + AHEAD };
      case 'termBehind':
        return { ...view, term: Math.max(0, view.term - 1) };
      case 'hearsAll':
        return { ...view, hears: this.#members };
      case 'hearsNone':
        return { ...view, hears: [view.member] };
      case 'log':
        return { ...view, lastIndex: view.lastIndex + LOG_AHEAD, lastTerm: view.lastTerm + AHEAD };
      case 'stale':
        return lie.first;
    }
  }

  #next(member: Member): Member {
    const at = this.#members.indexOf(member);
    return this.#members[(at + 1) % this.#members.length]!;
  }
}
