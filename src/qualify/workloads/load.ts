/** Runs the steps of a workload during the faults. */
import { passes } from '../../io/waits.js';
import type { Attempt, Client } from './workload.js';

/** Resolves after the signal, when every step has its outcome. */
export async function runLoad({ load }: Client, signal: AbortSignal): Promise<Attempt[]> {
  if (load === undefined) return [];
  const attempts: Attempt[] = [];
  const work = async (): Promise<void> => {
    while (await passes(load.everyMs, signal)) {
      const atMs = Date.now();
      const failure = await load.step();
      attempts.push({ atMs, hasFailed: failure !== null, ...(failure !== null && { failure }) });
    }
  };
  await Promise.all(Array.from({ length: load.atOnce }, work));
  return attempts;
}
