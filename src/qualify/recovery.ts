/**
 * Waits after the faults until a stream takes its load again and all its replicas have the last
 * one. Each step forward starts the limit on progress again.
 */
import { maxOf, minOf, sumOf } from '../base/collections.js';
import { LockstepError, toErrorData } from '../base/errors.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { counted, duration, grouped, listed } from '../base/text.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { apiErrorOf } from '../nats/jetstream/requests.js';
import { POLL_MS, type ClusterMonitor } from '../testbed/monitor.js';
import { streamFacts } from '../verify/stream-facts.js';
import { Arrivals } from './arrivals.js';
import { limitOf, replicasOf } from './config.js';
import type { Published } from './ledger.js';
import { Leftovers, type ReadCopy } from './leftovers.js';
import { EXPIRY_GRACE_MS, RECORD_BYTES_MAX } from './limits.js';
import type { StallLimits } from './plan.js';
import type { Fit } from './publisher.js';
import { Room } from './room.js';
import type { TestedStream } from './stream.js';
import type { Obstacle } from './symptoms.js';
import { FINAL_AFTER_MS } from './workloads/consumer.js';
import type { Client, Seen } from './workloads/workload.js';

export interface RecoveryOptions {
  readonly admin: JetStreamAdmin;
  readonly monitor: ClusterMonitor;
  readonly stallAtMostMs: StallLimits;
  readonly signal: AbortSignal;
  /** Called with what a stream is waiting for; null: that wait is over. */
  readonly onWait?: (stream: string, seen: string | null) => void;
}

/**
 * Messages in a row. A stream that refuses one in 20 takes the first number once in four million
 * attempts. One that refuses one in 100 takes the second once in 20,000.
 */
const SERIES = { first: 300, afterRefusal: 1_000 };
/** After this many attempts that a stream took in part, one that is shorter than a series proves nothing. */
const PARTLY_TAKEN_MAX = 3;
/** Steps of a workload in a row. One that fails one in 10 takes them once in 200 attempts. */
const STEPS_IN_A_ROW = 50;
/** After a failed step, a series is this many times as long, so that no retry passes by luck. */
const AFTER_FAILED_STEP = 4;
/** A timer removes the leftovers of a fault within 150 s. Upstream: jetstream_cluster.go, cist. */
const CLEAN_UP_STALLS = 2;
/** A run waits for the end of a `max_age` up to this one. */
const AWAITED_AGE_MS = 10_000;
/** The amount of a refused load is its share. All of it has this many parts. */
const THOUSANDTHS = 1_000;

export class Recovery {
  readonly #stream: TestedStream;
  readonly #options: RecoveryOptions;
  /** Milliseconds since 1970. */
  readonly beganMs = Date.now();
  /** The servers that hold the replicas; null: they have not all caught up. */
  servers: readonly string[] | null = null;

  constructor(stream: TestedStream, options: RecoveryOptions) {
    this.#stream = stream;
    this.#options = options;
  }

