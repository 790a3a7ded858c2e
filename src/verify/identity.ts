/** Checks whether two successive descriptions are of the same stream. */
import type { StreamFacts } from './stream-facts.js';

type Described = Pick<StreamFacts, 'created' | 'now'>;

/**
 * Whether a stream was deleted and created again between two descriptions. Servers disagree on when
 * a restored stream was created, so a different creation time alone proves nothing: it must be
 * later than the first description. Servers before 2.10 do not report the time of a description.
 * Upstream: stream.go, RestoreStream.
 */
export function wasRecreated(before: Described, after: Described): boolean {
  if (before.created === after.created) return false;
  return before.now === null || after.created > before.now;
}
