/**
 * A simulated cluster that runs a scenario. Virtual time passes only in `pause`: everything that
 * falls into the pause happens before the call returns, so its promise is already resolved.
 */
import { REPLICAS_MAX } from '../../base/limits.js';
import type { Conditions } from '../../scenario/sim-block.js';
import { toErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import type { Slot } from '../../base/member.js';
import { createPrng } from '../../base/prng.js';
import type { ClusterEvent, RunningCluster } from '../../run/driver.js';
import { madeOrigin } from '../../scenario/origins/origins.js';
import type { FaultPlan, Plan } from '../../scenario/types.js';
import { Store } from '../../core/stream/store.js';
import { copyReport } from '../../run/check/copy.js';
import type { CopyReader, LedgerReader } from '../../run/types.js';
import { CALM, SERVERS } from './conditions.js';
import { SimInjector } from './faults/injector.js';
import { leaderWithinMs, timedWorld } from './server-timing.js';
import { drawConditions } from './swarm/swarm.js';
import type { WorldObservers } from './observers.js';
import { SimWorld } from './world.js';
import { StepBudget } from './step-budget.js';
import type { SeedFailure } from '../../run/seed-report.js';

export interface SimOptions {
  /** Default: the conditions of the plan. */
  readonly conditions?: Conditions;
  readonly observers?: WorldObservers | undefined;
  /** Faults may be added during the run, and with them members. */
  readonly takesMore?: boolean | undefined;
  /** As in the plan of a world. */
  readonly planted?: boolean | undefined;
  /** Receives the coverage cell and the id of each fault as it fires. */
  readonly onFault?: (cell: string, id: string) => void;
}

export class SimCluster implements RunningCluster {
  readonly targetWaitMs?: number;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #world: SimWorld;
  readonly #budget: StepBudget;
  readonly #injector: SimInjector;
  /** The empty store of a member that is not running. */
  readonly #nothing: Store;
  /** No more time passes: the run is over, or lockstep itself failed. */
  #stopped = false;

  constructor(
    plan: Plan,
    options: SimOptions & {
      readonly hasher: Hasher;
      readonly onEvent: (event: ClusterEvent) => void;
    },
  ) {
    const { onEvent, onFault, hasher } = options;
    this.#nothing = new Store({ hasher });
    this.#onEvent = onEvent;
    const origin = madeOrigin('sim', plan);
    this.#budget = new StepBudget(plan, origin);
    this.#world = new SimWorld({
      plan: {
        ...plan,
        ...timedWorld(plan),
        origin,
        planted: options.planted,
      },
      slots: options.takesMore === true ? Math.max(REPLICAS_MAX, plan.replicas) : undefined,
      conditions: options.conditions ?? conditionsOf(plan, options.observers),
      hasher,
      onEvent,
      observers: options.observers,
      armed: (node, view) => {
        this.#injector.fireDue(node, view);
      },
      reported: (node, event) => {
        this.#budget.count(event);
        this.#injector.reported(node, event);
      },
    });
    if (plan.timing !== undefined) this.targetWaitMs = leaderWithinMs(plan.timing);
    this.#injector = new SimInjector({ plan, world: this.#world, onEvent, onFault });
  }

  get origin(): { readonly last: number; readonly messages: number } {
    return this.#world.origin.content;
  }

  get exceededBudget(): SeedFailure | null {
    return this.#budget.exceeded;
  }

  get ledger(): LedgerReader {
    return this.#world.origin.ledger;
  }

  copy(slot: Slot): CopyReader {
    const store = this.#world.node(slot).replica?.store ?? this.#nothing;
    return {
      report: () => Promise.resolve(copyReport(store)),
      records: (range) => Promise.resolve(store.partDigests(range)),
    };
  }

  now(): number {
    return this.#world.nowMs;
  }

  holdBack(share: number): Promise<number | null> {
    const { origin } = this.#world;
    const limit = origin.service.holdBack(share);
    origin.wake();
    return Promise.resolve(limit);
  }

  serve(): Promise<void> {
    this.#world.origin.serve();
    return Promise.resolve();
  }

  /**
   * An error thrown by a member is a fault of lockstep. It ends the run and is not held against the
   * cluster.
   */
  pause(ms: number): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    try {
      this.#budget.run(this.#world, ms);
    } catch (error) {
      this.#stopped = true;
      this.#onEvent({ kind: 'harness', atMs: this.now(), reason: toErrorData(error).message });
    }
    return Promise.resolve();
  }

  release(): void {
    // There is nothing to wait for: members are halted as they are.
  }

  halt(): Promise<void> {
    this.#stopped = true;
    return Promise.resolve();
  }

  living(): Slot[] {
    return this.#world.nodes
      .filter(({ isSeated }) => isSeated)
      .map(({ slot }) => slot)
      .filter((slot) => !this.#injector.ended.has(slot));
  }

  leader(): Slot | null {
    return this.#world.leader()?.slot ?? null;
  }

  disarm(at: number): boolean {
    return this.#injector.disarm(at);
  }

  touched(fault: string): boolean | null {
    return this.#injector.touched(fault);
  }

  lastSeen(): Promise<ReadonlyMap<string, number>> {
    return Promise.resolve(this.#injector.lastSeen());
  }

  add(fault: FaultPlan): Promise<void> {
    this.#injector.add(fault);
    return Promise.resolve();
  }

  inject(at: number): Promise<boolean> {
    return Promise.resolve(this.#injector.inject(at));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }
}

function conditionsOf(
  { seed, conditions, timing }: Plan,
  observers: WorldObservers | undefined,
): Conditions {
  if (conditions === undefined) return timing === undefined ? CALM : SERVERS;
  return drawConditions(createPrng(seed, observers?.onDraw).fork('conditions'));
}
