/**
 * Faults on real servers. The injector resolves the target when the fault is due and checks the
 * budget. Then it signals a process, holds a route or calls an API. A lasting fault is undone after
 * its time or at the end of the run, whichever comes first.
 */
import { rmSync } from 'node:fs';
import { toErrorData } from '../../base/errors.js';
import type { Slot } from '../../base/member.js';
import { createPrng, type Prng } from '../../base/prng.js';
import { OVER_BUDGET, refusedStrike, type FaultBudget } from '../../run/faults/budget.js';
import type { ClusterEvent, FaultMore, FaultState } from '../../run/driver.js';
import { endsMember, restartMsOf } from '../../scenario/faults/catalog.js';
import { touchedLinks, type TouchedLinks } from '../../scenario/faults/links.js';
import { resolveStruck, resolveTarget, type LivingMembers } from '../../run/faults/target.js';
import type { FaultPlan, LinkAction, MemberAction, Plan, Target } from '../../scenario/types.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import type { DrivenOrigin } from './origin.js';
import type { Observer } from './observer.js';
import type { Site } from './deployment.js';

export interface ServerInjectorOptions {
  readonly plan: Plan;
  readonly slots: readonly Slot[];
  readonly site: Site;
  readonly admin: JetStreamAdmin;
  readonly origin: DrivenOrigin;
  readonly observer: Observer;
  readonly budget: FaultBudget;
  readonly now: () => number;
  readonly onEvent: (event: ClusterEvent) => void;
}

const REFUSED_FOR_MS = 5_000;

export class ServerInjector {
  readonly #options: ServerInjectorOptions;
  readonly #faults: FaultPlan[];
  readonly #draws: Prng;
  /** Slots whose server was killed. */
  readonly ended = new Set<Slot>();
  /** Functions that undo faults, and their timers; by server, how many faults hold it frozen. */
  readonly #healing = new Map<() => void, NodeJS.Timeout>();
  readonly #frozen = new Map<string, number>();
  /** Timers for servers to be restarted. The end of a run does not wait for them. */
  readonly #returning = new Set<NodeJS.Timeout>();
  /** By position: when a fault was first refused. */
  readonly #refusedSince = new Map<number, number>();
  #isReleased = false;

  constructor(options: ServerInjectorOptions) {
    this.#options = options;
    this.#faults = [...options.plan.faults];
    this.#draws = createPrng(options.plan.seed).fork('targets');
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
    this.#emit(this.#faults[at]!, null, 'skipped', { reason });
    return true;
  }

