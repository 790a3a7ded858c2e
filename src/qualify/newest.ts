/**
 * Checks that each copy gets the newest message of its origins. Any further message would push on one
 * that a copy holds back, so all copies wait together, and those with other filters take turns.
 */
import { listed } from '../base/text.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { withRetries } from '../nats/jetstream/retry.js';
import { streamFacts } from '../verify/stream-facts.js';
import { holds, isLate } from './arrivals.js';
import { hasSources } from './config.js';
import { SIZE_MIN, type Published } from './ledger.js';
import { StallWatch, type RecoveryOptions } from './stall-watch.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import { SKIPPABLE } from './untested.js';

/** A subject of an origin that a copy takes. */
interface Feed {
  readonly copy: TestedStream;
  readonly origin: TestedStream;
  readonly subject: string;
}

/** By origin. */
type Newest = Map<TestedStream, Published>;

/** Returns what stood in the way of each copy. Errors: interrupted. */
export async function checkNewest(
  copies: readonly TestedStream[],
  options: RecoveryOptions,
): Promise<Map<TestedStream, Obstacle>> {
  const found = new Map<TestedStream, Obstacle>();
  let open = copies.flatMap(feedsOf);
  // Each further turn could take as long as a stall.
  while (open.length > 0 && found.size === 0) {
    const ends = new Map<TestedStream, number | null>();
    for (const copy of new Set(open.map((feed) => feed.copy)))
      ends.set(copy, await withRetries(() => lastOf(copy, options.admin)).catch(() => null));
    const sent: Newest = new Map();
    for (const { origin, subject } of open)
      if (!sent.has(origin)) sent.set(origin, await origin.publisher.publish(subject, SIZE_MIN));
    const due = open.filter(({ copy, origin }) => copy.subjectOf(sent.get(origin)!) !== null);
    const waits = Array.from(ends, async ([copy, end]) => {
      const origins = due.flatMap((feed) => (feed.copy === copy ? [feed.origin] : []));
      const awaited: Newest = new Map([...sent].filter(([origin]) => origins.includes(origin)));
      const obstacle = awaited.size === 0 ? null : await untilArrived(copy, end, awaited, options);
      if (obstacle !== null) found.set(copy, obstacle);
    });
    await Promise.all(waits);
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

/** @param end  its last sequence before these messages were sent; null: it gave none */
async function untilArrived(
  copy: TestedStream,
  end: number | null,
  awaited: Newest,
  options: RecoveryOptions,
): Promise<Obstacle | null> {
  const { admin } = options;
  const leaveOut = (origin: TestedStream): void => {
    copy.untested.push(SKIPPABLE.newestOfOrigin);
    awaited.delete(origin);
  };
  for (const [origin, { seq }] of awaited) if (seq === null || end === null) leaveOut(origin);
  if (awaited.size === 0) return null;
  const attempt = async (): Promise<Obstacle | null> => {
    const { has, hasHoles } = await storedAfter(copy, end!, admin);
    for (const [origin, message] of awaited) {
      const hasArrived = has(origin, message);
      // A delete marker can have pushed it on, or a limit can have removed it.
      const mayHide = hasArrived ? origin.mayHoldMarkers : hasHoles;
      if (isLate(message) && (mayHide || !(await holds(origin, message, admin)))) leaveOut(origin);
      else if (hasArrived) awaited.delete(origin);
    }
    if (awaited.size === 0) return null;
    const text = `it does not get the newest message of ${listed([...awaited.keys()].map(({ name }) => name))}`;
    return { symptom: 'stuck', amount: awaited.size, parts: ['newest message'], text };
  };
  const watch = new StallWatch(copy, options);
  return await watch.until(
    () => watch.orUnavailable(attempt()),
    () => -awaited.size,
  );
}

/** Errors: timeout, originRefused. */
async function storedAfter(
  copy: TestedStream,
  end: number,
  admin: JetStreamAdmin,
): Promise<{ has: (origin: TestedStream, message: Published) => boolean; hasHoles: boolean }> {
  const last = await lastOf(copy, admin);
  if (!hasSources(copy.config)) return { has: (_, { seq }) => seq! <= last, hasHoles: false };
  const payloads: Uint8Array[] = [];
  for (let seq = end + 1; seq <= last; seq++) {
    const stored = await admin.messageAt(copy.name, seq);
    if (stored !== null) payloads.push(stored.payload);
  }
  return {
    has: ({ ledger }, message) => payloads.some((each) => ledger.identify(each) === message),
    hasHoles: payloads.length < last - end,
  };
}

async function lastOf({ name }: TestedStream, admin: JetStreamAdmin): Promise<number> {
  return streamFacts(await admin.streamInfo(name)).state.last_seq;
}
