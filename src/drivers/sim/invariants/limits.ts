/** The bounds that invariants hold a replica to, unless its run sets others. */
import * as limits from '../../../base/limits.js';
import type { ReplicaLimits } from '../../../core/replica/replica.js';

export const DEFAULT_LIMITS: ReplicaLimits = {
  heartbeatTicks: limits.HEARTBEAT_TICKS,
  electionTicksMin: limits.ELECTION_TICKS_MIN,
  electionTicksMax: limits.ELECTION_TICKS_MAX,
  inflightAppendsMax: limits.INFLIGHT_APPENDS_MAX,
  inflightBytesMax: limits.INFLIGHT_BYTES_MAX,
  appendBytesMax: limits.APPEND_BYTES_MAX,
  uncommittedBytesMax: limits.UNCOMMITTED_BYTES_MAX,
  logEntriesMax: limits.LOG_ENTRIES_MAX,
  keptEntriesMax: limits.KEPT_ENTRIES_MAX,
  keptBytesMax: limits.KEPT_BYTES_MAX,
  cutEntries: limits.KEPT_ENTRIES_MAX,
  cutBytes: limits.CUT_BYTES,
  batchCountMax: limits.BATCH_COUNT_MAX,
  batchBytesMax: limits.BATCH_BYTES_MAX,
  recordBytesMax: limits.RECORD_BYTES_MAX,
};
