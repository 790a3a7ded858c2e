/**
 * Injects faults into real servers, and kills and restarts them. A lasting fault is undone after
 * its time or at the end of the run, whichever comes first.
 */
import { rmSync } from 'node:fs';
import { invariant, toErrorData } from '../base/errors.js';
import type { Slot } from '../base/member.js';
import { createPrng, type Prng } from '../base/prng.js';
import { Timers } from '../io/timers.js';
import type { NatsServer } from '../nats/servers/server.js';
import type { ClusterEvent } from '../run/driver.js';
import type { FaultBudget } from '../run/faults/budget.js';
import { FaultLifecycle, type Injection } from '../run/faults/lifecycle.js';
import { NO_TARGET, resolveFault, type ClusterView } from '../run/faults/target.js';
import { endsMember, factsOf } from '../scenario/faults/catalog.js';
import type { FaultPlan, Plan } from '../scenario/types.js';
import { effectOf } from './effects.js';
import type { FaultedServers, FaultedStreams } from './fault-targets.js';

export interface ServerInjectorOptions {
  readonly plan: Pick<Plan, 'faults' | 'seed'>;
  readonly slots: readonly Slot[];
  readonly deployment: FaultedServers;
  readonly streams: FaultedStreams;
  readonly budget: FaultBudget;
  readonly now: () => number;
  readonly onEvent: (event: ClusterEvent) => void;
}

type End = (server: NatsServer) => Promise<void>;

const REFUSED_FOR_MS = 5_000;

export class ServerInjector {
  readonly #options: ServerInjectorOptions;
  readonly #faults: FaultPlan[];
  readonly #draws: Prng;
  /** Slots whose server was killed. */
  readonly ended = new Set<Slot>();
  /** Slots whose store was deleted, and that were not seen with the mirror since. */
  readonly wiped = new Set<Slot>();
  readonly #timers = new Timers();
  readonly #lifecycle: FaultLifecycle;
  /** By position: when a fault was first refused. */
  readonly #refusedSince = new Map<number, number>();

  constructor(options: ServerInjectorOptions) {
    const { now, budget, onEvent } = options;
    const clock = { now, later: this.#timers.later };
    this.#lifecycle = new FaultLifecycle({ clock, budget, onEvent });
    this.#options = options;
    this.#faults = [...options.plan.faults];
    this.#draws = createPrng(options.plan.seed).fork('targets');
  }

  /** Whether no fault is in force, and no server is about to restart. */
  get isIdle(): boolean {
    const servers = this.#options.deployment.servers?.servers ?? [];
    return this.#lifecycle.active.length === 0 && !servers.some((each) => each.isInTransition);
  }

  /** Adds a fault, and returns its position. */
  add(fault: FaultPlan): number {
    return this.#faults.push(fault) - 1;
  }

  /**
   * Under load a follower is briefly not current. A fault is skipped only if the reason persists.
   */
  #refused(at: number, reason: string): boolean {
    const sinceMs = this.#refusedSince.get(at) ?? this.#options.now();
    this.#refusedSince.set(at, sinceMs);
    if (this.#options.now() < sinceMs + REFUSED_FOR_MS) return false;
    this.#lifecycle.report(this.#faults[at]!, NO_TARGET, 'skipped', { reason });
    return true;
  }

  /** Returns false if the fault has nothing to act on at this moment. */
  async inject(at: number): Promise<boolean> {
    const fault = this.#faults[at]!;
    const refusal = (await this.#options.deployment.refuses?.()) ?? null;
    if (refusal !== null) return this.#refused(at, refusal);
    const effect = effectOf(fault.action.kind);
    invariant(typeof effect !== 'string', 'an unsupported fault is never due');
    // An operator upgrades the next server only when the last one is back.
    if (fault.action.kind === 'upgrade' && this.ended.size > 0) return false;
    const target = resolveFault(fault, this.#view(fault));
    if (target === null || this.#lifecycle.isStopped) return false;
    return this.#lifecycle.injectAsync(fault, target, (injection) =>
      effect.apply(fault.action, {
        ...this.#options,
        ...injection,
        takeDown: (end) => this.#takeDown(injection, end),
      }),
    );
  }

  /** A member's server ended without a fault. It counts as broken, as if a fault had ended it. */
  lost(slot: Slot): void {
    const { slots, budget, streams } = this.#options;
    this.ended.add(slot);
    streams.gone(slot);
    budget.break([slots.indexOf(slot)]);
  }

  /** The run is over: undoes all lasting faults. Killed servers stay down. */
  release(): void {
    this.#lifecycle.stop();
    this.#timers.clear();
    for (const { fault, heal } of this.#lifecycle.active)
      if (!endsMember(fault.action.kind)) heal();
  }

  #takeDown({ fault, target, confirm }: Injection, end: End): Promise<unknown> {
    const exits = target.down.map((at) => this.#end(fault, this.#options.slots[at]!, end));
    confirm();
    return Promise.all(exits);
  }

  /** Sends the signal at once. The budget counts the server until it answers again. */
  async #end(fault: FaultPlan, slot: Slot, end: End): Promise<void> {
    const { deployment, streams, onEvent, now } = this.#options;
    const { ends, losesDisk = false } = factsOf(fault.action.kind);
    const server = deployment.servers!.server(deployment.serverOf(slot));
    this.ended.add(slot);
    if (losesDisk) this.wiped.add(slot);
    streams.gone(slot);
    await end(server);
    if (server.failure !== null) {
      const text = `nats-server ${server.name} ${server.failure}`;
      onEvent({ kind: 'violation', property: 'orderly stop', slot, seq: null, text, atMs: now() });
    }
    if (losesDisk) rmSync(server.storeDir, { recursive: true, force: true });
    onEvent({ kind: 'exit', slot, atMs: now(), fault: true, by: fault.id, reason: ends! });
    this.#lifecycle.restartLater(fault, slot, (done) => {
      server.restart().then(
        () => {
          this.ended.delete(slot);
          done();
        },
        (error: unknown) => {
          // If one of our servers does not come back, the mirror is not to blame.
          const reason = `restart after ${fault.id}: ${toErrorData(error).message}`;
          if (!this.#lifecycle.isStopped) onEvent({ kind: 'harness', atMs: now(), reason });
        },
      );
    });
  }

  #view(fault: FaultPlan): ClusterView<{ readonly slot: Slot }> {
    const { slots, streams, deployment } = this.#options;
    const living = slots.filter((slot) => !this.ended.has(slot)).map((slot) => ({ slot }));
    const leader = streams.leader(fault);
    return {
      slots,
      seated: slots,
      living,
      leader: living.find(({ slot }) => slot === leader) ?? null,
      isFrozen: ({ slot }) =>
        deployment.servers?.server(deployment.serverOf(slot)).isFrozen === true,
      hasCopy: ({ slot }) => streams.lastOf(fault, slot) !== null,
      lastOf: ({ slot }) => streams.lastOf(fault, slot) ?? 0,
      draw: (bound) => this.#draws.below(fault.id, bound),
    };
  }
}
