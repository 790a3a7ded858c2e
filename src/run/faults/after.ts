/** The trigger `after`: when a fault that follows another one is due. */
import { holdsMs } from '../../scenario/faults/catalog.js';
import type { FaultPlan, Trigger } from '../../scenario/types.js';
import type { FaultStatus } from '../types.js';

export type AfterTrigger = Extract<Trigger, { kind: 'after' }>;

/** The fault that is followed. */
export interface Followed {
  readonly fault: FaultPlan;
  status: FaultStatus | 'waiting';
  /** When the fault was installed. */
  atMs: number | null;
  /** When the fault was over; null: it is not, as far as is known. */
  overMs: number | null;
  /** When the outcome of the fault was decided, whatever it was. */
  decidedMs: number | null;
}

/** The time from which the delay counts; null: there is none, or not yet. */
export function startedAt({ atMs, decidedMs }: Followed, { settled }: AfterTrigger): number | null {
  return settled ? decidedMs : atMs;
}

/**
 * When a fault that follows another one is due; null: the other one is not installed, or not over.
 * A delay that reaches beyond the end of the other fault counts on from its real end, since a fault
 * may end late.
 */
export function dueAfter(followed: Followed, trigger: AfterTrigger): number | null {
  const sinceMs = startedAt(followed, trigger);
  if (sinceMs === null) return null;
  const { fault, status, overMs } = followed;
  const { delayMs, settled } = trigger;
  const heldMs = holdsMs(fault.action);
  const isBehind = !settled && heldMs > 0 && delayMs >= heldMs && status === 'installed';
  if (!isBehind) return sinceMs + delayMs;
  return overMs === null ? null : Math.max(sinceMs + delayMs, overMs + delayMs - heldMs);
}
