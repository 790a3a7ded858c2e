/** Runs the steps of a workload, and records their outcomes. */
import { defined } from '../../base/collections.js';
import { passes } from '../../io/waits.js';
import type { Attempt, Client } from './workload.js';

type Load = NonNullable<Client['load']>;

/** Resolves after the signal, when every step has its outcome. */
export async function runLoad(load: Load, attempts: Attempt[], signal: AbortSignal): Promise<void> {
  const work = async (): Promise<void> => {
    while (await passes(load.everyMs, signal)) await recorded(load.step, attempts, load.kind);
  };
  await Promise.all(Array.from({ length: load.atOnce }, work));
}

/** Adds a step to the attempts. Returns why it did not succeed; null: it did. */
export async function recorded(
  step: Load['step'],
  attempts: Attempt[],
  kindOf?: Load['kind'],
): Promise<string | null> {
  const atMs = Date.now();
  const failure = await step();
  attempts.push({
    atMs,
    hasFailed: failure !== null,
    ...defined({ failure: failure ?? undefined, kind: kindOf?.() }),
  });
  return failure;
}