  /**
   * Waits until the replicas have their settings and the load, before an update could repair them.
   * Like the other steps, it returns what stood in its way; null: nothing did.
   */
  inspect(): Promise<Obstacle | null> {
    const { origin, ledger, subjectOf } = this.#stream;
    const getsAll = origin?.mayLackMessages === false && new Room(this.#stream).tookAll;
    const newest = ledger.messages.findLast(
      (each) => each.seq !== null && subjectOf(each) !== null,
    );
    return this.#until(() => this.#orUnavailable(this.#lag(getsAll ? newest : undefined)));
  }

  /** The same for its consumers. */
  async inspectConsumers(held: Seen['held']): Promise<Obstacle[]> {
    const obstacles = this.#stream.consumers.map((consumer) =>
      this.#until(
        () => consumer.inspect(held),
        () => consumer.confirmed,
      ),
    );
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  /** Lifts the limits at which it refuses messages. */
  async lift(): Promise<Obstacle | null> {
    const { lifts } = this.#stream;
    if (lifts === null) return null;
    this.servers = null;
    return await this.#until(async () => {
      const failure = await this.#stream.update(lifts, this.#options.monitor);
      return failure === null ? null : this.#unavailable(`it takes no update (${failure})`);
    });
  }

  /**
   * Without its limits it may take what it has wrongly refused, so a sample that fits comes first.
   * So does a series, unless that could push evidence out of it or of a copy.
   */
  async loadWithinLimits(): Promise<Obstacle | null> {
    const { admin, signal } = this.#options;
    const { origin, publisher, ledger, isCopied } = this.#stream;
    if (origin !== null) return null;
    const partlyTaken: Obstacle[] = [];
    const attempt = async (): Promise<Obstacle | null> => {
      const [room, from] = [new Room(this.#stream), ledger.messages.length];
      const fit: Fit = (drafts) => room.fit(drafts, admin);
      const length = room.makesRoom || isCopied ? 0 : SERIES.first;
      const refused =
        (await publisher.sample(room.sizeMax, fit)) ??
        (await publisher.series(length, room.sizeMax, signal, fit));
      const sent = ledger.messages.slice(from);
      if (refused === null) {
        const isLucky = partlyTaken.length >= PARTLY_TAKEN_MAX && sent.length < SERIES.first;
        return isLucky ? { ...partlyTaken.at(-1)!, isFinal: true } : null;
      }
      const what = `a message of ${counted(refused.size, 'byte')} within its limits`;
      const text = `it does not take ${what} (${publisher.lastError})`;
      const obstacle = await this.#unavailable(text, { parts: ['limits'], amount: shareOf(sent) });
      if (refused.isRejected === true && sent.some(({ seq }) => seq !== null))
        partlyTaken.push(obstacle);
      return obstacle;
    };
    return await this.#until(
      () => this.#orUnavailable(attempt()),
      () => 0,
    );
  }

  /** False: its limits may refuse a step of its workloads. */
  async hasRoomForSteps(): Promise<boolean> {
    const info = await this.#options.admin.streamInfo(this.#stream.name).catch(() => null);
    return info !== null && new Room(this.#stream).takesSteps(objectOf(info['state']));
  }

  /** Its settings that had changed, until they were set again. Once it has caught up, also those of now. */
  get overwritten(): Obstacle | null {
    return outdatedOf(this.#stream.changedOn(this.servers ?? []), 'had for a time');
  }

  /** Waits until the stream takes any message. */
  open(): Promise<Obstacle | null> {
    return this.#until(() => this.#mark(1));
  }

  /** Waits until it takes a sample of its load, with each size and subject. */
  sample(): Promise<Obstacle | null> {
    return this.#untilTaken((sizeMax) => this.#stream.publisher.sample(sizeMax));
  }

  /** Waits until it takes a series that is too long for luck. */
  series(): Promise<Obstacle | null> {
    let attempts = 0;
    return this.#untilTaken((sizeMax) => {
      const length = attempts++ === 0 ? SERIES.first : SERIES.afterRefusal;
      return this.#stream.publisher.series(length, sizeMax, this.#options.signal);
    });
  }

  /** Publishes the last messages, which `catchUp` waits for. */
  mark(): Promise<Obstacle | null> {
    return this.#until(
      () => this.#mark(),
      () => 0,
    );
  }

  /** Waits until the newest message of each source has arrived, and then for the replicas. */
  async catchUpWithSources(read: ReadCopy): Promise<Obstacle | null> {
    const { admin, monitor } = this.#options;
    const { name } = this.#stream;
    const arrivals = new Arrivals(this.#stream, admin);
    const attempt = async (): Promise<Obstacle | null> => {
      this.servers = null;
      const info = await admin.streamInfo(name);
      const leader = monitor.leaderOf(name);
      if (arrivals.missing.length > 0 && leader !== null) {
        const { last_seq: last } = streamFacts(info).state;
        await arrivals.note(await read(leader, { first: arrivals.end + 1, last }), last);
      }
      const { missing, end } = arrivals;
      if (missing.length === 0) return this.#replicasAt(end, this.#serversOf(info));
      const text = `it does not get the newest message of ${listed(missing)}`;
      return { symptom: 'stuck', text };
    };
    // A further message that only pushes on the one before it is no progress.
    const progressOf = (): number =>
      arrivals.backlog + (arrivals.missing.length === 0 ? this.#stored() : 0);
    return await this.#until(() => this.#orUnavailable(attempt()), progressOf);
  }

  catchUp(): Promise<Obstacle | null> {
    const { publisher, subjectOf } = this.#stream;
    const marker = (): Published | undefined =>
      publisher.markers.findLast((message) => subjectOf(message) !== null);
    return this.#until(() => this.#orUnavailable(this.#lag(marker())));
  }

  /** Waits until one more step of each workload succeeds. */
  async steps(): Promise<Obstacle[]> {
    const obstacles = [...this.#stream.workloads].map(([name, { load }]) =>
      this.#untilStepped(name, load, () => 1),
    );
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  /** Waits until a series of steps of each workload succeeds. @param stalled  those to leave out */
  async stepSeries(stalled: readonly string[] = []): Promise<Obstacle[]> {
    const working = [...this.#stream.workloads].filter(([name]) => !stalled.includes(name));
    const obstacles = working.map(([name, { load }]) => {
      const length = load?.inARow ?? STEPS_IN_A_ROW;
      let attempts = 0;
      return this.#untilStepped(name, load, () =>
        attempts++ === 0 ? length : AFTER_FAILED_STEP * length,
      );
    });
    return (await Promise.all(obstacles)).filter((each) => each !== null);
  }

  #untilStepped(
    name: string,
    load: Client['load'],
    nextLength: () => number,
  ): Promise<Obstacle | null> {
    const attempt = async (): Promise<Obstacle | null> => {
      for (let left = nextLength(); left > 0; left--) {
        const failure = (await load?.step()) ?? null;
        if (failure !== null)
          return await this.#unavailable(`${name} fails (${failure})`, { parts: [name] });
      }
      return null;
    };
    return this.#until(attempt, () => 0);
  }

  /** Waits until only final obstacles are left of what its clients find. */
  async audit(seen: Seen, clients = this.#stream.clients): Promise<Obstacle[]> {
    const audits = clients.map(async (client) => {
      let found: Obstacle[] = [];
      const attempt = async (): Promise<Obstacle | null> => {
        try {
          found = await client.audit(seen);
        } catch (error) {
          if (!(error instanceof LockstepError)) throw error;
          found = [await this.#unavailable(error.message)];
        }
        return found.find(({ isFinal }) => isFinal !== true) ?? null;
      };
      const first = await this.#until(attempt, () => client.confirmed);
      const at = found.findIndex(({ isFinal }) => isFinal !== true);
      return first === null ? found : found.with(at, first);
    });
    return (await Promise.all(audits)).flat();
  }

  /** What its clients have proved, where a stream does not work well enough to wait for more. */
  async proofs(seen: Seen, clients = this.#stream.clients): Promise<Obstacle[]> {
    const audits = clients.map(async (client) => {
      const attempt = (): Promise<Obstacle[]> =>
        Promise.resolve(client.audit(seen)).catch((error: unknown) => {
          if (!(error instanceof LockstepError)) throw error;
          return [];
        });
      const found = await attempt();
      if (found.every(({ isFinal }) => isFinal)) return found;
      await passes(FINAL_AFTER_MS + POLL_MS, this.#options.signal);
      return (await attempt()).filter(({ isFinal }) => isFinal);
    });
    return (await Promise.all(audits)).flat();
  }

  /** Waits until a short `max_age` has emptied it, with no new message that could start its timer. Its last sequence stays. */
  async expire(): Promise<Obstacle | null> {
    const { name, origin, ledger, possibleConfigs, hasMarkers, workloads } = this.#stream;
    const ageMs = maxOf(possibleConfigs.map((each) => limitOf(each, 'max_age') / 1e6));
    if (ageMs > AWAITED_AGE_MS || hasMarkers || workloads.has('timeToLive')) return null;
    const end = origin === null ? maxOf(ledger.acknowledged) : 0;
    const attempt = (): Promise<Obstacle | null> => {
      const all = this.#options.monitor.copiesOf(name);
      const copies = [...all].filter(([, copy]) => copy.messages);
      const amount = sumOf(copies, ([, { messages }]) => messages);
      const where = listed(copies.map(([server]) => server));
      const text = `without new messages, it keeps some beyond its max_age on ${where}`;
      return Promise.resolve(
        amount === 0
          ? this.#behind(end, [...all.keys()])
          : { symptom: 'lingering', amount, parts: ['max_age'], text },
      );
    };
    return await this.#until(attempt, () => 0, ageMs + EXPIRY_GRACE_MS);
  }

  /** Waits until the stream has removed what it must not keep, on every replica. */
  async cleanUp(seen: Seen, read: ReadCopy): Promise<Obstacle | null> {
    const { admin, monitor, stallAtMostMs } = this.#options;
    const { servers } = this;
    if (servers === null || this.#stream.hasLeftovers) return null;
    const leftovers = new Leftovers(this.#stream, seen, { admin, monitor, servers, read });
    const obstacle = await this.#until(
      () => this.#orUnavailable(leftovers.find()),
      () => -leftovers.total,
      CLEAN_UP_STALLS * stallAtMostMs.copies,
    );
    this.#stream.hasLeftovers = obstacle !== null;
    return obstacle;
  }

  /** A part of the load that it takes is no progress, since more would follow. */
  #untilTaken(publish: (sizeMax: number) => Promise<Published | null>): Promise<Obstacle | null> {
    const { publisher, config, ledger } = this.#stream;
    const from = ledger.messages.length;
    const room = numberOf(config['max_bytes']);
    const attempt = async (): Promise<Obstacle | null> => {
      const refused = await publish(room > 0 ? room - RECORD_BYTES_MAX : Infinity);
      if (refused === null) return null;
      const what = `its load, such as a message of ${counted(refused.size, 'byte')}`;
      const text = `it does not take ${what} (${publisher.lastError})`;
      return await this.#unavailable(text, {
        parts: ['load'],
        amount: shareOf(ledger.messages.slice(from)),
      });
    };
    return this.#until(attempt, () => 0);
  }

  async #mark(subjects?: number): Promise<Obstacle | null> {
    const { publisher } = this.#stream;
    if (await publisher.mark(subjects)) return null;
    return await this.#unavailable(`it takes no messages (${publisher.lastError})`);
  }

  /** @param marker  the message that its replicas need. Unset: what the leader has, or nothing for a mirror. */
  async #lag(marker: Published | undefined): Promise<Obstacle | null> {
    const { admin } = this.#options;
    const { name, origin } = this.#stream;
    this.servers = null;
    const info = await admin.streamInfo(name);
    const servers = this.#serversOf(info);
    const miscounted = this.#miscounted(servers);
    if (miscounted !== null) return miscounted;
    const { state, reported } = streamFacts(info);
    if (marker === undefined)
      return this.#replicasAt(origin === null ? state.last_seq : 0, servers);
    // A mirror that shifts its sequences stores the marker too early. The comparison shows that.
    const newest =
      state.last_seq < marker.seq! && (await admin.messageAt(name, state.last_seq || 1));
    const hasMarker = newest && this.#stream.ledger.identify(newest.payload) === marker;
    const end = hasMarker ? state.last_seq : marker.seq!;
    const obstacle = this.#replicasAt(
      state.last_seq >= end && this.#hasSkipped(end) ? 0 : end,
      servers,
    );
    if (obstacle === null || origin === null || state.last_seq >= end) return obstacle;
    const reports = `lag ${reported?.lag ?? 'unknown'} and ${reported?.error ?? 'no error'}`;
    const text = `it stays at ${grouped(state.last_seq)} of ${grouped(end)}, with ${reports}`;
    return { symptom: 'stuck', text };
  }

  /** Notes the servers once they all have this sequence. Other settings do not keep them from being read. */
  #replicasAt(end: number, servers: readonly string[]): Obstacle | null {
    const obstacle =
      this.#behind(end, servers) ?? this.#miscounted(servers) ?? this.#absent(servers);
    if (obstacle !== null) return obstacle;
    this.servers = servers;
    return this.#outdated(servers);
  }

  #absent(servers: readonly string[]): Obstacle | null {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    const absent = servers.filter((server) => !copies.has(server));
    const text = `it has no copy on ${listed(absent)}`;
    return absent.length === 0 ? null : { symptom: 'behind', amount: absent.length, text };
  }

  #behind(end: number, servers: readonly string[]): Obstacle | null {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    const behind = servers.filter((server) => (copies.get(server)?.last ?? 0) < end);
    if (behind.length === 0) return null;
    const least = minOf(behind.map((server) => copies.get(server)?.last ?? 0));
    const stay = behind.length === 1 ? 'stays' : 'stay';
    const text = `${listed(behind)} ${stay} at ${grouped(least)} of ${grouped(end)}`;
    return { symptom: 'behind', amount: behind.length, text };
  }

  /**
   * Whether a mirror is empty and was never seen to store its last message. Its leader then skips
   * what has expired in the origin, and tells the followers only with the next message.
   */
  #hasSkipped(end: number): boolean {
    const { name, origin, watch } = this.#stream;
    const copies = [...this.#options.monitor.copiesOf(name).values()];
    const seen = [...watch.sightings.values()].flat().filter(({ last }) => last >= end);
    return (
      origin !== null && seen.length > 0 && [...copies, ...seen].every(({ messages }) => !messages)
    );
  }

  #serversOf(info: Json): string[] {
    const { leader, followers } = placementOf(info);
    const first = leader ?? this.#options.monitor.leaderOf(this.#stream.name);
    // Without a leader, the followers may name every server.
    return [...new Set([first, ...followers.map(({ server }) => server)])]
      .filter((server) => server !== null)
      .sort();
  }

  #miscounted(servers: readonly string[]): Obstacle | null {
    const replicas = this.#stream.possibleConfigs.map(replicasOf);
    if (replicas.includes(servers.length)) return null;
    const text = `it has ${counted(servers.length, 'replica')} instead of ${replicas.at(-1)!}`;
    return { symptom: 'behind', text };
  }

  #outdated(servers: readonly string[]): Obstacle | null {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    const keys = servers.map(
      (server) => [server, this.#stream.outdatedKeys(copies.get(server)!)] as const,
    );
    return outdatedOf(new Map(keys.filter(([, own]) => own.length > 0)), 'has');
  }

  #orUnavailable(attempt: Promise<Obstacle | null>): Promise<Obstacle | null> {
    return attempt.catch((error: unknown) => this.#unavailable(toErrorData(error).message));
  }

  /** @param extent  by default all, because no later step can succeed */
  async #unavailable(
    text: string,
    extent: Pick<Obstacle, 'parts' | 'amount'> = {
      parts: ['requests', 'load', ...this.#stream.workloads.keys()],
      amount: THOUSANDTHS,
    },
  ): Promise<Obstacle> {
    const { admin, monitor } = this.#options;
    const { name } = this.#stream;
    const error = await admin.streamInfo(name).then(() => null, apiErrorOf);
    const hasNoCopy = monitor.answersEverywhere && monitor.copiesOf(name).size === 0;
    if (error !== API_ERROR.streamNotFound && !hasNoCopy)
      return { symptom: 'unavailable', ...extent, text };
    const last = grouped(monitor.furthest(name).last);
    return { symptom: 'vanished', text: `no server has it; it had reached ${last}` };
  }

  readonly #stored = (): number =>
    sumOf([...this.#options.monitor.copiesOf(this.#stream.name).values()], ({ last }) => last);

  /**
   * Errors: interrupted.
   *
   * @param timerMs  replaces the stream's limit, for what only a slow timer of the servers does
   */
  async #until(
    attempt: () => Promise<Obstacle | null>,
    progressOf = this.#stored,
    timerMs?: number,
  ): Promise<Obstacle | null> {
    const { monitor, signal, onWait, stallAtMostMs: limits } = this.#options;
    const stream = this.#stream;
    const stallAtMostMs = timerMs ?? (stream.origin === null ? limits.others : limits.copies);
    const now = (): number => performance.now() - monitor.lateMs;
    let best = { progress: -Infinity, atMs: now() };
    let longestMs = 0;
    for (;;) {
      const startedMs = now();
      longestMs = Math.max(longestMs, startedMs - best.atMs);
      const obstacle = await attempt();
      onWait?.(stream.name, obstacle?.isFinal === true ? null : (obstacle?.text ?? null));
      if (obstacle?.isFinal === true) return obstacle;
      if (obstacle === null) {
        if (timerMs === undefined) stream.stallMs = Math.max(stream.stallMs, longestMs);
        return null;
      }
      const progress = progressOf();
      if (progress > best.progress) best = { progress, atMs: now() };
      if (startedMs > best.atMs + stallAtMostMs) {
        onWait?.(stream.name, null);
        return { ...obstacle, text: `after ${duration(stallAtMostMs)} ${obstacle.text}` };
      }
      await passes(POLL_MS, signal);
      refuseIfEnded(signal);
    }
  }
}

/** The thousandths of these messages that were not acknowledged. */
function shareOf(sent: readonly Published[]): number {
  return Math.ceil((THOUSANDTHS * sent.filter(({ seq }) => seq === null).length) / sent.length);
}

/** @param keys  by server */
function outdatedOf(keys: ReadonlyMap<string, readonly string[]>, verb: string): Obstacle | null {
  if (keys.size === 0) return null;
  const parts = [...new Set([...keys.values()].flat())].map(plain);
  const names = listed(parts);
  const text = `its copy on ${listed([...keys.keys()])} ${verb} other settings than were set: ${names}`;
  return { symptom: 'outdated', amount: keys.size, parts, text };
}
