/**
 * Bounds the work of a simulated run, so that a run that would never end is stopped at the same
 * point on every machine. A step is an item of the event queue, or a hundred applied commands.
 */
import { grouped } from '../../base/text.js';
import type { ReplicaEvent } from '../../core/replica/types.js';
import { STEP_BUDGET, type SeedFailure } from '../../run/seed-report.js';
import type { MadeOriginPlan, Plan } from '../../scenario/types.js';
import type { SimWorld } from './world.js';

const COMMANDS_PER_STEP = 100;
const BASE_STEPS = 500_000;
/** What each replica adds to the default budget. */
const STEPS_PER = { message: 50, skippedSequence: 0.2, virtualMs: 2 };

export class StepBudget {
  /** Null until the budget is used up. */
  exceeded: SeedFailure | null = null;
  readonly #fixed: number;
  readonly #perMs: number;
  #commands = 0;

  constructor({ maxSteps, skip, replicas, slots = replicas }: Plan, origin: MadeOriginPlan) {
    const skipped = skip === 'entries' ? interiorGaps(origin) : 0;
    const load = origin.messages * STEPS_PER.message + skipped * STEPS_PER.skippedSequence;
    this.#fixed = maxSteps ?? BASE_STEPS + slots * load;
    this.#perMs = maxSteps === undefined ? slots * STEPS_PER.virtualMs : 0;
  }

  count(event: ReplicaEvent): void {
    if (event.kind === 'apply') this.#commands += event.count;
  }

  /** Lets virtual time pass, as far as the budget reaches. */
  run(world: SimWorld, forMs: number): void {
    if (this.exceeded !== null) return;
    const { eventQueue } = world;
    const steps = Math.round(this.#fixed + this.#perMs * world.nowMs);
    eventQueue.happenedMax = steps - this.#commands / COMMANDS_PER_STEP;
    world.run(forMs);
    if (eventQueue.happened < eventQueue.happenedMax) return;
    const text = `not finished after ${grouped(steps)} simulator steps; sim.maxSteps sets the budget`;
    this.exceeded = { verdict: 'inconclusive', property: STEP_BUDGET, text };
  }
}

/** The sequences in gaps after the first message. A mirror jumps over those before it. */
function interiorGaps(origin: MadeOriginPlan): number {
  if (origin.kind !== 'synthetic') return origin.last - origin.first + 1 - origin.messages;
  return origin.gaps.reduce((sum, { after, count }) => sum + (after === 0 ? 0 : count), 0);
}
