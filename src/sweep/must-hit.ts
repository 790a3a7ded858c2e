/** Checks the coverage cells that a sweep must hit, before the sweep begins. */
import { cellName, faultCellOf, PHASES } from '../base/coverage-cells.js';
import { usageError } from '../base/errors.js';
import { MOMENT_NAMES } from '../scenario/faults/failpoints.js';
import type { FaultKind } from '../scenario/types.js';
import { nearest } from '../io/usage-errors.js';
import { ANY } from './coverage.js';
import type { SweepSubject } from './seeds.js';
import { DRAWN_KINDS } from '../drivers/sim/swarm/kinds.js';

/** Earlier names of faults, which gates may still use. */
const RENAMED: Readonly<Record<string, FaultKind>> = {
  isolate: 'partition',
  topology: 'partition',
  cutOrigin: 'partition',
  failWrite: 'failWrites',
  delete: 'originDelete',
  expire: 'originExpire',
  recreate: 'originRecreate',
};

const EXPECTED = 'a role, a phase and a kind of fault, such as leader:skipping:kill';

/**
 * Gates of a sweep as `role:phase:kind`. Any part may be `*`. A part that no run of this sweep can
 * reach is refused now, because the gate would only be missed at the end.
 *
 * @param where  the flag or the path, as the user wrote it
 * Errors: usage.
 */
export function checkMustHit(
  where: string,
  mustHit: readonly string[],
  subject: SweepSubject,
): readonly string[] {
  return mustHit.map((gate) => {
    const cell = faultCellOf(gate);
    if (cell === null) throw usageError(where, gate, EXPECTED);
    const kind = RENAMED[cell.kind] ?? cell.kind;
    known(where, cell.role, 'a role', Object.keys(PHASES));
    known(where, cell.phase, `a phase of ${cell.role}`, phasesOf(cell.role, subject));
    known(where, kind, 'a fault of this sweep', kindsOf(subject));
    return cellName({ ...cell, kind });
  });
}

function known(where: string, word: string, what: string, words: readonly string[]): void {
  if (word === ANY || words.includes(word)) return;
  throw usageError(where, word, `${what}${nearest(word, words)}`);
}

/** Only faults of generated runs wait for moments. */
function phasesOf(role: string, { kind }: SweepSubject): readonly string[] {
  const roles = Object.entries(PHASES).filter(([each]) => role === ANY || role === each);
  const phases: readonly string[] = roles.flatMap(([, words]) => words);
  const instants = kind === 'drawn' ? MOMENT_NAMES.map((moment) => `@${moment}`) : [];
  return [...new Set([...phases, ...instants])];
}

function kindsOf(subject: SweepSubject): readonly string[] {
  return subject.kind === 'drawn'
    ? DRAWN_KINDS
    : subject.plan.faults.map(({ action }) => action.kind);
}
