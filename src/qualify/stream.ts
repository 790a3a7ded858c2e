/** One stream of a run: the configurations that it had, and the messages that it should hold. */
import { isDeepStrictEqual } from 'node:util';
import { maxOf, minOf } from '../base/collections.js';
import { LockstepError, toErrorData } from '../base/errors.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { poll } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placed } from '../nats/jetstream/placement.js';
import { apiErrorOf, isTransient } from '../nats/jetstream/requests.js';
import { PATIENCE_MS, withRetries } from '../nats/jetstream/retry.js';
import { POLL_MS, type ClusterMonitor } from '../testbed/monitor.js';
import type { Selection } from '../verify/selection.js';
import { Alterations } from './alterations.js';
import {
  changedKeys,
  factsOfConfig,
  forServer,
  FULL,
  ignoredKey,
  hasSources,
  inputsOf,
  isQueue,
  isSet,
  refusingLimits,
  replicasOf,
  retentionOf,
  selectionOf,
} from './config.js';
import type { StreamConfig } from './config.js';
import type { Span } from './disturbances.js';
import {
  Ledger,
  MARKER_HEADER,
  sizeAsRead,
  SOURCE_HEADER,
  type Identify,
  type Published,
} from './ledger.js';
import {
  CLOCK_SLACK_MS,
  EXPIRY_GRACE_MS,
  removesMessages,
  writesMarkers,
  type LimitPeriod,
} from './limits.js';
import type { StreamPlan } from './plan.js';
import { Publisher } from './publisher.js';
import { StreamWatch } from './watch.js';
import { TestedConsumer } from './workloads/consumer.js';
import { WORKLOADS, type WorkloadName } from './workloads/list.js';
import { Retention } from './workloads/retention.js';
import type { Attempt, Client, Context } from './workloads/workload.js';

/** Errors with which a server rejects the content of an update, in whatever state it is. */
const REJECTED: readonly (number | null)[] = [
  API_ERROR.badRequest,
  API_ERROR.invalidJson,
  API_ERROR.invalidConfig,
];

const KINDS: Readonly<Record<string, string>> = {
  workqueue: 'work queue',
  interest: 'interest stream',
};

interface Marker {
  readonly subject: string;
  readonly storedMs: number;
  readonly isFromSource?: boolean;
  /** When it was first read. */
  readonly readMs?: number;
}

interface Revision {
  readonly config: StreamConfig;
  /** When it was first sent. */
  readonly fromMs: number;
  /** The same as the servers confirmed it, with their defaults. Unset: no response came. */
  answer?: Json;
  /** They have answered with an error, and have not confirmed it since. */
  isRefused?: boolean;
  /** The servers have confirmed a later one. */
  isReplaced: boolean;
  /** When the last server was seen to apply a later one; null: one may still apply this one. */
  untilMs: number | null;
}

export interface StreamOptions extends Pick<
  Context,
  'admin' | 'prng' | 'inventory' | 'disturbances'
> {
  readonly plan: StreamPlan;
  readonly position: number;
  /** The streams that it copies, in the order of its configuration. */
  readonly origins: readonly TestedStream[];
}

export class TestedStream {
  readonly name: string;
  readonly origins: readonly TestedStream[];
  /** The first of them; null: it takes messages from its publisher. */
  readonly origin: TestedStream | null;
  /** A copy shares both with that origin. */
  readonly ledger: Ledger;
  readonly publisher: Publisher;
  readonly consumers: readonly TestedConsumer[];
  readonly workloads: ReadonlyMap<WorkloadName, Client>;
  /** Its consumers, its workloads, and the rule of its retention. */
  readonly clients: readonly Client[];
  /** Those of each client during the faults. */
  readonly steps = new Map<Client, readonly Attempt[]>();
  readonly watch: StreamWatch;
  readonly alterations: Alterations;
  readonly mayForget: Context['mayForget'];
  /** Of each message that was read, with its headers. */
  readonly sizes = new Map<Published, number>();
  readonly fillBlocks: number;
  readonly isCopied: boolean;
  /** Its longest wait without progress after the faults, of those that ended well. */
  stallMs = 0;
  /** It did not remove something in time, so no later reading waits for that again. */
  hasLeftovers = false;
  /** Topics for the line `not tested:` that only the run itself knows. */
  readonly untested: string[] = [];
  /** The delete markers that were read, by sequence. */
  readonly markers = new Map<number, Marker>();
  /** By server: the keys that its copy had changed, until they were set again. */
  readonly #overwritten = new Map<string, readonly string[]>();
  /** By server: the keys that its copy has changed, and whether more than one poll has shown that. */
  readonly #changed = new Map<string, { keys: readonly string[]; isSure: boolean }>();
  readonly #admin: JetStreamAdmin;
  /** One for each origin, or for its publisher. */
  readonly #selections: readonly Selection[];
  /** Every configuration that was sent. */
  readonly #history: Revision[];
  #config: StreamConfig;
  /** The same as the servers report it, with their defaults. */
  #reported: Json = {};
  #updating: Promise<unknown> = Promise.resolve();

