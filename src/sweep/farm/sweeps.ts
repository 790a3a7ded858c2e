/** Lists, cancels and removes the sweeps in a queue, whichever build submitted them. */
import { usageError } from '../../base/errors.js';
import type { WorkQueue } from './work-queue.js';

export interface QueuedSweep {
  readonly id: string;
  /** The version of lockstep. */
  readonly version: string;
  /** Null: an earlier release submitted the sweep. */
  readonly build: string | null;
  /** Null: generated runs. */
  readonly scenario: string | null;
  readonly seeds: number;
  readonly ranges: number;
  /** Ranges whose reports are stored. */
  readonly judged: number;
}

export async function listSweeps(queue: WorkQueue): Promise<QueuedSweep[]> {
  if (!(await queue.hasStreams())) return [];
  const sweeps: QueuedSweep[] = [];
  for (const { name: id, description = '' } of await queue.list()) {
    // A failed seed that a worker shrinks.
    if (description === '') continue;
    const described = JSON.parse(description) as Omit<QueuedSweep, 'id' | 'judged'>;
    const judged = (await queue.topics('results', `${id}.*`)).length;
    sweeps.push({ ...described, build: described.build ?? null, id, judged });
  }
  return sweeps;
}

/** A message under this topic of the results tells a submitter not to post its work again. */
export function cancellationOf(id: string): string {
  return `cancelled.${id}`;
}

/** Errors: usage, if there is no such sweep. */
export async function cancelSweep(queue: WorkQueue, given: string): Promise<void> {
  const id = given.toLowerCase();
  if (!(await listSweeps(queue)).some((sweep) => sweep.id === id)) {
    throw usageError('--cancel', given, 'the id of a sweep that --list shows');
  }
  await queue.post('results', cancellationOf(id));
  await removeSweep(queue, id);
}

/** Removes the work first, so that no worker looks for a job that is gone. */
export async function removeSweep(queue: WorkQueue, id: string): Promise<void> {
  await queue.remove('work', `*.${id}.>`);
  await queue.remove('results', `${id}.>`);
  for (const { name } of await queue.list()) if (name.startsWith(id)) await queue.discard(name);
}
