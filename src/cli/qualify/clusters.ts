/** How many clusters of real servers a command runs at a time. */
import { parseCount } from '../../base/units.js';
import { parseCores } from '../../kit/environment.js';
import type { Clusters } from '../../qualify/admission.js';
import { refuseGiven } from '../flag-rules.js';

/** A cluster mostly waits, so a core can keep several of them going. */
const PER_CORE = { least: 2, most: 10 };
const CLUSTERS_MAX = 1_000;

export interface ClusterFlags {
  readonly cores?: string;
  readonly clusters?: string;
}

/** Errors: usage. */
export function clustersOf({ cores, clusters }: ClusterFlags): Clusters {
  if (clusters === undefined) {
    const count = parseCores('--cores', cores);
    return { least: PER_CORE.least * count, most: PER_CORE.most * count };
  }
  refuseGiven({ '--cores': cores }, ': give either this or --clusters');
  const count = parseCount('--clusters', clusters, { min: 1, max: CLUSTERS_MAX });
  return { least: count, most: count };
}
