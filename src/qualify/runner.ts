/** Starts the servers, publishes through the faults, and then gives each stream its own verdict. */
import pLimit from 'p-limit';
import { getOrInsert, minOf, pushAll } from '../base/collections.js';
import { LockstepError, toErrorData } from '../base/errors.js';
import { textOf, type Json } from '../base/json.js';
import { createPrng } from '../base/prng.js';
import { counted, duration, listed } from '../base/text.js';
import { connectTo, type DeploymentClients } from '../drivers/nats/deployment.js';
import { passes, poll, refuseIfEnded, unlessAborted } from '../io/waits.js';
import { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { reached } from '../nats/jetstream/placement.js';
import { complaintOf } from '../nats/servers/monitor.js';
import type { Reason } from '../run/types.js';
import { ClusterMonitor, POLL_MS } from '../testbed/monitor.js';
import { Testbed, type ServerSetup } from '../testbed/testbed.js';
import {
  factsOfConfig,
  firstSeqOf,
  isInMemory,
  isQueue,
  originsOf,
  refusingLimits,
} from './config.js';
import { missesOf, withCoverage } from './coverage.js';
import { miscounting } from './accounting.js';
import { Backlog, keepsBacklog } from './backlog.js';
import { Blocks } from './blocks.js';
import { untestedInCalms } from './calms.js';
import type { Created } from './defaults.js';
import { Disturbances } from './disturbances.js';
import { untestedMarkers } from './due-markers.js';
import { StreamsEvents } from './events.js';
import { FaultSchedule, type FaultOutcome } from './faults.js';
import { causesIn } from './findings.js';
import { Entrances } from './entrances.js';
import { fillBlocks } from './fill.js';
import { overfillIdleSubject } from './idle-subject.js';
import { inTurns } from './in-turns.js';
import { Inventory } from './inventory.js';
import { judgeStreams } from './judge.js';
import { foundInStore } from './ledger.js';
import { removesMessages } from './limits.js';
import { untestedInOutages } from './outages.js';
import { Room } from './room.js';
import { watchCommits } from './slow-commits.js';
import type { StreamResult } from './stream-result.js';
import type { StreamsPlan } from './plan.js';
import { TestedStream } from './stream.js';
import {
  ACCOUNTING,
  BACKLOG,
  BLOCKED_COPY,
  LATER_FILES,
  SKIPPABLE,
  TAIL_ORDER,
  UNREACHED_LIMITS,
} from './untested.js';
import { runLoad } from './workloads/load.js';

const FIRST_MESSAGE_WITHIN_MS = 60_000;
const PREPARED_AT_ONCE = 4;
/** Messages are published for this long after the last fault has ended. */
const TAIL_MS = 2_000;
/** A fault meets the messages that were stored within this time before it. */
const UNDER_WAY_MS = 2_000;
/** The load goes on for up to this long if an election has outlasted it. */
const OVERTIME_MS = 10_000;

export type RunPhase = 'starting' | 'publishing' | 'checking';

export interface RunReason extends Reason {
  /** Of a crash: what exactly fails. */
  readonly parts?: readonly string[];
}

export interface RunOptions {
  readonly setup: ServerSetup;
  /** The programs of a comparison. The run makes only the checks that all of them allow. */
  readonly compared?: readonly string[] | undefined;
  readonly signal: AbortSignal;
  readonly onPhase?: (phase: RunPhase) => void;
  /** Called with what the check has waited for longest; null: nothing. */
  readonly onWait?: (seen: string | null) => void;
  /** Called when the servers are ready, before they get the streams. */
  readonly onServers?: (bed: Testbed) => void;
}

export class Runner {
  readonly reasons: RunReason[] = [];
  readonly endedOn: Record<string, string> = {};
  readonly unhealthy: Record<string, string> = {};
  readonly serverFiles = new Map<string, string>();
  readonly events = new StreamsEvents();
  readonly hasFollowerStates: boolean;
  /** By stream: what the run itself has found to be untested. */
  readonly topics = new Map<string, readonly string[]>();
  readonly created: Created[] = [];
  blocks: Readonly<Record<string, number>> = {};
  faults: readonly FaultOutcome[] = [];
  streams: readonly StreamResult[] = [];
  readonly #disturbances = new Disturbances();
  /** By stream: what its check is waiting for. */
  readonly #waits = new Map<string, string>();
  /** By stream: its latest verdict. */
  readonly #judged = new Map<string, StreamResult>();
  readonly #plan: StreamsPlan;
  readonly #options: RunOptions;
  /** Its reason is the error that ends the run early. */
  readonly #end = new AbortController();
  readonly #signal = this.#end.signal;

  constructor(plan: StreamsPlan, options: RunOptions, hasFollowerStates: boolean) {
    this.hasFollowerStates = hasFollowerStates;
    this.#plan = plan;
    this.#options = options;
  }

  /** Errors: usage. */
  async run(): Promise<void> {
    const { signal, setup, onPhase } = this.#options;
    const { servers: count, timeLimitMs } = this.#plan;
    const limit = `the time limit of ${duration(timeLimitMs)} ended the run`;
    // Both waits end with the run.
    void passes(timeLimitMs, this.#signal).then(() => this.#fail('timeout', limit));
    const ended = new Promise((resolve) => this.#signal.addEventListener('abort', resolve));
    unlessAborted(ended, signal).catch(() => this.#fail('interrupted', 'a signal ended the run'));
    try {
      refuseIfEnded(signal);
      onPhase?.('starting');
      const onServerFile = (name: string, text: string): void => {
        this.serverFiles.set(name, text);
        this.events.addLog(name, text);
      };
      await using bed = await Testbed.start({
        ...setup,
        count,
        signal: this.#signal,
        onServerFile,
      });
      await this.#runOn(bed)
        .then(() => this.#stopInOrder(bed))
        .finally(() => this.#noteCrashes(bed));
    } catch (error) {
      this.#noteError(this.#signal.aborted ? this.#signal.reason : error);
    } finally {
      this.#end.abort();
    }
  }

  async #runOn(bed: Testbed): Promise<void> {
    const plan = this.#plan;
    const signal = this.#signal;
    const disturbances = this.#disturbances;
    const { servers } = bed.servers;
    disturbances.serverCount = servers.length;
    this.events.begin();
    this.#options.onServers?.(bed);
    for (const { name, untilDied } of servers) {
      this.events.add({ kind: 'process', slot: name, what: 'server', state: 'ready' });
      void untilDied.then(() => this.#fail('interrupted', `${name} ended the run`));
    }
    await using clients = await connectTo(bed, signal);
    await using entrances = new Entrances(disturbances);
    await entrances.open(bed, signal);
    const inventory = new Inventory(servers, this.hasFollowerStates);
    const streams = await this.#create(clients, inventory);
    // A get that only asks whether a message is there can still give a wrong one.
    clients.admin.onMessage = (name, stored) =>
      void streams.get(name)?.identify(foundInStore(stored));
    const monitor = new ClusterMonitor(servers);
    void monitor.run(signal, () => {
      for (const stream of streams.values()) {
        stream.observe(monitor);
        this.events.sample(monitor, stream.name);
      }
    });
    // A connection of their own, so that deliveries never delay publishing.
    const consumers = [...streams.values()].flatMap((stream) => stream.consumers);
    const tailed = [...streams.values()].filter((each) =>
      each.needsTail(updatesOf(plan, each.name)),
    );
    await using reader =
      consumers.length + tailed.length === 0
        ? null
        : await reached(() => JetStreamAdmin.open(bed.settings, signal), signal);
    for (const client of [clients.admin, reader])
      if (client !== null) entrances.follow(client.connection);
    for (const consumer of consumers) void consumer.worker.serve(reader!, signal);
    if (consumers.length > 0 && servers.length > 1)
      void watchCommits(servers, disturbances, signal);
    await unlessAborted(this.#untilStarted([...streams.values()], monitor), signal);
    await monitor.refresh();
    for (const { name, watch } of tailed)
      void watch.tail(reader!, Math.max(1, monitor.furthest(name).last), signal);
    const blocks = new Blocks(bed, monitor, [...streams.values()]);
    const payloadMax = clients.admin.connection.info?.max_payload ?? 0;
    await unlessAborted(this.#beforeFill([...streams.values()]), signal);
    await fillBlocks([...streams.values()], {
      payloadMax,
      blocksOf: blocks.of,
      signal,
    });
    this.blocks = Object.fromEntries([...streams.keys()].map((name) => [name, blocks.of(name)]));
    await unlessAborted(this.#prepare([...streams.values()]), signal);
    this.#options.onPhase?.('publishing');
    const onError = (error: LockstepError): void => this.#end.abort(error);
    const schedule = new FaultSchedule({
      plan,
      bed,
      ...clients,
      monitor,
      inventory,
      streams,
      disturbances,
      onError,
      onEvent: (event, agoMs) => {
        if (event.kind === 'process' && event.state === 'starting') blocks.noteStart(event.slot);
        this.events.add(event, agoMs);
      },
    });
    this.faults = schedule.outcomes;
    await this.#publishThrough(schedule, [...streams.values()], entrances);
    blocks.end();
    // A reading can come from a server's cache.
    for (const { name, config, untested } of streams.values())
      if (
        !isInMemory(config) &&
        !monitor.holdersOf(name).some((each) => disturbances.hasRestartedAgain(each))
      )
        untested.push(LATER_FILES);
    refuseIfEnded(signal);
    pushAll(this.reasons, missesOf(plan, this.faults));
    this.#options.onPhase?.('checking');
    const judging = {
      ...clients,
      monitor,
      inventory,
      disturbances,
      entrances,
      stallAtMostMs: plan.stallAtMostMs,
      onWait: this.#noteWait,
      onJudged: (result: StreamResult) => void this.#judged.set(result.name, result),
      signal,
    };
    const judged = judgeStreams([...streams.values()], judging, () =>
      this.#untilAnswering(monitor),
    );
    const results = await unlessAborted(judged, signal);
    for (const { watch, untested } of tailed)
      if (!watch.order.hasJudged(disturbances)) untested.push(TAIL_ORDER);
    for (const { clients: own, untested } of streams.values())
      for (const client of own) pushAll(untested, client.untested ?? []);
    await inTurns([...streams.values()], (stream) => {
      pushAll(stream.untested, untestedInCalms(stream, disturbances));
      pushAll(stream.untested, untestedMarkers(stream));
      if (stream.origin !== null && new Room(stream).mayHaveBlocked)
        stream.untested.push(BLOCKED_COPY);
      // What workloads have removed says nothing about them.
      if (removesMessages({ facts: factsOfConfig(stream.config) }) && !stream.mayHaveReachedLimits)
        stream.untested.push(UNREACHED_LIMITS);
    });
    const miscounted = await miscounting(inventory, signal);
    for (const { name, untested } of streams.values())
      if (miscounted.some((server) => monitor.copiesOf(name).has(server)))
        untested.push(ACCOUNTING);
    this.streams = withCoverage(results, plan, this.faults);
    const hasStalled = results.some(({ symptoms }) =>
      symptoms.some(({ verdict }) => verdict === 'stalled'),
    );
    for (const server of servers) {
      // A deadlock leaves nothing in the log.
      const stacks = hasStalled ? await server.stacks().catch(() => null) : null;
      if (stacks !== null) this.serverFiles.set(`${server.name}-stacks`, stacks);
      const page = await server.monitor<{ readonly version: string }>('varz').catch(() => null);
      if (page !== null) this.endedOn[server.name] = page.version;
      const complaint = await complaintOf(server);
      if (complaint !== null) this.unhealthy[server.name] = complaint;
    }
  }

  /** A shutdown can fail because of what a server has recovered or stored, so this last one is judged too. */
  async #stopInOrder(bed: Testbed): Promise<void> {
    const running = bed.servers.servers.filter(({ isUp }) => isUp);
    await unlessAborted(Promise.all(running.map((server) => server.stop())), this.#signal);
  }

  /** A server that has stopped answering could hide anything. */
  async #untilAnswering(monitor: ClusterMonitor): Promise<void> {
    const withinMs = this.#plan.stallAtMostMs.others;
    const look = async (): Promise<string[]> => {
      refuseIfEnded(this.#signal);
      await monitor.refresh();
      return monitor.silent;
    };
    const silent = await poll({ withinMs, everyMs: POLL_MS }, look, ({ length }) => length === 0);
    const text = `after the last reading, ${listed(silent)} gave no report for ${duration(withinMs)}`;
    if (silent.length > 0) this.reasons.push({ verdict: 'inconclusive', text });
  }

  async #create(
    { admin }: DeploymentClients,
    inventory: Inventory,
  ): Promise<Map<string, TestedStream>> {
    const { streams: plans, seed, placeOf } = this.#plan;
    const streams = new Map<string, TestedStream>();
    const streamNames = plans.map(({ config }) => config.name);
    for (const [position, plan] of plans.entries()) {
      const origins = originsOf(plan.config).map((name) => streams.get(name)!);
      const prng = createPrng(seed).fork(plan.config.name);
      const shared = { admin, inventory, disturbances: this.#disturbances };
      const stream = new TestedStream({ plan, position, origins, prng, streamNames, ...shared });
      await stream.create(this.#signal).catch((error: unknown) => {
        const { code, message, detail } = toErrorData(error);
        if (code !== 'usage') throw error;
        const where = `${plan.where}${textOf(detail?.['within'])}`;
        throw new LockstepError(code, `${placeOf(where)}: ${where}: ${message}`);
      });
      if (keepsBacklog(plan, updatesOf(this.#plan, stream.name), seed))
        stream.backlog = new Backlog(stream);
      else if (isQueue(plan.config)) stream.untested.push(BACKLOG);
      pushAll(this.created, stream.created);
      streams.set(stream.name, stream);
      this.topics.set(stream.name, stream.untested);
    }
    return streams;
  }

  /** Faults must meet streams that work, so each one first has to store a message. */
  async #untilStarted(streams: readonly TestedStream[], monitor: ClusterMonitor): Promise<void> {
    const deadlineMs = performance.now() + FIRST_MESSAGE_WITHIN_MS;
    const waits = streams.map(async ({ name, config, origin, publisher }) => {
      while (monitor.furthest(name).last < firstSeqOf(config)) {
        if (origin === null && (await publisher.mark())) return;
        if (performance.now() > deadlineMs) {
          const seen = origin === null ? `: ${publisher.lastError}` : '';
          const text = `${name} stored no message within ${duration(FIRST_MESSAGE_WITHIN_MS)}`;
          throw new LockstepError('timeout', `${text}${seen}`);
        }
        if (!(await passes(POLL_MS, this.#signal))) return;
      }
    });
    await Promise.all(waits);
  }

  async #prepare(streams: readonly TestedStream[]): Promise<void> {
    const inTurn = pLimit(PREPARED_AT_ONCE);
    await inTurn.map(streams, async (stream) => {
      for (const client of stream.clients) await client.prepare?.(this.#plan.seed);
      if (stream.origin !== null) return;
      const family = streams.filter((each) => each === stream || each.origins.includes(stream));
      const configs = family.flatMap(({ name, config }) =>
        [{}, ...updatesOf(this.#plan, name)].map((changes) => ({ ...config, ...changes })),
      );
      await overfillIdleSubject(stream, configs);
    });
  }

  async #beforeFill(streams: readonly TestedStream[]): Promise<void> {
    await pLimit(PREPARED_AT_ONCE).map(streams, async ({ clients }) => {
      for (const client of clients) await client.beforeFill?.(this.#plan.seed);
    });
  }

  async #publishThrough(
    schedule: FaultSchedule,
    streams: readonly TestedStream[],
    entrances: Entrances,
  ): Promise<void> {
    const signal = this.#signal;
    const stop = new AbortController();
    const origins = streams.filter(({ origin }) => origin === null);
    const publishing = streams.flatMap(({ workloads, steps }) =>
      [...workloads].flatMap(([name, { load }]) =>
        load === undefined
          ? []
          : runLoad(
              load,
              getOrInsert(steps, name, () => []),
              stop.signal,
            ),
      ),
    );
    for (const { backlog } of streams) backlog?.endSample();
    Object.assign(this.#disturbances, { areOn: true, beganMs: Date.now() });
    const started = origins.map(
      ({ publisher }) =>
        new Promise<void>((resolve) =>
          publishing.push(publisher.run(entrances, stop.signal, resolve)),
        ),
    );
    let faultsFromMs: number;
    const lacksWrites = ({ publisher }: TestedStream): boolean => {
      const firstMs = faultsFromMs + minOf(this.faults.map(({ atMs }) => atMs ?? Infinity));
      const dueMs = Math.max(firstMs, this.#disturbances.lastUpsetMs - UNDER_WAY_MS);
      return firstMs < Infinity && (publisher.loadStoredMs ?? 0) < dueMs;
    };
    try {
      await unlessAborted(Promise.all(started), signal);
      faultsFromMs = Date.now();
      this.events.add({ kind: 'firstDelivery' });
      const faults = schedule.run(signal).then(() => passes(TAIL_MS, signal));
      await Promise.all([faults, passes(this.#plan.durationMs, signal)]);
      const awaited = origins.filter(({ config }) => refusingLimits(config).size === 0);
      await poll(
        { withinMs: OVERTIME_MS, everyMs: POLL_MS },
        () => signal.aborted || !awaited.some(lacksWrites),
      );
    } finally {
      stop.abort();
    }
    await unlessAborted(Promise.all(publishing), signal);
    Object.assign(this.#disturbances, { areOn: false, overMs: Date.now() });
    for (const { untested } of streams.filter(lacksWrites)) untested.push(SKIPPABLE.writes);
    await inTurns(streams, (stream) => {
      pushAll(stream.untested, untestedInOutages(stream, this.#disturbances));
    });
  }

  readonly #noteWait = (stream: string, seen: string | null): void => {
    if (seen === null) this.#waits.delete(stream);
    else this.#waits.set(stream, `${stream}: ${seen}`);
    this.#options.onWait?.([...this.#waits.values()][0] ?? null);
  };

  #noteCrashes({ crashes }: Testbed): void {
    for (const { server, blame, kind, text } of crashes) {
      const verdict = blame === 'cluster' ? 'violated' : 'harness';
      this.reasons.push({ verdict, text: `${server} ${text}`, parts: [kind, ...causesIn(text)] });
      this.events.add({
        kind: 'process',
        slot: server,
        what: 'server',
        state: 'ended',
        reason: text,
      });
    }
  }

  #noteError(error: unknown): void {
    const { code, message } = toErrorData(error);
    if (code === 'usage') throw error;
    if (this.reasons.some(({ verdict }) => verdict === 'violated')) return;
    const isUnknown = code === 'timeout' || code === 'interrupted';
    this.reasons.push({ verdict: isUnknown ? 'inconclusive' : 'harness', text: message });
    if (this.streams.length > 0) return;
    // A later reading can add symptoms, and takes none back.
    this.streams = [...this.#judged.values()].filter(({ symptom }) => symptom !== null);
    const others = this.#plan.streams.length - this.streams.length;
    const text = `the checks of ${counted(others, 'other stream')} were not finished`;
    if (others > 0 && this.streams.length > 0) this.reasons.push({ verdict: 'inconclusive', text });
  }

  #fail(code: 'timeout' | 'interrupted', text: string): void {
    const [seen] = this.#waits.values();
    this.#end.abort(
      new LockstepError(code, seen === undefined ? text : `${text}; last seen: ${seen}`),
    );
  }
}

function updatesOf({ faults }: StreamsPlan, stream: string): Json[] {
  return faults.flatMap(({ action, streams }) =>
    action.kind === 'update' && streams.includes(stream) ? [action.changes] : [],
  );
}
