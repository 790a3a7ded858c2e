/**
 * Takes one subject past `max_msgs_per_subject` before the faults, and leaves it idle. On a busy
 * subject, the next message hides that a restart or an update has not applied that limit.
 */
import { maxOf, minOf } from '../base/collections.js';
import type { Json } from '../base/json.js';
import { isQueue, limitOf, refusingLimits } from './config.js';
import { SHORT_LIVED } from './publisher.js';
import type { TestedStream } from './stream.js';

/** Twice the longest history of a KV bucket. */
const LIMIT_MAX = 128;
const EXCESS = 2;

/** @param configs  all that it and its copies are to have */
export async function overfillIdleSubject(
  { config, publisher }: Pick<TestedStream, 'config' | 'publisher'>,
  configs: readonly Json[],
): Promise<void> {
  const length = overfillOf(configs) || untilTrimOf(config, configs);
  // The load has idle subjects that exceed a lower limit.
  if (length < SHORT_LIVED.places.length + EXCESS || isQueue(config)) return;
  if (!publisher.hasOwnSubjects) return;
  const subject = publisher.nextSubject(true);
  // As the messages of a workload, they are safe from deletes.
  await Promise.all(Array.from({ length }, () => publisher.send(subject, {})));
}

/** How many messages exceed `max_msgs_per_subject` in all these configurations. 0: no limit is low enough, or the stream can refuse messages. */
export function overfillOf(configs: readonly Json[]): number {
  const limits = configs
    .map((each) => limitOf(each, 'max_msgs_per_subject'))
    .filter((each) => each <= LIMIT_MAX);
  const refuses = configs.some((each) => refusingLimits(each).size > 0);
  return limits.length === 0 || refuses ? 0 : maxOf(limits) + EXCESS;
}

/** For a stream that refuses only at that limit: how many messages it takes at first, and an update then trims. 0: none does. */
function untilTrimOf(first: Json, configs: readonly Json[]): number {
  const limitIn = (config: Json): number => limitOf(config, 'max_msgs_per_subject');
  const lowest = minOf(configs.filter(({ name }) => name === first['name']).map(limitIn));
  const refusesOthers = configs.some(
    (each) =>
      refusingLimits(
        each['name'] === first['name'] ? { ...each, discard_new_per_subject: false } : each,
      ).size > 0,
  );
  const isTrimmed = lowest <= LIMIT_MAX && lowest < limitIn(first);
  return isTrimmed && !refusesOthers ? Math.min(limitIn(first), lowest + EXCESS) : 0;
}
