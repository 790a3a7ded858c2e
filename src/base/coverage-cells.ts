/**
 * The cells of the coverage table, by name. A cell counts faults of one kind that hit a member
 * in one role and phase, for example `leader:skipping:kill`. Code that counts, merges or keeps
 * cells needs only their names. Names of another form (`excused: …`) are counted beside them.
 */

/** The phases of a leader whose mirror may be open. */
const SERVING = [
  'transferring',
  'rolledBack',
  'mirrorClosed',
  'opening',
  'settingUp',
  'skipping',
  'appendUncommitted',
  'appendUnsynced',
  'idle',
] as const;

/**
 * The phases of each role. If several apply at once, the first one counts. An instant that a fault
 * waited for (src/drivers/sim/failpoints.ts) is counted in addition to the phase it fell into, as
 * `@voted`.
 *
 * - `none`: the member is dead.
 * - `cluster`: the fault hit the origin or several members at once. The phase is the leader's.
 * - `noopUncommitted`: the leader's own no-op is not applied yet, so its mirror is not open.
 * - `transferring`: the leader hands over.
 * - `rolledBack`: a refusal moved the leader's cursor back, and it waits to open again.
 * - `mirrorClosed`: the leader waits to open for another reason.
 * - `opening`: the origin has not answered yet.
 * - `settingUp`: skips before the first message.
 * - `skipping`: a gap is being skipped.
 * - `appendUncommitted`, `appendUnsynced`: entries are not committed, or not durable on this
 *   member.
 * - `catchingUp`: the member lacks entries that its leader knows to be committed.
 * - `leaderless`: the member knows no leader.
 */
export const PHASES = {
  leader: ['frozen', 'noopUncommitted', ...SERVING],
  candidate: ['frozen', 'preVoting', 'voting'],
  follower: ['frozen', 'appendUnsynced', 'catchingUp', 'leaderless', 'idle'],
  none: ['down'],
  cluster: ['leaderless', 'frozen', ...SERVING],
} as const;

export type CoverageRole = keyof typeof PHASES;
export type Phase = (typeof PHASES)[CoverageRole][number];

export interface FaultCell {
  readonly role: string;
  readonly phase: string;
  readonly kind: string;
}

export function cellName({ role, phase, kind }: FaultCell): string {
  return `${role}:${phase}:${kind}`;
}

/** A cell of a fault, or a pattern for several cells: any part may be `*`. */
export const FAULT_CELL = /^(\w+|\*):(@?\w+|\*):(\w+|\*)$/;

/** Null: the name is not a cell of a fault. */
export function faultCellOf(name: string): FaultCell | null {
  const [, role, phase, kind] = FAULT_CELL.exec(name) ?? [];
  return role === undefined ? null : { role, phase: phase!, kind: kind! };
}

/**
 * Whether the cell counts an instant that a fault waited for. The phase that the fault fell into
 * has its own cell.
 */
export function isInstant({ phase }: FaultCell): boolean {
  return phase.startsWith('@');
}
