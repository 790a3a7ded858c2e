/**
 * Faults of a sweep. Seeds differ, so a required fault has to happen in at least one of them. A
 * shard is excused: the fault may have happened in another shard.
 */
import type { FaultKind } from '../scenario/types.js';
import type { Reason } from '../run/types.js';
import type { SeedFault } from '../run/seed-report.js';

/** The outcome of a required fault in all seeds. */
export interface SweptFault {
  readonly id: string;
  readonly kind: FaultKind;
  /** In how many seeds it happened. */
  readonly seeds: number;
  /** If it happened in no seed: why not in the first one; otherwise null. */
  readonly reason: string | null;
}

export class SweptFaults {
  readonly #faults = new Map<string, SweptFault>();

  /** Adds one seed. */
  add(faults: readonly SeedFault[]): void {
    this.merge(faults.map((fault) => ({ ...fault, seeds: fault.reason === null ? 1 : 0 })));
  }

  /** Adds the results of other seeds. */
  merge(faults: readonly SweptFault[]): void {
    for (const fault of faults) {
      const known = this.#faults.get(fault.id) ?? { ...fault, seeds: 0 };
      const seeds = known.seeds + fault.seeds;
      this.#faults.set(fault.id, { ...known, seeds, reason: seeds > 0 ? null : known.reason });
    }
  }

  /** In the scenario's order. */
  list(): SweptFault[] {
    return [...this.#faults.values()];
  }
}

/** The faults that happened in no seed. */
export function unmetFaults(faults: readonly SweptFault[]): Reason[] {
  const missed = faults.filter(({ seeds }) => seeds === 0);
  return missed.map(({ id }) => ({ verdict: 'uncovered', text: id }));
}
