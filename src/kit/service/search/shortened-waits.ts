/** An early redelivery hides an ack wait that is far too long, as after a mistake in its unit. */
import { maxOf } from '../../../base/collections.js';
import { duration } from '../../../base/text.js';
import { DEFAULT_ACK_WAIT_MS } from '../records.js';
import type { Trial } from './report.js';

/** As a pass names them. */
export function shortenedWaits(
  trials: readonly Pick<Trial, 'earlyRedeliveries' | 'shortenedWaitMs'>[],
): string[] {
  const early = trials.filter(({ earlyRedeliveries }) => earlyRedeliveries > 0);
  if (early.length === 0) return [];
  const ms = maxOf(early.map(({ shortenedWaitMs = 0 }) => shortenedWaitMs));
  const remark =
    ms > 2 * DEFAULT_ACK_WAIT_MS ? ` (a real redelivery takes ${duration(ms, 0)})` : '';
  return [`the full ack wait${remark}`];
}