  constructor({ plan, position, origins, ...shared }: StreamOptions) {
    const { config, load, consumers, workloads } = plan;
    const { admin, prng } = shared;
    this.name = config.name;
    const origin = origins[0] ?? null;
    this.origins = origins;
    this.fillBlocks = plan.fillBlocks;
    this.isCopied = plan.isCopied;
    this.origin = origin;
    this.ledger = origin?.ledger ?? new Ledger(position);
    this.publisher = origin?.publisher ?? new Publisher(admin, this.ledger, load!, prng);
    const ledger = origin === null ? this.ledger : null;
    this.watch = new StreamWatch({ name: this.name, admin, ledger, identify: this.identify });
    this.alterations = new Alterations(!hasSources(config), shared.disturbances);
    this.#admin = admin;
    this.mayForget = (fromMs, untilMs) =>
      shared.disturbances
        .exitsWhileAlone(fromMs, untilMs, this.#timesAlone)
        .some(({ server }) => this.watch.sightings.has(server));
    this.#selections =
      origin === null ? [selectionOf(config)] : inputsOf(config).map(({ selection }) => selection);
    this.#history = [{ config, fromMs: 0, isReplaced: false, untilMs: null }];
    this.#config = config;
    const contextOf = (label: string): Context => ({
      ...shared,
      stream: this.name,
      configs: () => this.#history.map((revision) => revision.config),
      configsSince: (fromMs) =>
        this.#history
          .filter(({ untilMs }) => (untilMs ?? fromMs) >= fromMs)
          .map((each) => each.config),
      prng: prng.fork(label),
      ledger: this.ledger,
      publisher: this.publisher,
      mark: () => Promise.all(this.#inputs.map(({ publisher }) => publisher.mark())),
      identify: this.identify,
      subjectOf: this.subjectOf,
      consumers: () => this.consumers,
      mayForget: this.mayForget,
      mayLackMessages: () => this.mayLackMessages,
    });
    this.consumers = consumers.map((each) => new TestedConsumer(each, contextOf(each.name)));
    this.workloads = new Map(
      workloads.map((name) => [name, WORKLOADS[name].clientOf(contextOf(name))]),
    );
    const retention = new Retention(this.consumers, retentionOf(config) === 'workqueue');
    this.clients = [
      ...this.consumers,
      ...this.workloads.values(),
      ...(isQueue(config) ? [retention] : []),
    ];
  }

  /** The streams to which its messages are published. */
  get #inputs(): readonly TestedStream[] {
    return this.origin === null ? [this] : this.origins;
  }

  /** When it can have had one replica. */
  get #timesAlone(): Span[] {
    return this.#history
      .filter(({ config }) => replicasOf(config) === 1)
      .map(({ fromMs, untilMs }) => ({ fromMs, untilMs: untilMs ?? Infinity }));
  }

  readonly releasedMs = (seq: number, message: Published | null): number =>
    minOf(this.clients.map((client) => client.releasedMs?.(seq, message) ?? Infinity));

  readonly goneMs = (seq: number, message: Published): number =>
    minOf(this.clients.map((client) => client.goneMs?.(seq, message) ?? Infinity));

  /** The latest configuration that the servers confirmed. */
  get config(): StreamConfig {
    return this.#config;
  }

  /** The configurations that it may have: several, after an update without a response. */
  get possibleConfigs(): StreamConfig[] {
    return this.#history.filter(({ isReplaced }) => !isReplaced).map(({ config }) => config);
  }

  /** Whether it, or a stream that it copies, writes delete markers. */
  get hasMarkers(): boolean {
    return [this, ...this.origins].some((stream) => stream.periods(0).some(writesMarkers));
  }

  /** Whether it writes delete markers itself. */
  get ownsMarkers(): boolean {
    return this.periods(0).some(writesMarkers);
  }

