/** The threads driver: real worker threads on this machine, real time. */
import { cannotAlone, ONLY_SIMULATED, type Driver } from '../../run/driver.js';
import type { FaultAction, Plan } from '../../scenario/types.js';
import { factsOf } from '../../scenario/faults/catalog.js';

function cannot(action: FaultAction, plan: Plan): string | null {
  return factsOf(action.kind).only === 'sim' ? ONLY_SIMULATED : cannotAlone(action, plan);
}

export const threadsDriver: Driver = {
  name: 'threads',
  cannot,
  cannotSee: ({ kind }) => (kind === 'moment' ? ONLY_SIMULATED : null),
  start: async (plan, onEvent, options) => {
    // Loaded on demand: a command that plays on another driver does not need it.
    const { ThreadCluster } = await import('./cluster.js');
    return await ThreadCluster.start(plan, onEvent, options);
  },
};
