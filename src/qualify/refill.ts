/**
 * Makes a server change the storage blocks that it has recovered. The load alone neither fills another block,
 * nor removes a message from the middle of a full one.
 */
import { limitOf, refusingLimits } from './config.js';
import { SIZE_MIN } from './ledger.js';
import type { TestedStream } from './stream.js';
import { CALM_WORK, CHANGED_BLOCKS } from './untested.js';

/** A server compacts a block that is more than half empty. Upstream: filestore.go, shouldCompactInline. */
const KEPT_ONE_IN = 3;
const OVERWRITES_MAX = 5_000;
const AT_ONCE = { small: 100, large: 4 };

/** What has filled the blocks of a stream before the faults. */
export interface Filling {
  readonly size: number;
  /** Those of its messages, in order. */
  readonly subjects: readonly string[];
  /** So many messages make a block at least. */
  readonly perBlock: number;
  /** The stream, and those that copy it. */
  readonly family: readonly TestedStream[];
}

/** Call it after a reading, because it removes messages. */
export async function refill({
  filling,
  revisions,
  publisher,
  untested,
}: TestedStream): Promise<void> {
  if (filling === null) return;
  const { size, subjects, perBlock, family } = filling;
  const configs = family.flatMap((each) => each.revisions.configs);
  if (configs.some((config) => refusingLimits(config).size > 0))
    return void untested.push(CHANGED_BLOCKS);
  const kept = limitOf(revisions.confirmed, 'max_msgs_per_subject');
  const replaced = subjects.filter((_, at) => at % KEPT_ONE_IN > 0).slice(0, OVERWRITES_MAX / kept);
  if (kept < Infinity && replaced.length < perBlock / 2) untested.push(CHANGED_BLOCKS);
  const overwrites = replaced.flatMap((subject) => Array<string>(kept).fill(subject));
  for (let at = 0; at < overwrites.length; at += AT_ONCE.small) {
    const batch = overwrites.slice(at, at + AT_ONCE.small);
    const sent = await Promise.all(batch.map((subject) => publisher.publish(subject, SIZE_MIN)));
    if (sent.some(({ seq }) => seq === null)) return void untested.push(CALM_WORK, CHANGED_BLOCKS);
  }
  for (let count = 0; count <= perBlock; count += AT_ONCE.large)
    if (!(await publisher.fill(AT_ONCE.large, size, kept < Infinity)))
      return void untested.push(CALM_WORK, CHANGED_BLOCKS);
}
