/**
 * Injects the faults of the catalog into real servers, reports each once it is in effect, and heals
 * it after its time or on request.
 */
import { rmSync } from 'node:fs';
import { invariant, toErrorData } from '../base/errors.js';
import type { Slot } from '../base/member.js';
import { createPrng, type Prng } from '../base/prng.js';
import { Timers } from '../io/timers.js';
import { passes } from '../io/waits.js';
import type { NatsServer } from '../nats/servers/server.js';
import type { ClusterEvent } from '../run/driver.js';
import type { ProcessEvent } from '../run/events.js';
import type { FaultBudget } from '../run/faults/budget.js';
import { FaultLifecycle, type Injection } from '../run/faults/lifecycle.js';
import { NO_TARGET, resolveFault, type ClusterView } from '../run/faults/target.js';
import { endsMember, factsOf } from '../scenario/faults/catalog.js';
import type { FaultPlan } from '../scenario/types.js';
import { effectOf } from './effects.js';
import type { FaultedServers, FaultedStreams } from './fault-targets.js';

export interface ServerInjectorOptions {
  /** For targets such as `any`. */
  readonly seed: number;
  readonly slots: readonly Slot[];
  readonly deployment: FaultedServers;
  readonly streams: FaultedStreams;
  /** Null: any number of servers may be down. */
  readonly budget: FaultBudget | null;
  readonly now: () => number;
  readonly onEvent: (event: ClusterEvent) => void;
  /** Called when a fault has ended a server, and when that server starts and is ready again. */
  readonly onProcess?: (event: Omit<ProcessEvent, 'kind'>) => void;
}

export interface InjectedFault extends FaultPlan {
  /** A partition is made even if its servers are down, so that they start into it. */
  readonly evenIfDown?: true;
}

/** How a fault waits for its target, such as a leader or a server that is down. */
export interface TargetWait {
  readonly withinMs: number;
  /** Updates the view of the streams before each attempt; null: the fault needs none. */
  readonly look: (() => Promise<void>) | null;
}

type End = (server: NatsServer) => Promise<void>;

/** A server that a fault has ended, until it runs again. */
interface Downtime {
  readonly exited: Promise<void>;
  restarted: Promise<void> | null;
}

const REFUSED_FOR_MS = 5_000;
const RETRY_MS = 250;

export class ServerInjector {
  /** Slots whose server was killed. */
  readonly ended = new Set<Slot>();
  /** Slots whose store was deleted, and that were not seen with the mirror since. */
  readonly wiped = new Set<Slot>();
  readonly #options: ServerInjectorOptions;
  readonly #draws: Prng;
  readonly #timers = new Timers();
  readonly #lifecycle: FaultLifecycle;
  readonly #released = new AbortController();
  /** Freezes and partitions that are in force. */
  readonly #lasting = new Set<Injection>();
  readonly #downtimes = new Map<Slot, Downtime>();
  /** When a fault was first refused. */
  readonly #refusedSince = new Map<FaultPlan, number>();

