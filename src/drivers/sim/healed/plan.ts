/** A scenario that is healed, as the simulator runs it. */
import type { HealPlan } from '../../../scenario/sim-block.js';
import type { MadeOriginPlan, Plan } from '../../../scenario/types.js';

/** A scenario that is healed, with an origin that lockstep serves. */
export interface HealedPlan extends Plan {
  readonly origin: MadeOriginPlan;
  readonly heal: HealPlan;
}
