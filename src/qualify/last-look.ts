/** Finds the losses that a stream reports after its last reading, while a run checks other streams. */
import { maxOf } from '../base/collections.js';
import { counted } from '../base/text.js';
import type { Checked } from './check.js';
import type { Copy } from './losses.js';
import type { Sightings } from './sightings.js';
import type { Obstacle } from './symptoms.js';

/** A single report may come from a store that is being rebuilt. */
const REPORTS = 2;

/** @param readMs  when the reading ended, in milliseconds since 1970 */
export function lossesSince(
  readMs: number,
  copies: readonly Copy[],
  sightings: Sightings,
  removedMs: Checked['removedMs'],
): Obstacle[] {
  return copies.flatMap(({ server, held }): Obstacle[] => {
    const latest = (sightings.get(server) ?? []).slice(-REPORTS);
    if (latest.filter(({ atMs }) => atMs > readMs).length < REPORTS) return [];
    const { length: required } = [...held.keys()].filter((seq) => removedMs(seq) === Infinity);
    const amount = required - maxOf(latest.map(({ messages }) => messages));
    const text = `${server} lost ${counted(amount, 'message')} after it was read`;
    return amount > 0 ? [{ symptom: 'lost', amount, text }] : [];
  });
}
