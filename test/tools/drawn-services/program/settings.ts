/** The description that this process runs, and the state that all its parts share. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BugName, Kind, Settings } from '../description.js';

const RETRY_MS = 250;

export const { service, dir, cue } = JSON.parse(process.env['DRAWN_SERVICE']!) as Settings;

/** Aborted by SIGTERM. */
export const shutdown = new AbortController();

export function isStopping(): boolean {
  return shutdown.signal.aborted;
}

/** Whether the service has this bug. With `kind`: whether it has it in that kind of message. */
export function has(name: BugName, kind?: Kind): boolean {
  return service.bug?.name === name && (kind === undefined || service.bug.kind === kind.name);
}

export function logError(error: unknown): void {
  console.log(String(error));
}

/** Repeats an action until it succeeds. The deadline is that of the test, which ends the process. */
export async function retry<T>(action: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      await backOff(error);
    }
  }
}

export async function backOff(error: unknown): Promise<void> {
  logError(error);
  await sleep(RETRY_MS);
}
