/** One stream of a run: its clients, and the messages that it should hold. */
import { getOrInsert, maxOf, minOf } from '../base/collections.js';
import { LockstepError, toErrorData } from '../base/errors.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { poll } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { adviceOn } from '../nats/jetstream/config-advice.js';
import { placed } from '../nats/jetstream/placement.js';
import { apiErrorOf, isTransient } from '../nats/jetstream/requests.js';
import { PATIENCE_MS, withRetries } from '../nats/jetstream/retry.js';
import { POLL_MS, type ClusterMonitor } from '../testbed/monitor.js';
import type { Selection } from '../verify/selection.js';
import { Alterations } from './alterations.js';
import type { Backlog } from './backlog.js';
import {
  factsOfConfigs,
  forServer,
  FULL,
  ignoredKey,
  hasSources,
  inputsOf,
  isQueue,
  isScaled,
  refusingLimits,
  retentionOf,
  selectionOf,
} from './config.js';
import type { StreamConfig } from './config.js';
import type { Created } from './defaults.js';
import { forgettingRules } from './forgetting.js';
import {
  bytesAsRead,
  hasTtl,
  Ledger,
  MARKER_HEADER,
  sizeAsRead,
  SOURCE_HEADER,
  type Found,
  type Identify,
  type Published,
} from './ledger.js';
import {
  EXPIRY_GRACE_MS,
  markerLivesMs,
  removesMessages,
  writesMarkers,
  type LimitPeriod,
} from './limits.js';
import { Places, type PlaceRules } from './places.js';
import type { StreamPlan } from './plan.js';
import { Publisher } from './publisher.js';
import { firstMarkerMs, mayHaveAged, mayHaveOverflowed, mayLeaveMarker } from './reach.js';
import type { Filling } from './refill.js';
import { Revisions } from './revisions.js';
import { THOUSANDTHS, type Obstacle } from './symptoms.js';
import { StreamWatch } from './watch.js';
import { TestedConsumer } from './workloads/consumer.js';
import { WORKLOADS, type WorkloadName } from './workloads/list.js';
import { recorded } from './workloads/load.js';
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
  /** As `bytesAsRead`. */
  readonly bytes?: number;
  /** When it was first read. */
  readonly readMs?: number;
}

