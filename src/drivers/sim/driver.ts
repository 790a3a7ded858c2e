/** The sim driver: the whole cluster in this thread, in virtual time. */
import { loadHasher, type Hasher } from '../../base/hasher.js';
import { cannotAlone, type Driver } from '../../run/driver.js';
import { checkSimGaps } from '../../scenario/origins/gaps-limit.js';
import { madeOrigin } from '../../scenario/origins/origins.js';
import type { SeedReport } from '../../sweep/summary.js';
import type { SimOptions } from './cluster.js';

export const simDriver: Driver = simDriverWith({});

export interface SimDriverOptions extends SimOptions {
  readonly hasher?: Hasher;
  /** Receives the report of a run that was healed. */
  readonly onHealed?: (report: SeedReport) => void;
}

/** A driver with its own conditions, and with observers of draws and of faults. */
export function simDriverWith(options: SimDriverOptions): Driver {
  return {
    name: 'sim',
    cannot: cannotAlone,
    check: (plan) => {
      checkSimGaps(plan);
    },
    playHealed: async (plan, { onEvent, hasher }) => {
      const { playHealed } = await import('./healed/run.js');
      const { taps, planted } = options;
      const healed = { ...plan, origin: madeOrigin('sim', plan), heal: plan.heal! };
      const played = await playHealed(healed, { hasher, onEvent, taps, planted });
      options.onHealed?.(played.report);
      return played.healed;
    },
    start: async (plan, onEvent, { takesMore } = {}) => {
      checkSimGaps(plan);
      // Loaded on demand: a command that plays on another driver does not need it.
      const { SimCluster } = await import('./cluster.js');
      const hasher = options.hasher ?? (await loadHasher());
      return new SimCluster(plan, { ...options, hasher, onEvent, takesMore });
    },
  };
}
