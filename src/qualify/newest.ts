/**
 * Checks that each replica of a copy gets the newest message of its origins. Any further message would push on one
 * that a copy holds back, so all copies wait together, and those with other filters take turns.
 */
import { SIZE_MIN } from './ledger.js';
import { NewestWait, type Newest, type NewestOptions } from './newest-wait.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import { SKIPPABLE } from './untested.js';

/** A subject of an origin that a copy takes. */
interface Feed {
  readonly copy: TestedStream;
  readonly origin: TestedStream;
  readonly subject: string;
}

/** Returns what stood in the way of each copy. Errors: interrupted. */
export async function checkNewest(
  copies: readonly TestedStream[],
  options: NewestOptions,
): Promise<Map<TestedStream, Obstacle>> {
  const found = new Map<TestedStream, Obstacle>();
  let open = copies.flatMap(feedsOf);
  // Each further turn could take as long as a stall.
  while (open.length > 0 && found.size === 0) {
    const waits = new Map(open.map(({ copy }) => [copy, new NewestWait(copy, options)]));
    await Promise.all(Array.from(waits.values(), (wait) => wait.begin()));
    const sent: Newest = new Map();
    for (const { origin, subject } of open)
      if (!sent.has(origin)) sent.set(origin, await origin.publisher.publish(subject, SIZE_MIN));
    const due = open.filter(({ copy, origin }) => copy.subjectOf(sent.get(origin)!) !== null);
    const waiting = Array.from(waits, async ([copy, wait]) => {
      const origins = due.flatMap((feed) => (feed.copy === copy ? [feed.origin] : []));
      const obstacle = await wait.until(
        new Map([...sent].filter(([each]) => origins.includes(each))),
      );
      if (obstacle !== null) found.set(copy, obstacle);
    });
    await Promise.all(waiting);
    open = open.filter((feed) => !due.includes(feed));
  }
  for (const { copy } of open) copy.untested.push(SKIPPABLE.newestOfOrigin);
  return found;
}

function feedsOf(copy: TestedStream): Feed[] {
  return copy.origins.flatMap((origin) => {
    const subjects = new Set(origin.publisher.subjects);
    const taken = origin.ledger.messages.findLast(
      (each) => subjects.has(each.subject) && copy.subjectOf(each) !== null,
    );
    return taken === undefined ? [] : { copy, origin, subject: taken.subject };
  });
}
