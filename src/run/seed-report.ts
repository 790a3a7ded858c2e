/** The result of one simulated run, as plain data that crosses threads and machines. */
import type { FaultKind } from '../scenario/types.js';
import type { Verdict } from './types.js';

/** Why a seed failed. `property` is an invariant's name, `mirror: …`, `catch-up`, … */
export interface SeedFailure {
  readonly verdict: Exclude<Verdict, 'held'>;
  readonly property: string;
  readonly text: string;
}

export interface SeedReport {
  readonly seed: number;
  /** Null: held. */
  readonly failure: SeedFailure | null;
  readonly simulatedMs: number;
  /** How often each coverage cell was hit, by name. */
  readonly cells: Cells;
  /** The faults that the sweep demands; not given: none. */
  readonly faults?: readonly SeedFault[];
  /** Whether a known fault was found. Not given: none was planted. */
  readonly planted?: 'found' | 'missed';
}

/** The outcome of a required fault in one seed. */
export interface SeedFault {
  readonly id: string;
  readonly kind: FaultKind;
  /** Why the fault did not happen, with the last observation; null: it happened. */
  readonly reason: string | null;
}

/** How often each cell was hit, by name. */
export type Cells = Readonly<Record<string, number>>;

/** The property of a seed that was stopped because it took too many simulator steps. */
export const STEP_BUDGET = 'step budget';

/** The coverage cell of a run that held on its invariants alone: no replica had a message. */
export const NOTHING_COMPARED = 'nothing compared';
