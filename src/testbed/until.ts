/**
 * Waits for a condition on real servers, with a deadline. The timeout error contains the last state
 * seen.
 */
import { LockstepError } from '../base/errors.js';
import { formatDuration, parsePositiveDuration } from '../base/units.js';
import { checkKeys } from '../io/usage-errors.js';
import { poll } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import { apiErrorOf, isTransient } from '../nats/jetstream/requests.js';

/** The time limit of a wait. */
export interface Within {
  /** How long to wait before failing. Default 30s. */
  readonly within?: string;
}

const WITHIN_DEFAULT = '30s';
const LOOK_EVERY_MS = 10;

/** The result of one check: the awaited value, or the current state with advice in case it lasts. */
export type Look<T> = { readonly value: T } | { readonly seen: string; readonly advice?: string };

export const MET: Look<void> = { value: undefined };

export interface Pace {
  readonly everyMs?: number;
  /** A total that grows while the time of the wait does not run. */
  readonly pausedMs?: (() => number) | undefined;
}

/** Errors: timeout, usage. @param what  as in `waited 30s for ORDERS to have a leader` */
export async function until<T>(
  what: string,
  options: Within,
  look: () => Look<T> | Promise<Look<T>>,
  { everyMs = LOOK_EVERY_MS, pausedMs = () => 0 }: Pace = {},
): Promise<T> {
  checkKeys(what, options, ['within']);
  const withinMs = parsePositiveDuration('within', options.within ?? WITHIN_DEFAULT);
  // In this order, a thread that is held up between the two readings only lengthens the wait.
  const pausedBeforeMs = pausedMs();
  const endMs = performance.now() - pausedBeforeMs + withinMs;
  const isOver = (seen: Look<T>): boolean =>
    'value' in seen || performance.now() - pausedMs() > endMs;
  const found = await poll({ withinMs: Infinity, everyMs }, look, isOver);
  if ('value' in found) return found.value;
  const text = `waited ${formatDuration(withinMs)} for ${what}; last seen: ${found.seen}`;
  throw new LockstepError(
    'timeout',
    found.advice === undefined ? text : `${text}. ${found.advice}`,
  );
}

/** A wait goes on while something does not exist yet or has no leader. Other errors are thrown. */
export function seenInError(error: unknown): Look<never> {
  const number = apiErrorOf(error);
  if (number === API_ERROR.consumerNotFound) return { seen: 'there is no such consumer' };
  if (number === API_ERROR.streamNotFound) return { seen: 'there is no such stream' };
  if (error instanceof LockstepError && isTransient(error)) return { seen: error.message };
  throw error;
}
