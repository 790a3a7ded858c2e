/** Counts where the faults of a run fired, as cells of the table in base/coverage-cells.ts. */
import { cellName, type PHASES, type Phase } from '../../base/coverage-cells.js';
import type { Replica } from '../../core/replica/replica.js';
import type { Moment } from '../../scenario/faults/failpoints.js';
import type { SimNode } from './node.js';

/** The codes with which a mirror's proposals are refused. */
const REFUSALS: ReadonlySet<string> = new Set([
  'notLeader',
  'staleTerm',
  'transferring',
  'overrun',
  'writeFailed',
  'mismatch',
]);

type LeaderPhase = (typeof PHASES)['leader'][number];

export class Coverage {
  readonly #met = new Map<string, number>();

  met(cell: string): void {
    this.#met.set(cell, (this.#met.get(cell) ?? 0) + 1);
  }

  get cells(): Record<string, number> {
    return Object.fromEntries(this.#met);
  }
}

/** Where a fault fires. `struck` is null if it hits the origin or several members at once. */
export interface Falls {
  readonly kind: string;
  readonly struck: SimNode | null;
  /** The current leader, or null. */
  readonly leader: SimNode | null;
  /** The moment that the fault waited for. */
  readonly moment?: Moment | undefined;
}

/** The cells that a fault covers. Call this before the fault changes its target. */
export function faultCells({ kind, struck, leader, moment }: Falls): string[] {
  const role = struck === null ? 'cluster' : roleOf(struck);
  const phase = struck === null ? clusterPhase(leader) : phaseOf(struck, leader);
  const cell = cellName({ role, phase, kind });
  return moment === undefined ? [cell] : [cell, cellName({ role, phase: `@${moment}`, kind })];
}

function roleOf({ replica }: SimNode): keyof typeof PHASES {
  if (replica === null) return 'none';
  const { role } = replica.log;
  return role === 'preCandidate' ? 'candidate' : role;
}

function clusterPhase(leader: SimNode | null): Phase {
  return leader === null ? 'leaderless' : phaseOf(leader, leader);
}

function phaseOf(node: SimNode, leader: SimNode | null): Phase {
  const { replica } = node;
  if (replica === null) return 'down';
  if (node.isFrozen) return 'frozen';
  switch (replica.log.role) {
    case 'leader':
      return leaderPhase(node, replica);
    case 'preCandidate':
      return 'preVoting';
    case 'candidate':
      return 'voting';
    case 'follower':
      return followerPhase(node, replica, leader);
  }
}

function leaderPhase({ disk }: SimNode, replica: Replica): LeaderPhase {
  const { raft, mirror } = replica.status();
  if (!replica.serving) return 'noopUncommitted';
  if (raft.transferringTo !== null) return 'transferring';
  switch (replica.openingPhase) {
    case null:
      return REFUSALS.has(mirror?.error?.code ?? '') ? 'rolledBack' : 'mirrorClosed';
    case 'requested':
      return 'opening';
    case 'settingUp':
      return 'settingUp';
    case 'skipping':
      return 'skipping';
    case 'receiving':
      if (disk.written.lastIndex > replica.log.commit) return 'appendUncommitted';
      return disk.hasUnsyncedEntries ? 'appendUnsynced' : 'idle';
  }
}

function followerPhase({ disk }: SimNode, { log }: Replica, leader: SimNode | null): Phase {
  if (disk.hasUnsyncedEntries) return 'appendUnsynced';
  if (log.leader === null) return 'leaderless';
  return log.lastIndex < (leader?.replica?.log.commit ?? 0) ? 'catchingUp' : 'idle';
}
