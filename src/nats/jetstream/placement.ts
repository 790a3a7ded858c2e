/**
 * Places streams on servers that have just met. At first their cluster places none: the leader has
 * to hear from each server how much room it has, and no monitor page shows whether it did.
 * Upstream: server.go, nodeInfo.selectable; events.go, sendStatsz, at first every 250 ms and in the
 * end every 10 s.
 */
import { API_ERROR } from '../assumptions.js';
import { randomUUID } from 'node:crypto';
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { Settings } from '../connect/settings.js';
import { refuseIfEnded } from '../../io/waits.js';
import { JetStreamAdmin } from './admin.js';
import { apiErrorOf, isTransient } from './requests.js';
import { withRetries } from './retry.js';

/** New servers on a busy machine need longer for their first client than for later requests. */
export const CONNECT_WITHIN_MS = 5_000;
const PLACED_WITHIN_MS = 20_000;

/**
 * Opens a first connection to servers that lockstep has started. They are known to run, so a time-out
 * says only that the machine has stood still.
 *
 * Errors: those of the last attempt; interrupted.
 */
export function reached<T>(open: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  return withRetries(() => {
    refuseIfEnded(signal);
    return open();
  });
}

/**
 * Creates a stream on servers that have just met. A repeated request creates it only once.
 *
 * Errors: those of the last request; interrupted.
 */
export async function placed(make: () => Promise<unknown>, signal?: AbortSignal): Promise<void> {
  const ask = (): Promise<unknown> => {
    refuseIfEnded(signal);
    return make();
  };
  await withRetries(ask, PLACED_WITHIN_MS, mayBePlacedYet);
}

/**
 * Waits until a stream with this many replicas can be placed, by creating one and deleting it.
 *
 * Errors: harness, with the last answer; interrupted.
 */
export async function untilPlaceable(
  settings: Settings,
  replicas: number,
  signal?: AbortSignal,
): Promise<void> {
  const name = `LOCKSTEP_${randomUUID()}`;
  const config = { name, subjects: [name], storage: 'memory', num_replicas: replicas };
  try {
    const timeoutMs = Math.max(settings.timeoutMs, CONNECT_WITHIN_MS);
    await using admin = await reached(
      () => JetStreamAdmin.open({ ...settings, timeoutMs }),
      signal,
    );
    await placed(() => admin.createStream(config), signal);
    await withRetries(() => admin.deleteStream(name));
  } catch (error) {
    const { code, message } = toErrorData(error);
    if (code === 'interrupted') throw error;
    const text = `no stream of ${replicas} replicas can be created: ${message}`;
    throw new LockstepError('harness', text);
  }
}

function mayBePlacedYet(error: unknown): boolean {
  return apiErrorOf(error) === API_ERROR.noSuitablePeers || isTransient(error);
}
