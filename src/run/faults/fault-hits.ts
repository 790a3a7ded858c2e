/**
 * Whether a fault that waits for traffic hit any. Faults of one kind are used up in order. So a
 * later fault has fired only if more hits were counted than the earlier ones take.
 */
import type { ReplicaEvent } from '../../core/replica/types.js';
import type { OriginHits } from '../types.js';
import { factsOf } from '../../scenario/faults/catalog.js';
import type { FaultAction, FaultKind, FaultPlan } from '../../scenario/types.js';

/** An installed fault, and how often it is known to have fired. */
export interface CountedFault {
  readonly fault: FaultPlan;
  readonly atMs: number | null;
  hits: number;
}

/** How often a fault fires at most. A fault that fires by chance has no limit. */
function timesOf(action: FaultAction): number {
  if ('times' in action) return action.times;
  return 'dose' in action && 'times' in action.dose ? action.dose.times : Infinity;
}

/**
 * Counts a refused proposal for the first fault with hits left. Faults by chance that were armed
 * before it count it, too, since any of them may be the cause.
 */
export function countRefusal(armed: readonly CountedFault[], atMs: number): void {
  for (const one of inOrder(armed)) {
    const times = timesOf(one.fault.action);
    if (one.atMs! > atMs || one.hits >= times) continue;
    one.hits++;
    if (times !== Infinity) return;
  }
}

/** The kind of fault on a mirror whose situation this event proves; null: none. */
export function hitBy(event: ReplicaEvent): FaultKind | null {
  if (event.kind === 'propose' && event.refused?.code === 'mismatch') return 'storeAhead';
  return event.kind === 'opening' && event.cause === 'unconfigured' ? 'removeMirror' : null;
}

/** Counts from elsewhere. A fault that nobody counts is taken to have fired. */
export interface Counted {
  /** The last sequence that the mirror had to reach. */
  readonly originLast?: number;
  readonly strikes?: OriginHits | undefined;
  /** Whether a fault with a duration touched anything; null: not known. */
  readonly touched?: ((fault: string) => boolean | null) | undefined;
}

/**
 * Whether a fault fired. A fault of a kind without `countedBy` fires as it is installed.
 *
 * @param all  every fault of the run
 */
export function hasHit(
  one: CountedFault,
  all: readonly CountedFault[],
  { strikes, touched }: Counted,
): boolean {
  const { id, action } = one.fault;
  const { countedBy, silences } = factsOf(action.kind);
  switch (countedBy) {
    case undefined:
      return true;
    case 'member':
      return one.hits > 0;
    case 'links':
      return touched?.(id) ?? true;
    case 'progress': {
      if (one.hits === 0) return false;
      const held = silences ? strikes?.stalls?.[rankOf(one, all)] : null;
      return held ?? touched?.(id) ?? true;
    }
    default:
      return strikes === undefined || (strikes[countedBy] ?? 0) > takenBefore(one, all);
  }
}

/** How many faults of its kind were installed before it. */
function rankOf(one: CountedFault, all: readonly CountedFault[]): number {
  const { kind } = one.fault.action;
  return inOrder(all)
    .filter(({ fault }) => fault.action.kind === kind)
    .indexOf(one);
}

/** How many hits the faults of its kind that were armed before it take first. */
function takenBefore(one: CountedFault, all: readonly CountedFault[]): number {
  let taken = 0;
  for (const other of inOrder(all)) {
    if (other === one) return taken;
    const { action } = other.fault;
    const times = timesOf(action);
    if (action.kind === one.fault.action.kind && times !== Infinity) taken += times;
  }
  return taken;
}

function inOrder(armed: readonly CountedFault[]): CountedFault[] {
  return armed.filter(({ atMs }) => atMs !== null).sort((a, b) => a.atMs! - b.atMs!);
}
