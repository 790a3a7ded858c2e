/** Flags of which commander does not know that they accept only certain words. */
import { usageError } from '../base/errors.js';
import { SYNC_MODES } from '../core/journal/types.js';
import { TIMING_NAMES } from '../scenario/timings.js';

export const FLAG_WORDS: Readonly<Record<string, readonly string[]>> = {
  '--skip': ['entries', 'range'],
  '--election': ['conductor', 'timers', 'both'],
  '--timing': TIMING_NAMES,
  '--sync': SYNC_MODES,
};

/** Errors: usage. */
export function wordOf(flag: string, word: string): string {
  if (FLAG_WORDS[flag]!.includes(word)) return word;
  throw usageError(flag, word, `one of ${FLAG_WORDS[flag]!.join(', ')}`);
}
