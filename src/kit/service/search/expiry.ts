/** Which consumers expire soon enough for a partition to outlast them. */
import { numberOf, objectOf } from '../../../base/json.js';
import { parsePositiveDuration } from '../../../base/units.js';
import type { ListedConsumer } from '../../../testbed/client.js';
import type { ArmOptions } from './fault-point.js';

const LONGEST = '30s';

/** How long the server keeps it without a reader; Infinity: for ever. */
export function expiryMsOf({ info }: ListedConsumer): number {
  return numberOf(objectOf(info['config'])['inactive_threshold']) / 1e6 || Infinity;
}

export function longestExpiryMs({ partitionFor = LONGEST }: ArmOptions): number {
  return parsePositiveDuration('partitionFor', partitionFor);
}
