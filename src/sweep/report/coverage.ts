/**
 * The coverage of a sweep as text for people. For each role and phase: how many faults were injected there,
 * and which kinds have not yet. On request the whole matrix: how often each kind fell in each
 * phase.
 */
import { faultCellOf, PHASES } from '../../base/coverage-cells.js';
import { getOrInsert, maxOf } from '../../base/collections.js';
import type { Gate } from '../coverage.js';
import type { SweptFault } from '../swept-faults.js';
import { grouped, printable, table } from '../../base/text.js';
import type { Cells } from '../../run/seed-report.js';

const WIDTH = 100;
/** How many of the kinds that are missing in a phase are named. */
const NAMED_MAX = 3;

type ByKind = Map<string, number>;
type ByPhase = Map<string, ByKind>;

/** One line for a gate that no fault matched. */
export function missedText({ mustHit, nearest }: Gate): string {
  if (nearest === null) return `${mustHit} was not met; no fault was injected`;
  const { cell, times } = nearest;
  const often = times === 1 ? 'once' : `${grouped(times)} times`;
  return `${mustHit} was not met; nearest is ${cell}, met ${often}`;
}

/** Each required fault that happened in no seed, with a line that says why. */
export function missedFaults(
  faults: readonly SweptFault[] = [],
): { readonly name: string; readonly text: string }[] {
  const missed = faults.filter(({ seeds }) => seeds === 0);
  return missed.map(({ id, kind, reason }) => {
    const name = printable(`${kind} (${id})`);
    return { name, text: `${name} happened in no seed: ${printable(reason ?? 'not run')}` };
  });
}

export function coverageTable(cells: Cells): string[] {
  const rows: string[][] = [];
  for (const [role, phases] of countsOf(cells)) {
    const kinds = kindsOf(phases);
    for (const [phase, of] of phases) {
      const faults = [...of.values()].reduce((sum, count) => sum + count, 0);
      const missing = kinds.filter((kind) => !of.has(kind));
      rows.push([role, phase, grouped(faults), `${of.size} of ${kinds.length}`, listed(missing)]);
    }
  }
  if (rows.length === 0) return [];
  return table([['role', 'phase', 'faults', 'kinds', 'not yet'], ...rows], new Set([2, 3]));
}

/** Tables for each role, with kinds in rows and as many phases in columns as fit the width. */
export function coverageMatrix(cells: Cells): string[] {
  return [...countsOf(cells)].flatMap(([role, phases]) => {
    const kinds = kindsOf(phases);
    const widest = maxOf([role.length, ...kinds.map((kind) => kind.length)]);
    return blocksOf([...phases.keys()], WIDTH - widest).flatMap((block) => {
      const rows = kinds.map((kind) => [
        kind,
        ...block.map((phase) => {
          const count = phases.get(phase)!.get(kind);
          return count === undefined ? '-' : grouped(count);
        }),
      ]);
      return [...table([[role, ...block], ...rows], new Set(block.map((_, at) => at + 1))), ''];
    });
  });
}

function kindsOf(phases: ByPhase): string[] {
  return [...new Set([...phases.values()].flatMap((of) => [...of.keys()]))].sort();
}

function listed(kinds: readonly string[]): string {
  const named = kinds.slice(0, NAMED_MAX).join(', ');
  const left = kinds.length - NAMED_MAX;
  return left > 0 ? `${named} and ${left} more` : named;
}

/** Counts by role and phase, in the order of the tables. Instants follow the phases. */
function countsOf(cells: Cells): Map<string, ByPhase> {
  const counts = new Map<string, ByPhase>();
  for (const [role, phases] of Object.entries(PHASES)) {
    counts.set(role, new Map<string, ByKind>(phases.map((phase) => [phase, new Map()])));
  }
  for (const [name, count] of Object.entries(cells)) {
    const cell = faultCellOf(name);
    if (cell === null) continue;
    const phases = getOrInsert(counts, cell.role, (): ByPhase => new Map());
    getOrInsert(phases, cell.phase, (): ByKind => new Map()).set(cell.kind, count);
  }
  // If faults fell on a role, its empty phases are worth a row, too. Other roles are left out.
  for (const [role, phases] of counts) {
    if ([...phases.values()].every((of) => of.size === 0)) counts.delete(role);
  }
  return counts;
}

/** Splits words into rows of at most this many columns. The two spaces before each word count. */
function blocksOf(words: readonly string[], columns: number): string[][] {
  const blocks: string[][] = [];
  let left = 0;
  for (const word of words) {
    const wide = word.length + 2;
    if (wide > left) {
      blocks.push([]);
      left = columns;
    }
    blocks.at(-1)!.push(word);
    left -= wide;
  }
  return blocks;
}
