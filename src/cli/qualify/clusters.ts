/** How many clusters of real servers a command runs at a time. */
import { parseCount } from '../../base/units.js';
import { parseCores } from '../../kit/environment.js';
import { refuseGiven } from '../flag-rules.js';

/** A cluster mostly waits, so a core can keep several of them going. */
const CLUSTERS_PER_CORE = 3;
const CLUSTERS_MAX = 1_000;

export interface ClusterFlags {
  readonly cores?: string;
  readonly clusters?: string;
}

/** Errors: usage. */
export function clustersOf({ cores, clusters }: ClusterFlags): number {
  if (clusters === undefined) return CLUSTERS_PER_CORE * parseCores('--cores', cores);
  refuseGiven({ '--cores': cores }, ': give either this or --clusters');
  return parseCount('--clusters', clusters, { min: 1, max: CLUSTERS_MAX });
}
