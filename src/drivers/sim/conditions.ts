/** The speed and reliability of a simulation's links, disks, clocks and hosts. */
import { isDeepStrictEqual } from 'node:util';
import type { Conditions, LinkConditions } from '../../scenario/sim-block.js';

const STEADY: LinkConditions = {
  delayMinUs: 30,
  delayMaxUs: 90,
  lossPerMille: 0,
  duplicatePerMille: 0,
  reorderPerMille: 0,
  reorderMaxUs: 0,
};

/** Threads of one machine: quick, in order, nothing lost. */
export const CALM: Conditions = {
  peers: STEADY,
  origin: STEADY,
  control: STEADY,
  writeMinUs: 20,
  writeMaxUs: 120,
  turnUs: 20,
  driftPerMille: 0,
};

/**
 * Servers of one network. A vote counts only once it is synced, and a sync takes milliseconds even
 * on a fast disk.
 */
export const SERVERS: Conditions = {
  peers: { ...STEADY, delayMinUs: 100, delayMaxUs: 1_000 },
  origin: { ...STEADY, delayMinUs: 100, delayMaxUs: 1_000 },
  control: STEADY,
  writeMinUs: 500,
  writeMaxUs: 10_000,
  turnUs: 20,
  driftPerMille: 0,
};

/** The conditions once the world is healed. */
export const HEALED: Conditions = CALM;

/** As a scenario states them: the conditions that are not calm. */
export function statedConditions(conditions: Conditions): { conditions?: Partial<Conditions> } {
  const rough = Object.entries(conditions).filter(
    ([name, value]) => !isDeepStrictEqual(value, CALM[name as keyof Conditions]),
  );
  return rough.length === 0 ? {} : { conditions: Object.fromEntries(rough) };
}
