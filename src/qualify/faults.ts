/** Injects the faults of a scenario with `streams` at their times, and records their outcomes. */
import { getOrInsert } from '../base/collections.js';
import { LockstepError, toErrorData } from '../base/errors.js';
import type { Json } from '../base/json.js';
import { slotsOf } from '../base/member.js';
import { counted, duration, listed } from '../base/text.js';
import { passes } from '../io/waits.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { complaintOf } from '../nats/servers/monitor.js';
import type { ClusterEvent, FaultEvent } from '../run/driver.js';
import type { RunEventBody } from '../run/events.js';
import { dueAfter, startedAt, type Followed } from '../run/faults/after.js';
import type { FaultStatus } from '../run/types.js';
import { factsOf } from '../scenario/faults/catalog.js';
import type { FaultKind, FaultPlan } from '../scenario/types.js';
import { ServerInjector } from '../testbed/injector.js';
import type { ClusterMonitor } from '../testbed/monitor.js';
import { StreamFaults } from '../testbed/stream-faults.js';
import type { Testbed } from '../testbed/testbed.js';
import { replicasOf } from './config.js';
import type { Absence, Disturbances } from './disturbances.js';
import { Drains } from './drains.js';
import type { Inventory } from './inventory.js';
import { untilFollowing } from './mixed-followers.js';
import { MixedLeaders } from './mixed-leaders.js';
import { untilWorkingInOutage } from './outages.js';
import { Pacing } from './pacing.js';
import type { StreamFaultPlan, StreamsPlan } from './plan.js';
import { groupsOf } from './replica-groups.js';
import type { TestedStream } from './stream.js';
import { untilWorking } from './upgrade-wait.js';

/** How long a fault that is due waits for its target, and a step-down for another leader. */
const TARGET_WAIT_MS = 90_000;
const STEP_MS = 5;
/** Leaders send a heartbeat each second, so a shorter freeze can go unnoticed. */
const MISSED_AFTER_MS = 2_000;
/** A fault without an end of its own lasts for the scenario's duration, and at least this long after the last fault. */
const OPEN_ENDED_MIN_MS = 2_000;

export interface FaultOutcome {
  readonly id: string;
  readonly kind: FaultKind;
  status: FaultStatus;
  /** Milliseconds since every stream had its first message. */
  atMs: number | null;
  /** How long it lasted, or its server was down. */
  forMs?: number;
  server: string | null;
  /** For a partition: the separated servers, in the words of a scenario, whose `r1` is `n1`. */
  links?: string;
  /** For a fault that acts on no single server: its consumer, or its streams. */
  readonly on?: string;
  /** The streams of which that server held a copy, by its role. */
  roles: Record<string, 'leader' | 'follower'>;
  /** For `consumerStepDown`: its consumer, unless it acts on all. */
  readonly consumer?: string;
  /** The streams that it met: those with a copy where it struck, or those that it changed. */
  met: readonly string[];
  reason: string | null;
  /** For a freeze or a partition: the streams whose leader it cut off until they had another. */
  deposed?: readonly string[];
  /** A freeze whose server ended before its peers could miss it. */
  wasCutShort?: boolean;
  /** An update whose streams had these values already. */
  changedNothing?: boolean;
}

/** Replica r1 of a scenario is server n1. */
export function withServerNames(links: string): string {
  return links.replaceAll(/\br(?=\d)/g, 'n');
}

export interface ScheduleOptions {
  readonly plan: Pick<
    StreamsPlan,
    'faults' | 'seed' | 'servers' | 'placeOf' | 'stallAtMostMs' | 'durationMs'
  >;
  readonly bed: Testbed;
  readonly admin: JetStreamAdmin;
  readonly monitor: ClusterMonitor;
  readonly inventory: Inventory;
  readonly streams: ReadonlyMap<string, TestedStream>;
  readonly disturbances: Disturbances;
  /** Called with a failure that ends the run. */
  readonly onError: (error: LockstepError) => void;
  /** @param agoMs  how long ago it happened */
  readonly onEvent: (event: RunEventBody, agoMs?: number) => void;
}

