/** The sim driver: the whole cluster in this thread, in virtual time. */
import { loadHasher, type Hasher } from '../../base/hasher.js';
import { cannotAlone, type Driver } from '../../run/driver.js';
import { checkSimGaps } from '../../scenario/origins/gaps-limit.js';
import { madeOrigin } from '../../scenario/origins/origins.js';
import type * as HealedRun from './healed/run.js';
import type { SimOptions } from './cluster.js';
import type { Cells } from '../../run/seed-report.js';
import { ruleError } from '../../base/errors.js';
import type { Plan } from '../../scenario/types.js';

/** Loaded on demand, and once: a sweep would resolve the module again for every seed. */
let healedRun: Promise<typeof HealedRun> | undefined;

/** Runs a cluster in the deterministic simulator: the same seed gives the same events. */
export const simDriver: Driver = simDriverWith({});

export interface SimDriverOptions extends SimOptions {
  readonly hasher?: Hasher;
  /** Receives the coverage of a healed run. */
  readonly onHealed?: (cells: Cells) => void;
}

/** A driver with its own conditions, and with observers of draws and of faults. */
export function simDriverWith(options: SimDriverOptions): Driver {
  return {
    name: 'sim',
    cannot: cannotAlone,
    check: checkPlan,
    playHealed: async (plan, given) => {
      checkPlan(plan);
      const { playHealed } = await (healedRun ??= import('./healed/run.js'));
      const { observers, planted } = options;
      const made = { ...plan, origin: madeOrigin('sim', plan), heal: plan.heal! };
      const { cells, ...healed } = await playHealed(made, { ...given, observers, planted });
      options.onHealed?.(cells);
      return healed;
    },
    start: async (plan, onEvent, { takesMore } = {}) => {
      checkSimGaps(plan);
      // Loaded on demand: a command that runs on another driver does not need it.
      const { SimCluster } = await import('./cluster.js');
      const hasher = options.hasher ?? (await loadHasher());
      return new SimCluster(plan, { ...options, hasher, onEvent, takesMore });
    },
  };
}

/** Errors: usage. */
function checkPlan(plan: Plan): void {
  checkSimGaps(plan);
  const { heal, replicas, slots = replicas } = plan;
  if (heal?.enforced?.includes('stallAtMost') !== true) return;
  const { heldBack = 0, burst = null } = heal.load ?? {};
  if (heal.core.length === slots && heldBack === 0 && burst === null) return;
  const key = heal.core.length < slots ? 'sim.core' : 'sim.load';
  const advice = 'remove one of them, or name other drivers: stallAtMost: { threads: 2s }';
  throw ruleError('expect.stallAtMost', `${key} causes pauses on purpose; ${advice}`);
}