  /** Returns false if the fault has nothing to act on at this moment. */
  async inject(at: number): Promise<boolean> {
    const fault = this.#faults[at]!;
    const { action } = fault;
    const { site, origin } = this.#options;
    const refusal = (await site.refuses?.()) ?? null;
    if (refusal !== null) return this.#refused(at, refusal);
    switch (action.kind) {
      case 'partition':
        return this.#part(fault, action);
      case 'stepDown':
      case 'kill':
      case 'wipe':
      case 'reload':
      case 'freeze': {
        const member = resolveStruck(action, fault.target, this.#members(fault.id));
        if (member === null) return false;
        await this.#strike(fault, action, member.slot);
        return true;
      }
      case 'metaStepDown':
        this.#emit(fault, null, 'installed');
        await this.#ask(fault, null, () => site.stepDownMeta!());
        return true;
      case 'dropConsumer':
        this.#emit(fault, null, 'installed');
        await this.#ask(fault, null, () => this.#dropConsumer());
        return true;
      case 'stallOrigin':
        this.#stallOrigin(fault, action.forMs);
        return true;
      case 'originDelete':
      case 'originPurge':
      case 'originExpire':
      case 'originRecreate': {
        let isStruck = true;
        await this.#ask(fault, null, async () => {
          isStruck = await origin.strike(action);
          if (isStruck) this.#emit(fault, null, 'installed');
        });
        return isStruck;
      }
      default:
        this.#emit(fault, null, 'skipped', { reason: 'it cannot be injected into servers' });
        return true;
    }
  }

  /** A member's server ended without a fault. It counts as broken, as if a fault had ended it. */
  lost(slot: Slot): void {
    const { slots, budget, observer } = this.#options;
    this.ended.add(slot);
    observer.gone(slot);
    budget.break([slots.indexOf(slot)]);
  }

  /** The run is over: undoes all lasting faults. */
  release(): void {
    this.#isReleased = true;
    for (const [heal, timer] of this.#healing) {
      clearTimeout(timer);
      heal();
    }
    this.#healing.clear();
    for (const timer of this.#returning) clearTimeout(timer);
  }

  // Members.

  async #strike(fault: FaultPlan, action: MemberAction, slot: Slot): Promise<void> {
    const { slots, budget } = this.#options;
    const reason = refusedStrike(action, budget, { slot, at: slots.indexOf(slot) });
    if (reason !== null) {
      this.#emit(fault, slot, 'skipped', { reason });
      return;
    }
    this.#emit(fault, slot, 'installed');
    if (endsMember(action.kind)) return this.#end(fault, slot);
    if (action.kind === 'freeze') {
      this.#freezeMember(fault, slot, action.forMs);
      return;
    }
    const { site, admin } = this.#options;
    if (action.kind === 'reload') {
      const server = site.servers!.server(site.serverOf(slot));
      return this.#ask(fault, slot, () => server.reload());
    }
    const to = action.kind === 'stepDown' && action.to !== 'best' ? action.to : null;
    const preferred = to === null ? null : site.serverOf(to);
    await this.#ask(fault, slot, () => admin.stepDown(site.names.mirror, preferred));
  }

  /** Kills the server, and removes its store if the fault is `wipe`. */
  async #end(fault: FaultPlan, slot: Slot): Promise<void> {
    const { site, observer, onEvent, now } = this.#options;
    const server = site.servers!.server(site.serverOf(slot));
    this.ended.add(slot);
    observer.gone(slot);
    await server.kill();
    const isWiped = fault.action.kind === 'wipe';
    if (isWiped) rmSync(server.storeDir, { recursive: true, force: true });
    const reason = isWiped ? 'wiped' : 'killed';
    onEvent({ kind: 'exit', slot, atMs: now(), fault: true, by: fault.id, reason });
    const restartMs = restartMsOf(fault.action);
    // If the run has ended, nobody would stop a restarted server.
    if (restartMs === null || this.#isReleased) return;
    const timer = setTimeout(() => {
      this.#returning.delete(timer);
      this.#restart(fault, slot).catch((error: unknown) => {
        // If one of our servers does not come back, the mirror is not to blame.
        const reason = `restart after ${fault.id}: ${toErrorData(error).message}`;
        if (!this.#isReleased) onEvent({ kind: 'harness', atMs: now(), reason });
      });
    }, restartMs);
    this.#returning.add(timer);
  }

  /** Restarts a killed server. It counts as broken until it answers again. */
  async #restart(fault: FaultPlan, slot: Slot): Promise<void> {
    const { site, slots, budget } = this.#options;
    await site.servers!.server(site.serverOf(slot)).restart();
    this.ended.delete(slot);
    budget.mend([slots.indexOf(slot)]);
    this.#emit(fault, slot, 'healed');
  }

  #freezeMember(fault: FaultPlan, slot: Slot, forMs: number): void {
    const { site, slots, budget } = this.#options;
    const thaw = this.#freeze(site.serverOf(slot));
    this.#later(forMs, () => {
      thaw();
      budget.mend([slots.indexOf(slot)]);
      if (!this.ended.has(slot)) this.#emit(fault, slot, 'healed');
    });
  }

  /** Returns a function that undoes this freeze. */
  #freeze(name: string): () => void {
    const server = this.#options.site.servers!.server(name);
    this.#frozen.set(name, this.#frozenBy(name) + 1);
    server.freeze();
    return () => {
      this.#frozen.set(name, this.#frozenBy(name) - 1);
      if (this.#frozenBy(name) === 0) server.thaw();
    };
  }

  #frozenBy(name: string): number {
    return this.#frozen.get(name) ?? 0;
  }

  // Links.

  #part(fault: FaultPlan, action: LinkAction): boolean {
    const { plan, budget } = this.#options;
    const touched = this.#touched(action, fault.id);
    if (touched === null) return false;
    const links = touched.parted;
    if (!plan.beyondQuorum && !budget.break(touched.apart)) {
      this.#emit(fault, null, 'skipped', { reason: OVER_BUDGET, links });
      return true;
    }
    const joins = this.#cut(touched);
    this.#emit(fault, null, 'installed', { links });
    this.#later(action.forMs, () => {
      for (const join of joins) join();
      if (!plan.beyondQuorum) budget.mend(touched.apart);
      this.#emit(fault, null, 'healed', { links });
    });
    return true;
  }

  #touched(action: LinkAction, id: string): TouchedLinks | null {
    const { slots } = this.#options;
    const positionOf = (target: Target): number | null => {
      const member = resolveTarget(target, this.#members(id));
      return member === null ? null : slots.indexOf(member.slot);
    };
    return touchedLinks(action, { slots, leader: positionOf({ kind: 'leader' }), positionOf });
  }

  /** A cut in both directions counts as one. Returns functions that undo the cuts. */
  #cut({ links }: TouchedLinks): (() => void)[] {
    const { site } = this.#options;
    const servers = site.servers!;
    return links.flatMap(({ from, to }) => {
      const isBothWays = links.some((link) => link.from === to && link.to === from);
      if (isBothWays && from > to) return [];
      return [servers.cut(this.#nameAt(from), this.#nameAt(to), { oneWay: !isBothWays })];
    });
  }

  /** The origin's position comes after those of the slots. */
  #nameAt(position: number): string {
    const { site, slots } = this.#options;
    const slot = slots[position];
    return slot === undefined ? site.originServer! : site.serverOf(slot);
  }

  // Origin.

  #stallOrigin(fault: FaultPlan, forMs: number): void {
    const thaw = this.#freeze(this.#options.site.originServer!);
    this.#emit(fault, null, 'installed');
    this.#later(forMs, () => {
      thaw();
      this.#emit(fault, null, 'healed');
    });
  }

  /**
   * Restarts the origin's server, or moves its leader. A mirror's consumer exists only in the
   * leader's memory, and no list shows it.
   */
  async #dropConsumer(): Promise<void> {
    const { site, admin } = this.#options;
    const { servers, originServer, names } = site;
    if (servers === null || originServer === null) return admin.stepDown(names.origin, null);
    await servers.server(originServer).restart();
  }

  // Both.

  /** If no answer comes, the outcome is unknown. Errors: harness, so that the run ends. */
  async #ask(fault: FaultPlan, slot: Slot | null, ask: () => Promise<void>): Promise<void> {
    try {
      await ask();
    } catch (error) {
      const { code, message } = toErrorData(error);
      this.#emit(fault, slot, 'indeterminate', { reason: message });
      if (code === 'harness') throw error;
    }
  }

  #members(id: string): LivingMembers<{ readonly slot: Slot }> {
    const { slots, observer, site } = this.#options;
    const living = slots.filter((slot) => !this.ended.has(slot)).map((slot) => ({ slot }));
    const leader = observer.leader();
    return {
      living,
      leader: living.find(({ slot }) => slot === leader) ?? null,
      isFrozen: ({ slot }) => this.#frozenBy(site.serverOf(slot)) > 0,
      lastOf: ({ slot }) => observer.lastOf(slot),
      draw: (bound) => this.#draws.below(id, bound),
    };
  }

  #later(afterMs: number, heal: () => void): void {
    const timer = setTimeout(() => {
      this.#healing.delete(heal);
      heal();
    }, afterMs);
    this.#healing.set(heal, timer);
  }

  #emit(fault: FaultPlan, slot: Slot | null, state: FaultState, more: FaultMore = {}): void {
    const { onEvent, now } = this.#options;
    onEvent({ kind: 'fault', id: fault.id, slot, state, atMs: now(), ...more });
  }
}
