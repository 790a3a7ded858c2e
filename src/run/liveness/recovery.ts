/**
 * How a cluster recovered from each fault: when it had a new leader if the fault hit the old one,
 * when it made progress after that, and when every living replica had passed the furthest sequence
 * held at the fault. If the fault ends a member and starts it again, that member has to catch up,
 * too. Times are milliseconds since the fault.
 */
import { maxOf, minOf } from '../../base/collections.js';
import type { Slot } from '../../base/member.js';

export interface Recovery {
  /** Also null if the fault hit no leader: no election was needed. */
  newLeaderMs: number | null;
  firstMessageMs: number | null;
  caughtUpMs: number | null;
}

/** How a fault affects the members that it hits. */
export interface Effect {
  /** The members keep working: a leader stays unless another member replaces it. */
  readonly isAtWork?: boolean;
  /** The fault ends its member and starts it again. */
  readonly returns?: boolean;
}

interface Watched {
  readonly atMs: number;
  level: number;
  readonly ofLeader: boolean;
  readonly effect: Effect;
  /** The member that has yet to return; null: there is none, or it is back. */
  awaits: Slot | null;
  /** The fault has healed: later progress is the work of a whole cluster, under any leader. */
  healed: boolean;
  /**
   * The leader that the fault hit has ended. After a restart it leads only if it is elected again.
   */
  isOver: boolean;
  readonly recovery: Recovery;
}

export class RecoveryWatch {
  readonly #last = new Map<Slot, number>();
  readonly #gone = new Set<Slot>();
  readonly #watched: Watched[] = [];
  #leader: Slot | null = null;

  /** @param slots  all members; a member that has reported nothing yet holds nothing */
  constructor(slots: readonly Slot[]) {
    for (const slot of slots) this.#last.set(slot, 0);
  }

  /**
   * Starts to watch a fault. The returned recovery fills in over time.
   *
   * @param slots  members that the fault hit or left without a majority; empty if it hit the origin
   * or links of others
   */
  fault(atMs: number, slots: readonly Slot[], effect: Effect = {}): Recovery {
    const level = maxOf([0, ...this.#last.values()]);
    const recovery = { newLeaderMs: null, firstMessageMs: null, caughtUpMs: null };
    const ofLeader = this.#leader !== null && slots.includes(this.#leader);
    const awaits = effect.returns === true ? (slots[0] ?? null) : null;
    const state = { healed: false, isOver: false, awaits };
    this.#watched.push({ atMs, level, ofLeader, effect, ...state, recovery });
    return recovery;
  }

  /** The fault itself stored the sequences up to `level`, so only later ones show a recovery. */
  storedByFault(recovery: Recovery, level: number): void {
    for (const watched of this.#watched) if (watched.recovery === recovery) watched.level = level;
    recovery.firstMessageMs = null;
    recovery.caughtUpMs = null;
  }

  /** The fault healed. A leader that nobody has replaced stays. */
  healed(recovery: Recovery): void {
    for (const watched of this.#watched) watched.healed ||= watched.recovery === recovery;
  }

  leader(slot: Slot, atMs: number): void {
    this.#leader = slot;
    for (const { atMs: since, ofLeader, recovery } of this.#watched) {
      // Once all replicas have caught up under the old leader, a later election is unrelated.
      const isOpen = recovery.newLeaderMs === null && recovery.caughtUpMs === null;
      if (!ofLeader || !isOpen || atMs <= since) continue;
      recovery.newLeaderMs = atMs - since;
      recovery.firstMessageMs = null;
    }
  }

  gone(slot: Slot): void {
    for (const watched of this.#watched)
      watched.isOver ||= watched.ofLeader && slot === this.#leader;
    this.#gone.add(slot);
    this.#last.delete(slot);
  }

  /** The member starts again with the content of its journal. */
  returned(slot: Slot): void {
    this.#gone.delete(slot);
    this.#last.set(slot, 0);
    for (const watched of this.#watched) if (watched.awaits === slot) watched.awaits = null;
  }

  progress(slot: Slot, atMs: number, last: number): void {
    if (this.#gone.has(slot)) return;
    this.#last.set(slot, Math.max(last, this.#last.get(slot) ?? 0));
    const lowest = minOf(this.#last.values());
    for (const watched of this.#watched) {
      const { recovery, level, effect, awaits } = watched;
      if (!hasLeader(watched, atMs)) continue;
      const sinceMs = atMs - watched.atMs;
      if (last > level) recovery.firstMessageMs ??= sinceMs;
      // A returned member only has to draw level: there may be no further message to pass it with.
      const isCaughtUp = lowest > level || (effect.returns === true && lowest === level);
      if (isCaughtUp && awaits === null) recovery.caughtUpMs ??= sinceMs;
    }
  }
}

/**
 * Work that the fallen leader had in flight still moves stores; only its successor's work counts.
 */
function hasLeader(watched: Watched, nowMs: number): boolean {
  const { atMs, ofLeader, effect, healed, isOver, recovery } = watched;
  const isSame = (effect.isAtWork === true || healed) && !isOver;
  const goesOn = isSame && recovery.newLeaderMs === null;
  if (!ofLeader || goesOn) return nowMs > atMs;
  return recovery.newLeaderMs !== null && nowMs > atMs + recovery.newLeaderMs;
}
