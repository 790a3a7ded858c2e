/**
 * Faults that depose a leader. A step-down has happened once its leader no longer leads, since a
 * transfer may be abandoned. A flap counts only if the same member is elected next (case B1).
 */
import type { Slot } from '../../base/member.js';
import type { ReplicaEvent } from '../../core/replica/types.js';
import type { FaultStatus } from '../types.js';

/** A fault that deposes a leader. `failed` is called if that does not happen. */
export interface PendingStepDown {
  readonly deposes: 'leaves' | 'returns';
  readonly slot: Slot;
  readonly atMs: number;
  readonly failed: (status: FaultStatus, reason: string) => void;
}

/** A leader steps down or abandons its transfer within its election time-out. */
const STEP_DOWN_WITHIN_MS = 10_000;

export class StepDowns {
  #open: PendingStepDown[] = [];
  /** Members that led according to their last report. */
  readonly #leading = new Set<Slot>();

  /**
   * Ignores a step-down of a member that was not seen to lead: its outcome would not be seen,
   * either.
   */
  add(stepDown: PendingStepDown): void {
    const { deposes, slot } = stepDown;
    if (deposes === 'returns' || this.#leading.has(slot)) this.#open.push(stepDown);
  }

  /** Whether a leader is still stepping down. */
  isUnderWay(nowMs: number): boolean {
    return this.#open.some(
      ({ deposes, atMs }) => deposes === 'leaves' && nowMs - atMs <= STEP_DOWN_WITHIN_MS,
    );
  }

  event(slot: Slot, atMs: number, event: ReplicaEvent): void {
    if (event.kind === 'transfer' && event.state === 'abandoned') {
      const reason = `${slot} abandoned its transfer to ${event.to} and remained the leader`;
      this.#abandoned(slot, atMs, reason);
    }
    if (event.kind !== 'role') return;
    if (event.role === 'leader') this.#leading.add(slot);
    else this.#leading.delete(slot);
    // Whatever the new role is, the term in which the member led is over.
    this.#settle((each) => isStepDown(each, slot) && atMs >= each.atMs);
    if (event.role === 'leader') this.#elected(slot, atMs);
  }

  gone(slot: Slot): void {
    this.#leading.delete(slot);
    this.#settle((each) => {
      if (!isStepDown(each, slot)) return false;
      each.failed('uncovered', `${slot} crashed before it stepped down`);
      return true;
    });
  }

  /** The run is over, so nothing can still happen. */
  ended(): void {
    this.#settle(({ deposes, slot, failed }) => {
      if (deposes === 'returns')
        failed('indeterminate', `nobody was elected after ${slot} was deposed`);
      else failed('uncovered', `${slot} remained the leader`);
      return true;
    });
  }

  /**
   * An abandoned transfer belongs to the first open fault, since a new transfer ends the one before
   * it.
   */
  #abandoned(slot: Slot, atMs: number, reason: string): void {
    const first = this.#open.find((each) => isStepDown(each, slot) && atMs >= each.atMs);
    first?.failed('uncovered', reason);
    this.#settle((each) => each === first);
  }

  #elected(slot: Slot, atMs: number): void {
    this.#settle((each) => {
      if (atMs <= each.atMs) return false;
      const isAnother = slot !== each.slot;
      if (each.deposes === 'returns' && isAnother) {
        each.failed('indeterminate', `${slot} was elected in place of ${each.slot}`);
      }
      return true;
    });
  }

  /** Closes the faults whose outcome is known. */
  #settle(isKnown: (each: PendingStepDown) => boolean): void {
    this.#open = this.#open.filter((each) => !isKnown(each));
  }
}

function isStepDown({ deposes, slot }: PendingStepDown, of: Slot): boolean {
  return deposes === 'leaves' && slot === of;
}