  constructor(options: ServerInjectorOptions) {
    const { now, budget, onEvent, seed } = options;
    const clock = { now, later: this.#timers.later };
    this.#lifecycle = new FaultLifecycle({ clock, budget, onEvent });
    this.#options = options;
    this.#draws = createPrng(seed).fork('targets');
  }

  /** Whether no fault with a duration is in force, and no server is about to restart. */
  get isIdle(): boolean {
    const servers = this.#options.deployment.servers?.servers ?? [];
    return this.#lifecycle.active.length === 0 && !servers.some((each) => each.isInTransition);
  }

  /** Whether a server is down, frozen or cut off by a fault. */
  get isDisturbed(): boolean {
    return this.#downtimes.size + this.#lasting.size > 0;
  }

  /**
   * Returns false if the fault has nothing to act on at this moment. An event has its outcome. On
   * lockstep's own servers, its effect begins before this call returns.
   */
  async inject(fault: InjectedFault): Promise<boolean> {
    const { deployment } = this.#options;
    const refusal = deployment.refuses === undefined ? null : await deployment.refuses();
    if (refusal !== null) return this.#refused(fault, refusal);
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
        signal: this.#released.signal,
        onUndo: (undo) => this.#keep(injection, undo),
        takeDown: (end) => this.#takeDown(injection, end),
      }),
    );
  }

  /** Tries until the fault has a target. False: it had none in time, or before `release`. */
  async injectWhenPossible(fault: InjectedFault, { withinMs, look }: TargetWait): Promise<boolean> {
    const deadlineMs = performance.now() + withinMs;
    do {
      if (look !== null) await look();
      if (await this.inject(fault)) return true;
    } while (performance.now() < deadlineMs && (await passes(RETRY_MS, this.#released.signal)));
    return false;
  }

  /** Ends these freezes and partitions before their time. */
  heal(isMeant: (injection: Pick<Injection, 'fault' | 'target'>) => boolean): void {
    for (const injection of [...this.#lasting].filter(isMeant)) injection.heal();
  }

  /** Starts a server that a fault has ended, before its time. Errors: harness. */
  async restart(slot: Slot): Promise<void> {
    const downtime = this.#downtimes.get(slot);
    if (downtime === undefined) return;
    await downtime.exited;
    const planned = this.#lifecycle.active.filter(
      ({ fault, target }) => endsMember(fault.action.kind) && target.slot === slot,
    );
    await this.#restart(slot, downtime);
    for (const { heal } of planned) heal();
  }

  /** A member's server ended without a fault. It counts as broken, as if a fault had ended it. */
  lost(slot: Slot): void {
    const { slots, budget, streams } = this.#options;
    this.ended.add(slot);
    streams.gone(slot);
    budget?.break([slots.indexOf(slot)]);
  }

  /** The run is over: ends all freezes, partitions and waits. Killed servers stay down. */
  release(): void {
    this.#lifecycle.stop();
    this.#released.abort();
    this.#timers.clear();
    this.heal(() => true);
  }

  /** As `release`, and starts the servers that are down. Errors: harness. */
  async healAll(): Promise<void> {
    this.release();
    const restarts = [...this.#downtimes.keys()].map((slot) => this.restart(slot));
    const failed = (await Promise.allSettled(restarts)).find((each) => each.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** Under load a follower is briefly not current. A fault is skipped only if the reason persists. */
  #refused(fault: FaultPlan, reason: string): boolean {
    const sinceMs = this.#refusedSince.get(fault) ?? this.#options.now();
    this.#refusedSince.set(fault, sinceMs);
    if (this.#options.now() < sinceMs + REFUSED_FOR_MS) return false;
    this.#lifecycle.report(fault, NO_TARGET, 'skipped', { reason });
    return true;
  }

  #keep(injection: Injection, undo: () => void): void {
    this.#lasting.add(injection);
    injection.onUndo(() => {
      this.#lasting.delete(injection);
      undo();
    });
  }

  #takeDown({ fault, target, confirm }: Injection, end: End): Promise<unknown> {
    const exits = target.down.map((at) => {
      const slot = this.#options.slots[at]!;
      const downtime: Downtime = {
        exited: this.#end(fault, slot, end).then(() => this.#restartLater(fault, slot, downtime)),
        restarted: null,
      };
      this.#downtimes.set(slot, downtime);
      return downtime.exited;
    });
    confirm();
    return Promise.all(exits);
  }

  /** Sends the signal at once. The budget counts the server until it answers again. */
  async #end(fault: FaultPlan, slot: Slot, end: End): Promise<void> {
    const { streams, onEvent, now } = this.#options;
    const { ends, losesDisk = false } = factsOf(fault.action.kind);
    const server = this.#serverOf(slot);
    this.ended.add(slot);
    if (losesDisk) this.wiped.add(slot);
    streams.gone(slot);
    const known = server.failures.length;
    await end(server);
    for (const failure of server.failures.slice(known)) {
      const text = `nats-server ${server.name} ${failure.text}`;
      onEvent({ kind: 'violation', property: 'orderly stop', slot, seq: null, text, atMs: now() });
    }
    if (losesDisk) rmSync(server.storeDir, { recursive: true, force: true });
    onEvent({ kind: 'exit', slot, atMs: now(), fault: true, by: fault.id, reason: ends! });
    this.#reportProcess(server, 'ended');
  }

  #restartLater(fault: FaultPlan, slot: Slot, downtime: Downtime): void {
    const { onEvent, now } = this.#options;
    this.#lifecycle.restartLater(fault, slot, (done) => {
      if (downtime.restarted !== null) return;
      this.#restart(slot, downtime).then(done, (error: unknown) => {
        // If one of our servers does not come back, the mirror is not to blame.
        const reason = `restart after ${fault.id}: ${toErrorData(error).message}`;
        if (!this.#lifecycle.isStopped) onEvent({ kind: 'harness', atMs: now(), reason });
      });
    });
  }

  #restart(slot: Slot, downtime: Downtime): Promise<void> {
    const server = this.#serverOf(slot);
    const restart = async (): Promise<void> => {
      this.#reportProcess(server, 'starting');
      await server.restart();
      try {
        await this.#options.deployment.checkRestart?.(server);
      } finally {
        this.ended.delete(slot);
        this.#downtimes.delete(slot);
      }
      this.#reportProcess(server, 'ready');
    };
    return (downtime.restarted ??= restart());
  }

  #reportProcess({ name }: NatsServer, state: ProcessEvent['state']): void {
    this.#options.onProcess?.({ slot: name, what: 'server', state });
  }

  #serverOf(slot: Slot): NatsServer {
    const { deployment } = this.#options;
    return deployment.servers!.server(deployment.serverOf(slot));
  }

  #view(fault: InjectedFault): ClusterView<{ readonly slot: Slot }> {
    const { slots, streams, deployment } = this.#options;
    const living = slots
      .filter((slot) => fault.evenIfDown ?? !this.ended.has(slot))
      .map((slot) => ({ slot }));
    const leader = streams.leader(fault);
    return {
      slots,
      seated: slots,
      living,
      leader: living.find(({ slot }) => slot === leader) ?? null,
      isFrozen: ({ slot }) => deployment.servers !== null && this.#serverOf(slot).isFrozen,
      hasCopy: ({ slot }) => streams.lastOf(fault, slot) !== null,
      lastOf: ({ slot }) => streams.lastOf(fault, slot) ?? 0,
      draw: (bound) => this.#draws.below(fault.id, bound),
    };
  }
}