  /** The sequences of its own delete markers whose time is over. A copy may keep those of its origin. */
  get expiredMarkers(): number[] {
    if (!this.ownsMarkers) return [];
    const dueMs = Date.now() - maxOf(this.#markerLivesMs) - EXPIRY_GRACE_MS;
    return [...this.markers].flatMap(([seq, { storedMs, isFromSource }]) =>
      storedMs < dueMs && isFromSource !== true ? seq : [],
    );
  }

  /** By sequence: the end of the time of its own markers. A later message or marker on its subject can remove one sooner. */
  get markersUntilMs(): Map<number, number> {
    if (this.origin !== null || this.markers.size === 0) return new Map();
    const newest = new Map<string | null, number>();
    const note = (subject: string | null, seq: number): void =>
      void newest.set(subject, Math.max(newest.get(subject) ?? 0, seq));
    for (const each of this.ledger.messages) note(this.subjectOf(each), each.seq ?? Infinity);
    for (const [seq, { subject }] of this.markers) note(subject, seq);
    const lifeMs = minOf(this.#markerLivesMs) - CLOCK_SLACK_MS;
    const lasting = [...this.markers].filter(([seq, { subject }]) => newest.get(subject) === seq);
    return new Map(lasting.map(([seq, { storedMs }]) => [seq, storedMs + lifeMs]));
  }

  /** A server takes whole seconds. Upstream: filestore.go, handleRemovalOrSdm. */
  get #markerLivesMs(): number[] {
    return this.#history.map(
      ({ config }) => 1_000 * Math.floor(numberOf(config['subject_delete_marker_ttl']) / 1e9),
    );
  }

  get hasChangedLimits(): boolean {
    const { config: first } = this.#history[0]!;
    const isLimit = (key: string): boolean => key !== 'description';
    return this.#history.some(({ config }) => changedKeys(config, first).some(isLimit));
  }

