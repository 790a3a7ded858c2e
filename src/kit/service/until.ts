/**
 * Waits for a condition on real servers, with a deadline. The timeout error contains the last state
 * seen.
 */
import { LockstepError } from '../../base/errors.js';
import { formatDuration, parsePositiveDuration } from '../../base/units.js';
import { poll } from '../../io/waits.js';
import { checkKeys } from '../../io/usage-errors.js';

export interface Within {
  /** Default 30s. */
  readonly within?: string;
}

const WITHIN_DEFAULT = '30s';
const LOOK_EVERY_MS = 10;

/** The result of one check: the awaited value, or a description of the current state. */
export type Look<T> = { readonly value: T } | { readonly seen: string };

/** Errors: timeout, usage. @param what  as in `waited 30s for ORDERS to have a leader` */
export async function until<T>(
  what: string,
  options: Within,
  look: () => Promise<Look<T>>,
): Promise<T> {
  checkKeys(what, options, ['within']);
  const withinMs = parsePositiveDuration('within', options.within ?? WITHIN_DEFAULT);
  const found = await poll({ withinMs, everyMs: LOOK_EVERY_MS }, look, (seen) => 'value' in seen);
  if ('value' in found) return found.value;
  const text = `waited ${formatDuration(withinMs)} for ${what}; last seen: ${found.seen}`;
  throw new LockstepError('timeout', text);
}
