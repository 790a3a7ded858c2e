/** The routes between the servers wait for this thread, so no analysis may keep it for all streams at once. */
import { setImmediate } from 'node:timers/promises';

/** Maps the items, and lets the event loop run between two of them. */
export async function inTurns<Item, Result>(
  items: readonly Item[],
  resultOf: (item: Item) => Result,
): Promise<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    if (results.length > 0) await setImmediate();
    results.push(resultOf(item));
  }
  return results;
}