  get fewestReplicas(): number {
    return minOf(this.#history.map(({ config }) => replicasOf(config)));
  }

  /** The features by which findings are grouped: `mirror, 1 replica, max_msg_size`. */
  get traits(): string {
    const configs = this.#history.map(({ config }) => config);
    const isScaled = new Set(configs.map(replicasOf)).size > 1;
    const size = isScaled ? 'scaled' : this.fewestReplicas === 1 ? '1 replica' : 'replicated';
    const markers = this.hasMarkers ? ', delete markers' : '';
    if (this.origin === null)
      return `${KINDS[retentionOf(this.#config)] ?? 'stream'}, ${size}${markers}`;
    if (hasSources(this.#config)) return `sources, ${size}`;
    const limits = configs.flatMap((config) => [...refusingLimits(config).keys()]);
    // A full mirror refuses every message, so that limit is the one that counts.
    const limit = limits.find((each) => each === FULL) ?? limits[0];
    return `mirror, ${size}${limit === undefined ? '' : `, ${limit}`}`;
  }

  /** Whether an update with these changes would leave the configuration as it is. */
  has(changes: Json): boolean {
    const before = { ...this.#config, ...this.#reported };
    return isDeepStrictEqual({ ...before, ...changes }, before);
  }

  /** The keys in which a copy differs from the latest update. */
  outdatedKeys(copy: { readonly config: Json }): readonly string[] {
    const latest = this.#history.filter(({ isReplaced }) => !isReplaced);
    return this.#differences(copy.config, latest);
  }

  /** By server: the keys that its copy has changed by itself, or had changed for a time. */
  changedOn(servers: readonly string[]): Map<string, readonly string[]> {
    const now = [...this.#changed].flatMap(([server, { keys, isSure }]) =>
      isSure && servers.includes(server) ? [[server, keys] as const] : [],
    );
    return new Map([...this.#overwritten, ...now]);
  }

  /** Whether a limit or a client, also of a stream that it copies, can have removed a message. */
  get mayLackMessages(): boolean {
    return [this, ...this.origins].some(
      (stream) =>
        stream.periods(0).some(removesMessages) ||
        stream.clients.some((client) => 'releasedMs' in client),
    );
  }

  /**
   * Whether its messages have to be read as they come, and it can take a consumer for that.
   *
   * @param updates  the changes that are still to come
   */
  needsTail(updates: readonly Json[]): boolean {
    const configs = [{}, ...updates].map((changes) => ({ ...this.#config, ...changes }));
    const isFree = (config: Json): boolean =>
      !isQueue(config) && numberOf(config['max_consumers']) <= 0;
    const removes = configs.some((config) => removesMessages({ facts: factsOfConfig(config) }));
    return configs.every(isFree) && (removes || this.mayLackMessages);
  }

  /** Call it after each poll. */
  observe(monitor: ClusterMonitor): void {
    this.watch.observe(monitor);
    void this.watch.ask(monitor, this.mayLackMessages);
    this.#noteReverted(monitor);
    this.#endOldLimits(monitor);
  }

  /**
   * A server that is away during an update applies the old limits until it hears of the new ones.
   * So the old limits end only when every server answers, and every copy has the new ones.
   */
  #endOldLimits(monitor: ClusterMonitor): void {
    const ending = this.#history.filter(
      ({ isReplaced, untilMs }) => isReplaced && untilMs === null,
    );
    if (ending.length === 0 || !monitor.answersEverywhere) return;
    const copies = [...monitor.copiesOf(this.name).values()];
    if (copies.some((copy) => this.outdatedKeys(copy).length > 0)) return;
    for (const revision of ending) revision.untilMs = Date.now();
  }

  periods(nowMs: number): LimitPeriod[] {
    return this.#history.map(({ config, fromMs, untilMs }) => ({
      facts: factsOfConfig(config),
      fromMs,
      untilMs: untilMs ?? nowMs,
    }));
  }

  /** A message's subject in this stream; null: the stream does not select the message. */
  readonly subjectOf = (message: Published): string | null => {
    const at = Math.max(
      0,
      this.origins.findIndex(({ ledger }) => ledger.messages[message.id] === message),
    );
    const subject = this.origins[at]?.subjectOf(message) ?? message.subject;
    const selection = this.#selections[at]!;
    return selection.selects(subject) ? selection.rewritten(subject) : null;
  };

  readonly identify: Identify = (found) => {
    const { seq, timestamp, subject, payload, headers } = found;
    const [message] = this.#inputs.flatMap(({ ledger }) => ledger.identify(payload) ?? []);
    if (message === undefined) {
      const isMarker = headers.some(([name]) => name === MARKER_HEADER) && payload.length === 0;
      if (!isMarker || !this.hasMarkers) return null;
      const isFromSource = headers.some(([name]) => name === SOURCE_HEADER);
      const [storedMs, known] = [Number(timestamp) / 1e6, this.markers.get(seq)];
      // A crash may give its sequence to another.
      const readMs = known?.storedMs === storedMs ? known.readMs! : Date.now();
      this.markers.set(seq, { subject, storedMs, isFromSource, readMs });
      return undefined;
    }
    if (this.subjectOf(message) !== subject) return null;
    this.alterations.note(message, found);
    this.sizes.set(message, Math.min(this.sizes.get(message) ?? Infinity, sizeAsRead(found)));
    message.wasRead = true;
    return message;
  };

  /** Errors: usage, with the server's reason; timeout; interrupted. */
  async create(signal: AbortSignal): Promise<void> {
    try {
      await placed(() => this.#admin.createStream(forServer(this.#config)), signal);
      for (const consumer of this.consumers) await consumer.create();
    } catch (error) {
      throw apiErrorOf(error) === null || isTransient(error) ? error : this.#refusal(error);
    }
    const { config } = await withRetries(() => this.#admin.streamInfo(this.name));
    this.#confirm(this.#config, objectOf(config));
    for (const { name, sent, answer } of this.consumers)
      this.#checkKnown(sent, answer, `the consumer ${name}`);
    if (retentionOf(this.#config) === 'interest') await this.#untilInterested();
  }

  /** A replica does not store what comes before it has heard of a consumer. Errors: timeout. */
  async #untilInterested(): Promise<void> {
    const isEverywhere = async (): Promise<boolean> => {
      const absent = this.consumers.map((consumer) => consumer.absentFrom());
      return (await Promise.all(absent).catch(() => null))?.flat().length === 0;
    };
    if (await poll({ withinMs: PATIENCE_MS, everyMs: POLL_MS }, isEverywhere)) return;
    throw new LockstepError('timeout', `the consumers of ${this.name} did not reach every replica`);
  }

  /**
   * Updates run one after the other. Returns why this one is not confirmed; null: it is.
   * Errors: usage, with the server's reason.
   */
  update(changes: Json, monitor: ClusterMonitor): Promise<string | null> {
    const updated = this.#updating.then(() => {
      this.#noteOverwritten(monitor);
      return this.#update(changes);
    });
    this.#updating = updated.catch(() => undefined);
    return updated;
  }

  /** The changes that lift the limits at which it refuses messages; null: it has no such limit. */
  get lifts(): Json | null {
    const lifts = this.possibleConfigs.flatMap((config) => [...refusingLimits(config).values()]);
    if (lifts.length === 0) return null;
    return Object.fromEntries(lifts.flatMap((lift) => Object.entries(lift)));
  }

  /** An update sends the whole configuration. */
  #noteOverwritten(monitor: ClusterMonitor): void {
    for (const [server, { config }] of monitor.copiesOf(this.name)) {
      const keys = this.#neverSent(config);
      if (keys.length > 0) this.#overwritten.set(server, keys);
    }
  }

  /** A single report may come from a copy that is being rebuilt. */
  #noteReverted(monitor: ClusterMonitor): void {
    for (const [server, { config }] of monitor.copiesOf(this.name)) {
      const [keys, before] = [this.#neverSent(config), this.#changed.get(server)];
      if (keys.length > 0) this.#changed.set(server, { keys, isSure: before !== undefined });
      else if (this.#changed.delete(server) && before!.isSure)
        this.#overwritten.set(server, before!.keys);
    }
  }

  /** A copy may lag, but only with an earlier configuration. */
  #neverSent(config: Json): string[] {
    return this.#differences(config, this.#history);
  }

  #differences(reported: Json, revisions: readonly Revision[]): string[] {
    const isSized = revisions.some(({ config }) => replicasOf(config) === replicasOf(reported));
    return [...this.#nearest(reported, revisions), ...(isSized ? [] : ['num_replicas'])];
  }

  /** The keys in which a reported configuration differs from the revision that is most like it. */
  #nearest(reported: Json, revisions: readonly Revision[]): string[] {
    // A mirror takes this setting from its origin, whenever it starts or is updated.
    const inherited = (this.origin === null ? [] : this.origin.#history).map(({ config, answer }) =>
      isSet((answer ?? config)['allow_direct']),
    );
    const counts = (key: string): boolean => key !== 'mirror_direct' || new Set(inherited).size < 2;
    return revisions
      .map(({ config, answer }) => changedKeys(reported, forServer(config), answer).filter(counts))
      .sort((one, other) => one.length - other.length)[0]!;
  }

  async #update(changes: Json): Promise<string | null> {
    // An update without an answer may have happened, and some keys cannot be set back.
    const { config: sent } = this.#history.findLast(({ isRefused }) => isRefused !== true)!;
    const config = { ...sent, ...changes, name: this.name };
    const isRetry = isDeepStrictEqual(this.#history.at(-1)!.config, config);
    if (!isRetry)
      this.#history.push({ config, fromMs: Date.now(), isReplaced: false, untilMs: null });
    let answer: Json;
    try {
      answer = await this.#admin.updateStream(forServer(config));
    } catch (error) {
      if (REJECTED.includes(apiErrorOf(error))) throw this.#refusal(error);
      const latest = this.#history.at(-1)!;
      if (!isRetry) latest.isRefused = apiErrorOf(error) !== null && !isTransient(error);
      return toErrorData(error).message;
    }
    this.#history.at(-1)!.isRefused = false;
    this.#confirm(changes, objectOf(answer['config']));
    this.#config = config;
    for (const earlier of this.#history.slice(0, -1)) earlier.isReplaced = true;
    return null;
  }

  /** Notes the servers' answer to the latest configuration. Errors: usage, if they ignored a key. */
  #confirm(sent: Json, answer: Json): void {
    this.#history.at(-1)!.answer = answer;
    this.#reported = answer;
    this.#checkKnown(sent, answer, this.name);
  }

  #checkKnown(sent: Json, answer: Json, owner: string): void {
    const key = ignoredKey(sent, answer);
    if (key === undefined) return;
    const text = `nats-server ${this.#version} does not know the key "${plain(key)}"`;
    throw new LockstepError('usage', `${text} of ${plain(owner)}; correct it or leave it out`);
  }

  #refusal(error: unknown): LockstepError {
    const reason = toErrorData(error).message.replace(/^\S+ /, '');
    const text = `nats-server ${this.#version} refuses ${plain(this.name)}: ${reason}`;
    return new LockstepError('usage', text);
  }

  get #version(): string {
    return this.#admin.connection.info?.version ?? '';
  }
}
