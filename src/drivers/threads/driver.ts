/** The threads driver: real worker threads on this machine, real time. */
import { cannotAlone, type Driver } from '../../run/driver.js';
import { ONLY_ON, whyReserved } from '../../run/faults/effect-table.js';

/** Runs each replica in a worker thread, in real time. */
export const threadsDriver: Driver = {
  name: 'threads',
  cannot: (action, plan) => whyReserved(action.kind, 'threads') ?? cannotAlone(action, plan),
  cannotSee: ({ kind }) => (kind === 'moment' ? ONLY_ON.sim : null),
  start: async (plan, onEvent, options) => {
    // Loaded on demand: a command that runs on another driver does not need it.
    const { ThreadCluster } = await import('./cluster.js');
    return await ThreadCluster.start(plan, onEvent, options);
  },
};