export interface StreamOptions extends Pick<
  Context,
  'admin' | 'prng' | 'inventory' | 'disturbances' | 'streamNames'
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
  /** Those of each workload. */
  readonly steps = new Map<WorkloadName, Attempt[]>();
  /** The attempts at each update, by its changes. */
  readonly updates = new Map<string, Attempt[]>();
  readonly revisions: Revisions;
  readonly watch: StreamWatch;
  readonly alterations: Alterations;
  readonly places: Places;
  readonly refetchRule: Context['refetchRule'];
  /** Of each message that was read, with its headers. */
  readonly sizes = new Map<Published, number>();
  readonly fillBlocks: number;
  /** Null: no block was filled. */
  filling: Filling | null = null;
  readonly isCopied: boolean;
  /** Its longest wait without progress after the faults, of those that ended well. */
  stallMs = 0;
  /** It did not remove something in time, so later readings wait only briefly for that. */
  hasLeftovers = false;
  /** Topics for the line `not tested:` that only the run itself knows. */
  readonly untested: string[] = [];
  /** Whether a reading has required a delete marker of it. */
  hadDueMarker = false;
  /** The requests that kept failing between two upgrades, and the followers that did not keep up. */
  readonly mixedStalls: Obstacle[] = [];
  /** What its workers keep through the faults, until its first reading. */
  backlog: Backlog | null = null;
  /** Set once the servers have rejected an update that changes nothing. */
  selfRejection: Obstacle | null = null;
  /** It and its consumers. */
  readonly created: Created[] = [];
  /** The delete markers that were read, by sequence. */
  readonly markers = new Map<number, Marker>();
  readonly #mayForget: PlaceRules['mayForget'];
  readonly #admin: JetStreamAdmin;
  /** One for each origin, or for its publisher. */
  readonly #selections: readonly Selection[];
  /** The subjects of its messages, each with those that can expire first, and how many of each ledger that covers. */
  readonly #subjects = new Map<string | null, Published[]>();
  readonly #listed = new Map<Ledger, number>();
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
    this.alterations = new Alterations(
      !hasSources(config),
      shared.disturbances,
      origin?.alterations,
      () => markerLivesMs(this.periods(Infinity), null),
    );
    this.#admin = admin;
    const { mayForget, mayForgetAck } = forgettingRules(this, shared.disturbances);
    this.#mayForget = mayForget;
    const acknowledged = hasSources(config) ? null : this.ledger.acknowledged;
    this.places = new Places({ acknowledged, mayForget });
    this.refetchRule = () => {
      const { disturbances } = shared;
      const { mayCopyAgain, watch } = this;
      return (fromMs, untilMs) =>
        hasSources(config) &&
        (mayForget(fromMs, untilMs) ||
          (mayCopyAgain && disturbances.mayHaveRecovered(fromMs, untilMs, watch.electionsMs)));
    };
    this.#selections =
      origin === null ? [selectionOf(config)] : inputsOf(config).map(({ selection }) => selection);
    this.revisions = new Revisions(config, origin?.revisions ?? null);
    const contextOf = (label: string): Context => ({
      ...shared,
      stream: this.name,
      configs: () => this.revisions.configs,
      created: () => this.created[0]?.answer ?? {},
      periods: () => this.periods(Infinity),
      prng: prng.fork(label),
      ledger: this.ledger,
      publisher: this.publisher,
      mark: () => Promise.all(this.#inputs.map(({ publisher }) => publisher.mark())),
      identify: this.identify,
      subjectOf: this.subjectOf,
      consumers: () => this.consumers,
      mayForgetAck,
      releasedMs: this.releasedMs,
      mayLackMessages: () => this.mayLackMessages,
      mayHaveReachedLimits: () => [this, ...this.origins].some((each) => each.mayHaveReachedLimits),
      refetchRule: this.refetchRule,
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

  readonly releasedMs = (seq: number, message: Published | null): number =>
    minOf(this.clients.map((client) => client.releasedMs?.(seq, message) ?? Infinity));

  readonly goneMs = (seq: number, message: Published): number =>
    minOf(this.clients.map((client) => client.goneMs?.(seq, message) ?? Infinity));

  /** The latest configuration that the servers confirmed. */
  get config(): StreamConfig {
    return this.revisions.confirmed;
  }

  /** Whether it, or a stream that it copies, writes delete markers. */
  get hasMarkers(): boolean {
    return [this, ...this.origins].some((stream) => stream.periods(0).some(writesMarkers));
  }

  /** Whether one can have been written by now. That takes a message which has expired. */
  get mayHoldMarkers(): boolean {
    if (!this.hasMarkers) return false;
    const isRead = [this, ...this.origins].some(({ markers }) => markers.size > 0);
    return isRead || this.sent.some(this.isMarked);
  }

  /** Until then it has held none. Infinite: that is still so. */
  get markersFromMs(): number {
    if (!this.mayHoldMarkers) return Infinity;
    const all = [this, ...this.origins];
    const readMs = all.flatMap(({ markers }) =>
      Array.from(markers.values(), ({ storedMs }) => storedMs),
    );
    const periods = all.flatMap((each) => each.periods(Date.now()));
    return Math.min(firstMarkerMs(periods, this.sent), minOf(readMs));
  }

  /** Tells whether a delete marker can have followed a message by now, here or in a stream that it copies. */
  get isMarked(): (message: Published) => boolean {
    const periods = [this, ...this.origins].flatMap((each) => each.periods(Date.now()));
    return (message) => mayLeaveMarker(periods, message);
  }

  /** Whether its own `max_age` can have removed a message while it wrote markers. */
  get mayHaveMarkedByAge(): boolean {
    return mayHaveAged(this.periods(Date.now()).filter(writesMarkers), this.sent);
  }

  /** For a mirror: the sequences of its origin's markers that its filter excludes. */
  get excludedMarkers(): Set<number> {
    const read = [...(this.origin?.markers.keys() ?? [])];
    return new Set(read.filter((seq) => this.#mirroredMarker(seq)?.subject === null));
  }

  /** The markers that were read, for a mirror also in its origin. */
  get knownMarkers(): Map<number, Pick<Marker, 'subject' | 'bytes'>> {
    const copied = [...(this.origin?.markers.keys() ?? [])].flatMap((seq) => {
      const subject = this.#mirroredMarker(seq)?.subject ?? null;
      return subject === null ? [] : [[seq, { subject }] as const];
    });
    return new Map([...copied, ...this.markers]);
  }

  /** For a mirror: the marker that was read in its origin, with its subject here. That is null if its filter excludes it. */
  #mirroredMarker(seq: number): { subject: string | null; storedMs: number } | undefined {
    const marker = hasSources(this.config) ? undefined : this.origin?.markers.get(seq);
    if (marker === undefined) return undefined;
    const { subject, storedMs } = marker;
    const selection = this.#selections[0]!;
    return { subject: selection.selects(subject) ? selection.rewritten(subject) : null, storedMs };
  }

  /** Whether it writes delete markers itself. */
  get ownsMarkers(): boolean {
    return this.periods(0).some(writesMarkers);
  }

  /** The sequences of its own delete markers whose time is over. A copy may keep those of its origin. */
  get expiredMarkers(): number[] {
    if (!this.ownsMarkers) return [];
    const [periods, dueMs] = [this.periods(Infinity), Date.now() - EXPIRY_GRACE_MS];
    return [...this.markers].flatMap(([seq, { storedMs, isFromSource }]) =>
      storedMs + maxOf(markerLivesMs(periods, storedMs)) < dueMs && isFromSource !== true
        ? seq
        : [],
    );
  }

  /** The features by which findings are grouped: `mirror, 1 replica, max_msg_size`. */
  get traits(): string {
    const { configs, fewestReplicas } = this.revisions;
    const size = isScaled(configs) ? 'scaled' : fewestReplicas === 1 ? '1 replica' : 'replicated';
    const markers = this.hasMarkers ? ', delete markers' : '';
    if (this.origin === null)
      return `${KINDS[retentionOf(this.config)] ?? 'stream'}, ${size}${markers}`;
    if (hasSources(this.config)) return `sources, ${size}`;
    const limits = configs.flatMap((config) => [...refusingLimits(config).keys()]);
    // A full mirror refuses every message, so that limit is the one that counts.
    const limit = limits.find((each) => each === FULL) ?? limits[0];
    return `mirror, ${size}${limit === undefined ? '' : `, ${limit}`}`;
  }

  /** Whether it, or a stream that it copies, has a limit or a client that removes messages. */
  get canRemove(): boolean {
    return [this, ...this.origins].some(
      (stream) => stream.periods(0).some(removesMessages) || stream.#hasRemovingClient,
    );
  }

  /** Whether one of those can have removed a message so far. */
  get mayLackMessages(): boolean {
    return [this, ...this.origins].some((stream) => stream.#mayHaveRemoved);
  }

  /** Whether it can have removed a message of a source, and so fetch it again. Copied markers and messages of workloads can remove some. */
  get mayCopyAgain(): boolean {
    return (
      hasSources(this.config) &&
      (this.#mayHaveRemoved ||
        this.hasMarkers ||
        this.origins.some(({ workloads }) => workloads.size > 0))
    );
  }

  get #mayHaveRemoved(): boolean {
    return this.#hasRemovingClient || this.mayHaveReachedLimits;
  }

  /** Whether one of its own limits can have removed a message so far. */
  get mayHaveReachedLimits(): boolean {
    const { sent, subjectOf, isMarked } = this;
    return this.mayHaveAged || mayHaveOverflowed(this.periods(Infinity), sent, subjectOf, isMarked);
  }

  get mayHaveAged(): boolean {
    return mayHaveAged(this.periods(Date.now()), this.sent);
  }

  get #hasRemovingClient(): boolean {
    return this.clients.some((client) => 'releasedMs' in client);
  }

  /** What was published to it, or to any stream that it copies. */
  get sent(): Published[] {
    return this.#inputs.flatMap(({ ledger }) => ledger.messages);
  }

  /**
   * Whether its messages have to be read as they come, and it can take a consumer for that.
   *
   * @param updates  the changes that are still to come
   */
  needsTail(updates: readonly Json[]): boolean {
    const configs = [{}, ...updates].map((changes) => ({ ...this.config, ...changes }));
    const isFree = (config: Json): boolean =>
      !isQueue(config) && numberOf(config['max_consumers']) <= 0;
    const removes = factsOfConfigs(configs).some((facts) => removesMessages({ facts }));
    return configs.every(isFree) && (removes || this.canRemove);
  }

  /** Call it after each poll. */
  observe(monitor: ClusterMonitor): void {
    this.watch.observe(monitor);
    void this.watch.ask(monitor, this.canRemove);
    this.revisions.observe(monitor);
  }

  periods(nowMs: number): LimitPeriod[] {
    return this.revisions.periods(nowMs);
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

  /** Of the messages that have this subject here, those that can expire first. Empty: none was sent. */
  #firstOn(subject: string): readonly Published[] {
    for (const { ledger } of this.#inputs) {
      for (const message of ledger.messages.slice(this.#listed.get(ledger))) {
        const own = getOrInsert(this.#subjects, this.subjectOf(message), () => []);
        const isFirst = (each: Published): boolean =>
          message.sentMs < each.sentMs || hasTtl(message) !== hasTtl(each);
        if (own.every(isFirst)) own.push(message);
      }
      this.#listed.set(ledger, ledger.messages.length);
    }
    return this.#subjects.get(subject) ?? [];
  }

  readonly identify: Identify = (found) => {
    const { seq, subject, payload, headers } = found;
    const isMarker = payload.length === 0 && headers.some(([name]) => name === MARKER_HEADER);
    if (isMarker && this.hasMarkers) return this.#noteMarker(found) ? undefined : null;
    const [message] = this.#inputs.flatMap(({ ledger }) => ledger.identify(payload) ?? []);
    if (message === undefined || this.subjectOf(message) !== subject) {
      this.alterations.noteUnpublished(found);
      return null;
    }
    this.alterations.note(message, found);
    this.places.note(seq, message, Date.now());
    this.sizes.set(message, Math.min(this.sizes.get(message) ?? Infinity, sizeAsRead(found)));
    message.wasRead = true;
    message.storedMs = Math.min(message.storedMs ?? Infinity, Number(found.timestamp) / 1e6);
    return message;
  };

  /** False: no marker can have this sequence and subject. */
  #noteMarker(found: Found): boolean {
    const { seq, timestamp, subject, headers } = found;
    const isTaken = !hasSources(this.config) && this.ledger.acknowledged.has(seq);
    const firsts = this.#firstOn(subject);
    // Released servers write one only at an expiry, but they know other reasons.
    const isOfClient =
      !headers.some(([name, reason]) => name === MARKER_HEADER && reason === 'MaxAge') &&
      [this, ...this.origins].some((each) => each.#hasRemovingClient);
    if (isTaken || !(isOfClient ? firsts.length > 0 : firsts.some(this.isMarked))) return false;
    const isFromSource = headers.some(([name]) => name === SOURCE_HEADER);
    const [storedMs, known] = [Number(timestamp) / 1e6, this.markers.get(seq)];
    const mirrored = this.#mirroredMarker(seq);
    const isMoved = mirrored !== undefined && mirrored.subject !== subject;
    // A crash may give its sequence to another.
    if (isMoved && (mirrored.storedMs === storedMs || !this.origin!.#mayForget(0, Infinity)))
      return false;
    const readMs = known?.storedMs === storedMs ? known.readMs! : Date.now();
    this.markers.set(seq, { subject, storedMs, isFromSource, bytes: bytesAsRead(found), readMs });
    this.places.note(seq, subject, Date.now());
    return true;
  }

  /** Errors: usage, with the server's reason, and for a consumer its path `within` the stream; timeout; interrupted. */
  async create(signal: AbortSignal): Promise<void> {
    const refuse = (consumer?: TestedConsumer) => (error: unknown) => {
      throw apiErrorOf(error) === null || isTransient(error)
        ? error
        : this.#refusal(error, consumer);
    };
    await placed(() => this.#admin.createStream(forServer(this.config)), signal).catch(refuse());
    for (const consumer of this.consumers) await consumer.settings.create().catch(refuse(consumer));
    const { config } = await withRetries(() => this.#admin.streamInfo(this.name));
    this.#confirm(this.config, objectOf(config));
    this.#noteCreated(objectOf(config));
    for (const consumer of this.consumers) {
      this.#checkKnown(consumer.settings.sent, consumer.settings.answer, consumer);
      this.#noteCreated(consumer.settings.answer, consumer);
    }
    if (retentionOf(this.config) === 'interest') await this.#untilInterested();
  }

  /** The defaults of a consumer depend on its stream, and those of a copy on its origins. */
  #noteCreated(answer: Json, consumer?: TestedConsumer): void {
    const configs = [this, ...this.origins].map(({ config }) => config);
    const request = JSON.stringify([configs, consumer?.settings.plan.config]);
    this.created.push({ stream: this.name, consumer: consumer?.name ?? null, request, answer });
  }

  /** A replica does not store what comes before it has heard of a consumer. Errors: timeout. */
  async #untilInterested(): Promise<void> {
    const isEverywhere = async (): Promise<boolean> => {
      const absent = this.consumers.map((consumer) => consumer.checks.absentFrom());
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
      this.revisions.noteOverwritten(monitor);
      const attempts = getOrInsert(this.updates, JSON.stringify(changes), () => []);
      return recorded(() => this.#update(changes), attempts);
    });
    this.#updating = updated.catch(() => undefined);
    return updated;
  }

  async #update(changes: Json): Promise<string | null> {
    const { hasOpenUpdate } = this.revisions;
    const { config, isRetry } = this.revisions.send(changes);
    let answer: Json;
    try {
      answer = await this.#admin.updateStream(forServer(config));
    } catch (error) {
      if (REJECTED.includes(apiErrorOf(error))) {
        if (hasOpenUpdate || !(await this.#rejectsItself())) throw this.#refusal(error);
        const text = `the servers reject its unchanged configuration (${toErrorData(error).message})`;
        this.selfRejection = {
          symptom: 'unavailable',
          amount: THOUSANDTHS,
          parts: ['updates'],
          text,
        };
      }
      if (!isRetry && apiErrorOf(error) !== null && !isTransient(error)) this.revisions.refuse();
      return toErrorData(error).message;
    }
    this.#confirm(changes, objectOf(answer['config']));
    return null;
  }

  /** If the servers also reject the configuration that they have confirmed, no change is to blame. */
  async #rejectsItself(): Promise<boolean> {
    const error = await this.#admin
      .updateStream(forServer(this.config))
      .then(() => null, apiErrorOf);
    return REJECTED.includes(error);
  }

  /** Errors: usage, if the servers ignored a key. */
  #confirm(sent: Json, answer: Json): void {
    this.revisions.confirm(answer);
    this.#checkKnown(sent, answer);
  }

  #checkKnown(sent: Json, answer: Json, consumer?: TestedConsumer): void {
    const key = ignoredKey(sent, answer);
    if (key === undefined) return;
    const advice = consumer === undefined ? adviceOn({ [key]: sent[key] }) : null;
    const remedy = advice ?? 'correct it or leave it out';
    throw this.#usageError(`ignores the key "${plain(key)}" of`, `; ${remedy}`, consumer);
  }

  #refusal(error: unknown, consumer?: TestedConsumer): LockstepError {
    const reason = toErrorData(error).message.replace(/^\S+ /, '');
    return this.#usageError('refuses', `: ${reason}`, consumer);
  }

  /** The name of the stream or its consumer stands between the two texts. */
  #usageError(before: string, after: string, consumer?: TestedConsumer): LockstepError {
    const version = this.#admin.connection.info?.version ?? '';
    const owner = consumer ? `the consumer ${consumer.name} of ${this.name}` : this.name;
    const within = consumer ? `.consumers[${this.consumers.indexOf(consumer)}]` : '';
    const text = `nats-server ${version} ${before} ${plain(owner)}${after}`;
    return new LockstepError('usage', text, { within });
  }
}
