/** The gates of a sweep: coverage cells (base/coverage-cells.ts) that it has to hit. */
import { faultCellOf, isInstant, type FaultCell } from '../base/coverage-cells.js';
import type { Cells } from '../run/seed-report.js';

/**
 * Matches any word in a part of a gate. An instant matches only by name, since its fault also
 * counts in the cell of a phase.
 */
export const ANY = '*';

/** A requirement on a sweep, and its result. */
export interface Gate {
  /** As asked for: `leader:skipping:kill`, or with `*` for a part. */
  readonly mustHit: string;
  /** How many faults fell into a matching cell. */
  readonly times: number;
  /** The nearest cell if no fault matched; null: a fault matched, or no fault fell. */
  readonly nearest: { readonly cell: string; readonly times: number } | null;
}

export function checkGates(mustHit: readonly string[], cells: Cells): Gate[] {
  return mustHit.map((each) => {
    const wanted = faultCellOf(each)!;
    let times = 0;
    for (const [name, count] of Object.entries(cells)) {
      const met = faultCellOf(name);
      if (met !== null && likeness(wanted, met) === ALIKE) times += count;
    }
    return { mustHit: each, times, nearest: times > 0 ? null : nearestOf(wanted, cells) };
  });
}

/**
 * The phase weighs least: a missed phase is easiest to reach from the same fault in another phase.
 */
const WEIGHTS = { kind: 4, role: 2, phase: 1 } as const;
const ALIKE = WEIGHTS.kind + WEIGHTS.role + WEIGHTS.phase;

function likeness(wanted: FaultCell, met: FaultCell): number {
  const of = (part: keyof FaultCell): number =>
    wanted[part] === met[part] || (wanted[part] === ANY && !(part === 'phase' && isInstant(met)))
      ? WEIGHTS[part]
      : 0;
  return of('kind') + of('role') + of('phase');
}

function nearestOf(wanted: FaultCell, cells: Cells): Gate['nearest'] {
  let best: Gate['nearest'] = null;
  let most = -1;
  for (const [cell, times] of Object.entries(cells)) {
    const met = faultCellOf(cell);
    if (met === null) continue;
    const alike = likeness(wanted, met);
    if (alike < most || (alike === most && times <= best!.times)) continue;
    best = { cell, times };
    most = alike;
  }
  return best;
}
