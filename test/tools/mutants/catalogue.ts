/** All mutants. */
import { CASE_MUTANTS } from './cases.js';
import { CATCH_UP_MUTANTS } from './catch-up.js';
import { HELD_OUT_MUTANTS } from './held-out.js';
import { HELD_OUT_STORAGE } from './held-out-storage.js';
import { JOURNAL_MUTANTS } from './journal.js';
import { MEMBERSHIP_MUTANTS } from './membership.js';
import { MIRROR_MUTANTS } from './mirror.js';
import { PROGRESS_MUTANTS } from './progress.js';
import { PULL_8152_MUTANTS } from './pull-8152.js';
import { QUIET_MUTANTS } from './quiet.js';
import { RAFT_ELECTION_MUTANTS } from './raft-election.js';
import { RAFT_LOG_MUTANTS } from './raft-log.js';
import type { SwarmMutant } from './types.js';

export const SWARM_MUTANTS: readonly SwarmMutant[] = [
  ...RAFT_ELECTION_MUTANTS,
  ...RAFT_LOG_MUTANTS,
  ...CATCH_UP_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...MIRROR_MUTANTS,
  ...PULL_8152_MUTANTS,
  ...CASE_MUTANTS,
  ...QUIET_MUTANTS,
  ...PROGRESS_MUTANTS,
  ...JOURNAL_MUTANTS,
  ...HELD_OUT_MUTANTS.map(({ test, titled, ...bug }) => ({ ...bug, directed: { test, titled } })),
  ...HELD_OUT_STORAGE,
];

export { TESTED_MUTANTS } from './tested.js';
