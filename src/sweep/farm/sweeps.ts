/** How far the sweeps on a board are, over all workers. */
import type { WorkQueue } from './work-queue.js';

export interface SweepOnBoard {
  readonly id: string;
  /** Of lockstep. */
  readonly version: string;
  /** Null: drawn runs. */
  readonly scenario: string | null;
  readonly seeds: number;
  readonly ranges: number;
  /** Ranges whose reports are there. */
  readonly judged: number;
}

export async function sweepsOn(board: WorkQueue): Promise<SweepOnBoard[]> {
  const sweeps: SweepOnBoard[] = [];
  for (const { name: id, description = '' } of await board.list()) {
    // A failed seed that a worker shrinks.
    if (description === '') continue;
    const told = JSON.parse(description) as Omit<SweepOnBoard, 'id' | 'judged'>;
    const judged = new Set(await board.topics('results', `${id}.*`)).size;
    sweeps.push({ ...told, id, judged });
  }
  return sweeps;
}