interface Progress extends Followed {
  readonly fault: StreamFaultPlan;
  readonly outcome: FaultOutcome;
  /** The streams that have taken its update. */
  readonly updated: Set<string>;
  /** Those that had other values before. */
  readonly changed: Set<string>;
  /** By stream: the servers with a copy just before the latest attempt. */
  holders: ReadonlyMap<string, readonly string[]>;
  /** The servers whose process had not ended just before the latest attempt. */
  living: readonly string[];
  /** Those that its freeze or partition has left without a majority, and that have not ended since. */
  cutOff: readonly string[];
  /** By server: its roles just before the latest attempt. */
  roles: ReadonlyMap<string, FaultOutcome['roles']>;
}

export class FaultSchedule {
  readonly #options: ScheduleOptions;
  readonly #injector: ServerInjector;
  readonly #progress = new Map<string, Progress>();
  /** Those that are due, in order. */
  readonly #upgrades: Progress[] = [];
  readonly #mixedLeaders: MixedLeaders;
  readonly #drains: Drains;
  readonly #pacing: Pacing;
  #startedMs = 0;

  constructor(options: ScheduleOptions) {
    const { plan, bed, admin, monitor, streams, disturbances, onEvent } = options;
    this.#options = options;
    for (const fault of plan.faults) this.#progress.set(fault.id, progressOf(fault));
    this.#mixedLeaders = new MixedLeaders([...streams.values()], admin, disturbances);
    this.#drains = new Drains([...streams.values()], plan.faults, monitor);
    this.#pacing = new Pacing([...streams.values()]);
    const isReplicated = (name: string): boolean => replicasOf(streams.get(name)!.config) > 1;
    this.#injector = new ServerInjector({
      seed: plan.seed,
      slots: slotsOf(plan.servers),
      deployment: bed,
      streams: new StreamFaults({
        bed,
        monitor,
        ask: (request) => request(admin),
        withinMs: TARGET_WAIT_MS,
        namesOf: ({ id }) => this.#progress.get(id)!.fault.streams,
        isReplicated,
        consumersOf: (name) =>
          isReplicated(name) ? streams.get(name)!.consumers.map((each) => each.name) : [],
        update: (fault, changes) => this.#update(this.#progress.get(fault.id)!, changes),
        onAsked: (name, atMs) =>
          disturbances.upset(`request ${name} ${atMs}`, atMs, false, { streams: [name] }),
      }),
      // Progress is required only after the faults.
      budget: null,
      now: this.#now,
      onEvent: (event) => this.#record(event),
      onProcess: (event) => {
        if (event.state === 'ready') disturbances.restart(event.slot, Date.now());
        onEvent({ kind: 'process', ...event });
      },
    });
  }

  get outcomes(): FaultOutcome[] {
    return [...this.#progress.values()].map(({ outcome }) => outcome);
  }

  /** Resolves when every fault is over and every server runs again, or after the signal. */
  async run(signal: AbortSignal): Promise<void> {
    const { plan, streams, disturbances } = this.#options;
    await using _pacing = this.#pacing;
    this.#startedMs = performance.now();
    signal.addEventListener('abort', () => this.#injector.release());
    await Promise.all(
      [...this.#progress.values()].map(async (progress) => {
        if (await this.#untilDue(progress, signal))
          await (progress.outcome.kind === 'upgrade'
            ? this.#upgradeInTurn(progress, signal)
            : this.#inject(progress));
        progress.decidedMs ??= this.#now();
      }),
    );
    if (this.#upgrades.length > 0) this.#mixedLeaders.noteUnmet();
    await until(() => this.#injector.isIdle, signal);
    const leftMs = Math.max(OPEN_ENDED_MIN_MS, plan.durationMs - this.#now());
    if (this.#injector.isDisturbed) await passes(leftMs, signal);
    await untilWorkingInOutage([...streams.values()], plan.stallAtMostMs, disturbances, signal);
    if (signal.aborted) return;
    await this.#injector.healAll();
    for (const { outcome, atMs } of this.#progress.values()) {
      if (atMs === null || !lasts(outcome) || outcome.forMs !== undefined) continue;
      outcome.forMs = Math.round(this.#now() - atMs);
      this.#reportEnd(outcome, this.#now());
    }
    disturbances.releaseAll(Date.now());
  }

  readonly #now = (): number => performance.now() - this.#startedMs;

  /** False: the fault's time will never come. */
  async #untilDue(
    { fault: { trigger }, outcome }: Progress,
    signal: AbortSignal,
  ): Promise<boolean> {
    if (trigger.kind === 'time') return await passes(trigger.atMs, signal);
    if (trigger.kind === 'state') return false;
    const before = this.#progress.get(trigger.fault)!;
    await until(() => before.decidedMs !== null, signal);
    if (startedAt(before, trigger) === null) {
      outcome.reason = `it follows ${trigger.fault}, which did not happen`;
      return false;
    }
    await until(() => this.#now() >= (dueAfter(before, trigger) ?? Infinity), signal);
    return !signal.aborted;
  }

  async #upgradeInTurn(progress: Progress, signal: AbortSignal): Promise<void> {
    const earlier = [...this.#upgrades];
    this.#upgrades.push(progress);
    const isOver = ({ decidedMs, atMs, overMs }: Progress): boolean =>
      decidedMs !== null && (atMs === null || overMs !== null);
    await until(() => earlier.every(isOver), signal);
    if (earlier.length > 0) await this.#workTogether(earlier, signal);
    if (!signal.aborted) await this.#inject(progress);
    this.#options.disturbances.isMixed = earlier.length < this.#upgradeCount - 1;
  }

  get #upgradeCount(): number {
    return this.#options.plan.faults.filter(({ action }) => action.kind === 'upgrade').length;
  }

  /** Waits for work between two upgrades, and again if a leader has to move to the other version. */
  async #workTogether(earlier: readonly Progress[], signal: AbortSignal): Promise<void> {
    const { plan, admin, inventory, streams, disturbances, onEvent } = this.#options;
    const upgraded = earlier.flatMap(({ outcome }) => outcome.server ?? []);
    const work = async (own: TestedStream[], upgradedMs: number): Promise<TestedStream[]> => {
      const setting = { limits: plan.stallAtMostMs, disturbances, inventory, upgradedMs };
      const working = await untilWorking(own, setting, signal);
      await untilFollowing(groupsOf(working, admin), setting, signal);
      if (!signal.aborted) await this.#mixedLeaders.look(upgraded);
      return working.filter(({ mixedStalls }) => mixedStalls.length === 0);
    };
    const lastMs = earlier.findLast(({ overMs }) => overMs !== null)?.overMs ?? this.#now();
    const working = await work([...streams.values()], Date.now() - (this.#now() - lastMs));
    const stage = { working, upgraded, isLast: earlier.length === this.#upgradeCount - 1 };
    const askedMs = this.#now();
    if (!(await this.#mixedLeaders.move(stage, signal))) return;
    const text = 'lockstep asks leaders to step down, so that the other version leads';
    onEvent({ kind: 'note', text }, this.#now() - askedMs);
    await work(working, Date.now());
  }

  async #inject(progress: Progress): Promise<void> {
    const { fault, outcome } = progress;
    const { bed, monitor, disturbances, onError } = this.#options;
    // An update moves no leader, and a fault just after it has to meet the work that it began.
    let isUrgent = this.#followsUpdateAtOnce(fault);
    let isFirst = true;
    const look = async (): Promise<void> => {
      if (!isUrgent) await monitor.refresh();
      if (!isUrgent && isFirst) await this.#pacing.beforeKill(fault);
      [isUrgent, isFirst] = [false, false];
      progress.roles = this.#currentRoles();
      progress.holders = this.#currentHolders();
      progress.living = bed.servers.servers.flatMap((each) =>
        each.isUp || each.isFrozen ? each.name : [],
      );
    };
    outcome.reason = this.#awaitsScaling(fault) ? null : this.#lackOfReplicas(fault);
    if (outcome.reason !== null) return;
    if (!isUrgent) await this.#drains.before(fault);
    const fromMs = Date.now();
    try {
      if (await this.#injector.injectWhenPossible(fault, { withinMs: TARGET_WAIT_MS, look }))
        return;
    } catch (error) {
      onError(new LockstepError('harness', `${fault.id}: ${toErrorData(error).message}`));
      return;
    } finally {
      if (upsets(fault) && !lasts(outcome)) disturbances.attempt({ fromMs, untilMs: Date.now() });
    }
    const seen = outcome.reason ?? (await this.#obstacle(fault));
    const waitedMs = Math.min(TARGET_WAIT_MS, Date.now() - fromMs);
    outcome.reason = `it was not possible within ${duration(waitedMs)}: ${seen}`;
  }

  #followsUpdateAtOnce({ trigger }: FaultPlan): boolean {
    if (trigger.kind !== 'after' || trigger.delayMs > 0) return false;
    return this.#progress.get(trigger.fault)!.outcome.kind === 'update';
  }

  async #obstacle(fault: StreamFaultPlan): Promise<string> {
    const { bed } = this.#options;
    for (const server of fault.action.kind === 'upgrade' ? bed.servers.servers : []) {
      const complaint = await complaintOf(server);
      if (complaint !== null) return `/healthz of ${server.name}: ${complaint}`;
    }
    return this.#lackOfReplicas(fault) ?? 'its target did not exist';
  }

  /** Null: its streams have enough of them. */
  #lackOfReplicas({ action, target, streams: names }: StreamFaultPlan): string | null {
    const own = names.map((name) => this.#options.streams.get(name)!);
    const isSingle = (config: Json): boolean => replicasOf(config) === 1;
    // A former follower keeps its copy for a moment.
    if (target?.kind === 'follower' && own[0]!.revisions.configs.every(isSingle))
      return `${names[0]!} has one replica, and so no follower`;
    const movesLeaders = action.kind === 'stepDown' || action.kind === 'consumerStepDown';
    return movesLeaders && own.every(({ config }) => isSingle(config))
      ? 'none of its streams has more than one replica'
      : null;
  }

  /** Whether an update that is still to come gives one of the fault's streams more replicas. */
  #awaitsScaling({ streams: names }: StreamFaultPlan): boolean {
    return [...this.#progress.values()].some(
      ({ fault: { action, streams }, decidedMs }) =>
        decidedMs === null &&
        action.kind === 'update' &&
        replicasOf(action.changes) > 1 &&
        streams.some((name) => names.includes(name)),
    );
  }

  #currentRoles(): Progress['roles'] {
    const { monitor, streams } = this.#options;
    const roles = new Map<string, FaultOutcome['roles']>();
    for (const name of streams.keys()) {
      const leader = monitor.leaderOf(name);
      for (const server of monitor.copiesOf(name).keys())
        getOrInsert(roles, server, () => ({}))[name] = server === leader ? 'leader' : 'follower';
    }
    return roles;
  }

  /** A server that has just started may not list its copies yet. */
  #currentHolders(): Progress['holders'] {
    const { bed, monitor, streams } = this.#options;
    const all = bed.servers.servers.map(({ name }) => name);
    return new Map(
      [...streams].map(([name, { config }]) => [
        name,
        replicasOf(config) === all.length ? all : monitor.holdersOf(name),
      ]),
    );
  }

  #metBy(
    { fault, holders, living, changed }: Progress,
    { slot, links }: Omit<FaultEvent, 'atMs'>,
  ): string[] {
    const { bed, streams } = this.#options;
    const { action } = fault;
    const isReplicated = (name: string): boolean => replicasOf(streams.get(name)!.config) > 1;
    if (action.kind === 'update') return [...changed];
    if (action.kind === 'stepDown') return fault.streams.filter(isReplicated);
    if (action.kind === 'consumerStepDown') {
      const isMeant = ({ name }: { name: string }): boolean => name === (action.consumer ?? name);
      return fault.streams.filter(
        (name) => isReplicated(name) && streams.get(name)!.consumers.some(isMeant),
      );
    }
    const names = [...streams.keys()];
    if (action.kind === 'metaStepDown') return names;
    if (action.kind === 'killAll')
      return names.filter((name) => holders.get(name)!.some((each) => living.includes(each)));
    const slots = links === undefined ? [slot!] : [...links.outvoted, ...links.hindered];
    // Some shapes cut links and leave every server with a majority.
    if (slots.length === 0) return names.filter(isReplicated);
    return names.filter((name) =>
      slots.some((each) => holders.get(name)!.includes(bed.serverOf(each))),
    );
  }

  #deposedBy(progress: Progress): string[] {
    const { monitor, disturbances } = this.#options;
    const returned = progress.cutOff.filter((server) => !disturbances.absent.includes(server));
    return ledByCutOff({ ...progress, cutOff: returned }).filter((name) => {
      const leader = monitor.leaderOf(name);
      return leader !== null && !progress.cutOff.includes(leader);
    });
  }

  #record(event: ClusterEvent): void {
    const { bed, monitor, disturbances, onError } = this.#options;
    if (event.kind === 'fault') this.#recordFault(event);
    if (event.kind === 'harness') onError(new LockstepError('harness', event.reason));
    if (event.kind !== 'exit') return;
    const server = bed.serverOf(event.slot);
    for (const progress of this.#progress.values()) {
      const isThawed = progress.outcome.kind === 'freeze' && progress.cutOff.includes(server);
      progress.cutOff = progress.cutOff.filter((each) => each !== server);
      if (isThawed) this.#thaw(progress, event);
    }
    monitor.erased(server, 'memory');
    const { fault, outcome, atMs } = this.#progress.get(event.by!)!;
    const { kind } = outcome;
    this.#drains.noteExit(server, fault);
    const isWiped = factsOf(kind).losesDisk === true;
    const isOrderly = kind === 'stop' || kind === 'upgrade';
    const askedMs = isOrderly ? Date.now() - (this.#now() - atMs!) : undefined;
    disturbances.exit(server, Date.now(), { isWiped, askedMs });
    for (const name of kind === 'truncate' ? fault.streams : [])
      getOrInsert(disturbances.damaged, name, () => new Set()).add(server);
    if (!isOrderly) monitor.erased(server, 'buffer');
    if (isWiped) monitor.erased(server, 'file');
  }

  #recordFault({ atMs, ...event }: FaultEvent): void {
    const { bed, disturbances, onEvent } = this.#options;
    const { id, state, slot, links, reason = null } = event;
    const progress = this.#progress.get(id)!;
    const { outcome } = progress;
    const server = slot === null ? null : bed.serverOf(slot);
    const lane = server ?? outcome.on ?? (links === undefined ? 'cluster' : null);
    const named = links && { links: { ...links, text: withServerNames(links.text) } };
    const isThawed = outcome.deposed !== undefined;
    if (!isThawed)
      onEvent({ ...event, ...named, fault: outcome.kind, slot: lane }, this.#now() - atMs);
    if (state === 'healed') {
      progress.overMs ??= atMs;
      this.#end(progress, atMs);
      return;
    }
    Object.assign(progress, { status: state, decidedMs: atMs });
    if (state === 'installed') {
      progress.atMs = atMs;
      const fromMs = Date.now() - (this.#now() - atMs);
      if (holds(outcome)) disturbances.hold(id, fromMs);
      progress.cutOff = (links?.outvoted ?? (slot === null ? [] : [slot])).map((each) =>
        bed.serverOf(each),
      );
      if (outcome.kind === 'partition') disturbances.partitions.add(id);
      this.#pacing.inPartition(progress.fault);
      // A step-down is dated by its last request. That may be an idle repeat, which would cut a hang in two.
      const isStepDown = outcome.kind === 'stepDown' || outcome.kind === 'consumerStepDown';
      if (upsets(progress.fault))
        disturbances.upset(id, isStepDown ? Date.now() : fromMs, lasts(outcome), {
          streams: scopeOf(progress.fault),
          absence: absenceOf(progress),
        });
      outcome.met = this.#metBy(progress, event);
    }
    if (links !== undefined) outcome.links = links.text;
    const roles = progress.roles.get(server ?? '') ?? {};
    Object.assign(outcome, { status: state, atMs: Math.round(atMs), server, roles, reason });
  }

  /** The process of a frozen server has ended. */
  #thaw(progress: Progress, { atMs }: Pick<ClusterEvent, 'atMs'>): void {
    const { outcome } = progress;
    if (outcome.deposed !== undefined) return;
    this.#end(progress, atMs);
    if (outcome.forMs! < MISSED_AFTER_MS) outcome.wasCutShort = true;
    this.#reportEnd(outcome, atMs);
  }

  /** The injector reports only the ends that a fault has planned. */
  #reportEnd({ id, kind: fault, server: slot }: FaultOutcome, atMs: number): void {
    this.#options.onEvent({ kind: 'fault', fault, id, slot, state: 'healed' }, this.#now() - atMs);
  }

  /** A freeze or a partition ends once. For a freeze, the end of its process can come before its own. */
  #end(progress: Progress, atMs: number): void {
    const { outcome } = progress;
    if (outcome.deposed !== undefined) return;
    if (progress.atMs !== null) outcome.forMs ??= Math.round(atMs - progress.atMs);
    this.#options.disturbances.release(outcome.id, Date.now());
    if (holds(outcome)) outcome.deposed = this.#deposedBy(progress);
  }

  /** Updates the streams that have not taken the changes yet. True: all have now. */
  async #update({ fault, outcome, updated, changed }: Progress, changes: Json): Promise<boolean> {
    const { plan, streams, monitor, onError } = this.#options;
    const own = fault.streams.map((name) => streams.get(name)!);
    for (const stream of own) if (!stream.revisions.has(changes)) changed.add(stream.name);
    outcome.changedNothing = changed.size === 0;
    const refused = (error: unknown): string => {
      const { message } = toErrorData(error);
      const { where } = fault;
      onError(new LockstepError('usage', `${plan.placeOf(where)}: ${where}: ${message}`));
      return message;
    };
    const open = own.filter(({ name }) => !updated.has(name));
    await Promise.all(
      open.map(async (stream) => {
        const failure = await stream.update(changes, monitor).catch(refused);
        if (failure === null) updated.add(stream.name);
        else outcome.reason = failure;
      }),
    );
    return own.every(({ name }) => updated.has(name));
  }
}

function upsets({ action }: StreamFaultPlan): boolean {
  return action.kind === 'update' ? 'num_replicas' in action.changes : action.kind !== 'reload';
}

/** The streams of a fault that leaves all others alone. */
function scopeOf({ action: { kind }, streams }: StreamFaultPlan): readonly string[] | undefined {
  return kind === 'stepDown' || kind === 'consumerStepDown' || kind === 'update'
    ? streams
    : undefined;
}

/** The streams whose leader the fault has taken from the majority. */
function ledByCutOff({ roles, cutOff }: Progress): string[] {
  return cutOff.flatMap((server) =>
    Object.entries(roles.get(server) ?? {}).flatMap(([name, role]) =>
      role === 'leader' ? name : [],
    ),
  );
}

/** A server that can still send, or that only some others reach, may disturb every election. */
function absenceOf(progress: Progress): Absence | undefined {
  const { fault, outcome, cutOff } = progress;
  const { action } = fault;
  if (!lasts(outcome) || action.kind === 'killAll') return undefined;
  const led = ledByCutOff(progress);
  if (action.kind !== 'partition') return { servers: cutOff, isPartition: false, led };
  const { links } = action;
  const isClean = links.kind !== 'shape' && (!('way' in links) || links.way === 'both');
  return isClean ? { servers: cutOff, isPartition: true, led } : undefined;
}

function holds({ kind }: FaultOutcome): boolean {
  return kind === 'freeze' || kind === 'partition';
}

function lasts(outcome: FaultOutcome): boolean {
  return holds(outcome) || factsOf(outcome.kind).ends !== undefined;
}

function subjectOf({ action, streams }: StreamFaultPlan): Pick<FaultOutcome, 'on' | 'consumer'> {
  if (action.kind === 'consumerStepDown') {
    const { consumer } = action;
    return consumer === null ? { on: 'consumers' } : { on: consumer, consumer };
  }
  if (action.kind !== 'update') return {};
  return { on: streams.length > 2 ? counted(streams.length, 'stream') : listed(streams) };
}

function progressOf(fault: StreamFaultPlan): Progress {
  const { id, action } = fault;
  const unknown = { atMs: null, server: null, roles: {}, met: [], reason: null };
  return {
    fault,
    outcome: { id, kind: action.kind, status: 'uncovered', ...unknown, ...subjectOf(fault) },
    status: 'waiting',
    atMs: null,
    overMs: null,
    decidedMs: null,
    updated: new Set(),
    changed: new Set(),
    holders: new Map(),
    living: [],
    cutOff: [],
    roles: new Map(),
  };
}

/** The run's time limit is the deadline. */
async function until(isMet: () => boolean, signal: AbortSignal): Promise<void> {
  while (!isMet() && (await passes(STEP_MS, signal)));
}
