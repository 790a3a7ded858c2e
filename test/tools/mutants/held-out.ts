/** Bugs chosen without regard to the simulator, to judge its sweep. A unit test shows each one. */
import { HELD_OUT_MIRROR } from './held-out-mirror.js';
import { HELD_OUT_RAFT } from './held-out-raft.js';
import { HELD_OUT_REPLICA } from './held-out-replica.js';
import { HELD_OUT_STREAM } from './held-out-stream.js';
import type { TestedMutant } from './types.js';

export const HELD_OUT_MUTANTS: readonly TestedMutant[] = [
  ...HELD_OUT_RAFT,
  ...HELD_OUT_REPLICA,
  ...HELD_OUT_MIRROR,
  ...HELD_OUT_STREAM,
];
