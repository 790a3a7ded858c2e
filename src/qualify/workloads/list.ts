/** The workloads that a stream of a scenario can name. Its consumers have a key of their own. */
import { batches } from './batches.js';
import { compareAndSet } from './compare-and-set.js';
import { deletes } from './deletes.js';
import { lifecycle } from './lifecycle.js';
import { messageIds } from './message-ids.js';
import { rollups } from './rollups.js';
import { timeToLive } from './time-to-live.js';
import type { Workload } from './workload.js';

export const WORKLOADS = {
  messageIds,
  compareAndSet,
  rollups,
  timeToLive,
  batches,
  deletes,
  lifecycle,
} satisfies Record<string, Workload>;

export type WorkloadName = keyof typeof WORKLOADS;

export const WORKLOAD_NAMES = Object.keys(WORKLOADS) as WorkloadName[];
