/** What the injector needs to know of a run: its servers and its streams. */
import type { Json } from '../base/json.js';
import type { Slot } from '../base/member.js';
import type { NatsCluster } from '../nats/servers/cluster.js';
import type { NatsServer } from '../nats/servers/server.js';
import type { Injection } from '../run/faults/lifecycle.js';
import type { ActionOf, ContentChange, FaultPlan } from '../scenario/types.js';

export interface FaultedServers {
  /** The processes; null: lockstep did not start them. */
  readonly servers: NatsCluster | null;
  /** Name of the server that holds only the origin; null: there is none. */
  readonly originServer: string | null;
  /** The binary with which the fault `upgrade` restarts a server. */
  readonly upgradeTo?: string | undefined;
  /** Returns why no fault may fire at this moment; null: one may. */
  refuses?(): Promise<string | null>;
  /** Resolves when another server is JetStream's meta leader. Errors: those of moveLeader. */
  stepDownMeta?(context: StepDownContext): Promise<boolean>;
  /** Called when a server runs again. Errors: harness, if an upgrade did not take effect. */
  checkRestart?(server: NatsServer): Promise<void>;
  /** Name of the server that holds a slot's copy. */
  serverOf(slot: Slot): string;
}

/** A step-down, with the injector's clock. The signal comes when the run is over. */
export interface StepDownContext extends Pick<Injection, 'fault' | 'confirm'> {
  readonly now: () => number;
  readonly signal: AbortSignal;
}

/** A method that injects a fault returns false if it finds nothing to act on at this moment. */
export interface FaultedStreams {
  /** Null: lockstep does not know their account. */
  readonly account: string | null;
  /** The streams that a fault acts on. Roles such as `leader` refer to the first one. */
  namesOf(fault: FaultPlan): readonly string[];
  leader(fault: FaultPlan): Slot | null;
  /** The last sequence of a server's copy; null: it has no copy. */
  lastOf(fault: FaultPlan, slot: Slot): number | null;
  /** The slot's server is going down. */
  gone(slot: Slot): void;
  /**
   * Resolves when another server leads. Errors: those of moveLeader.
   *
   * @param preferred  the server that should lead next; null: the leader chooses
   */
  stepDown(context: StepDownContext, preferred: string | null): Promise<boolean>;
  /** As `stepDown`, but not in a scenario with an `origin`. @param consumer  null: all */
  stepDownConsumers?(context: StepDownContext, consumer: string | null): Promise<boolean>;
  /** Not in a scenario with an `origin`. */
  update?(fault: FaultPlan, changes: Json): Promise<boolean>;
  /** Only in a scenario with an `origin`. */
  readonly origin?: {
    stepDown(): Promise<void>;
    change(action: ActionOf<ContentChange>): Promise<boolean>;
  };
}
