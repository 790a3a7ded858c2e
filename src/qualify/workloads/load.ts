/** Runs the steps of a workload during the faults. */
import { passes } from '../../io/waits.js';
import type { Client } from './workload.js';

/** Resolves after the signal, when every step has its outcome. */
export async function runLoad({ load }: Client, signal: AbortSignal): Promise<void> {
  if (load === undefined) return;
  const work = async (): Promise<void> => {
    while (await passes(load.everyMs, signal)) await load.step();
  };
  await Promise.all(Array.from({ length: load.atOnce }, work));
}
