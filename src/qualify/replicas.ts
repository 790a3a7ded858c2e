/**
 * Waits after the faults until all replicas of a stream have its last message and its settings, and have
 * removed what they must not keep. Each wait returns what stood in its way; null: nothing did.
 */
import { maxOf, minOf, sumOf } from '../base/collections.js';
import { LockstepError } from '../base/errors.js';
import type { Json } from '../base/json.js';
import { plain } from '../base/one-line.js';
import { counted, grouped, listed } from '../base/text.js';
import { placementOf } from '../nats/jetstream/descriptions.js';
import { withRetries } from '../nats/jetstream/retry.js';
import { streamFacts } from '../verify/stream-facts.js';
import { Arrivals } from './arrivals.js';
import { isQueue, isSet, limitOf, replicasOf } from './config.js';
import { flawOfEmptied } from './emptied.js';
import type { Published } from './ledger.js';
import { Leftovers, together, type ReadCopy } from './leftovers.js';
import { EXPIRY_GRACE_MS } from './limits.js';
import { Room } from './room.js';
import { StallWatch, type RecoveryOptions } from './stall-watch.js';
import type { TestedStream } from './stream.js';
import { behindBy, countedParts, type Obstacle } from './symptoms.js';
import { SKIPPABLE } from './untested.js';
import type { Seen } from './workloads/workload.js';

/** A timer removes the leftovers of a fault within 150 s. Upstream: jetstream_cluster.go, cist. */
const CLEAN_UP_STALLS = 2;
/** A run waits for the end of a `max_age` up to this one. */
const AWAITED_AGE_MS = 10_000;
/** A mirror has to reach one of this many newest messages of its origin. */
const AWAITED_MAX = 20;

export class Replicas {
  /** The servers that hold the replicas; null: they have not all caught up. */
  servers: readonly string[] | null = null;
  readonly #stream: TestedStream;
  readonly #options: RecoveryOptions;
  readonly #watch: StallWatch;

  constructor(stream: TestedStream, options: RecoveryOptions) {
    this.#stream = stream;
    this.#options = options;
    this.#watch = new StallWatch(stream, options);
  }

  /** Waits until they have their settings and the load, before an update could repair them. */
  inspect(): Promise<Obstacle | null> {
    const { origin, ledger, subjectOf } = this.#stream;
    const getsAll = origin !== null && new Room(this.#stream).tookAll;
    const stored = ledger.messages.filter((each) => each.seq !== null && subjectOf(each) !== null);
    const newest = getsAll ? stored.slice(-AWAITED_MAX) : [];
    const attempt = async (): Promise<Obstacle | null> =>
      this.#lag(await this.#lastInOrigin(newest));
    return this.#watch.until(
      () => this.#watch.orUnavailable(attempt()),
      this.#watch.towards(newest.at(-1)?.seq),
    );
  }

  /** The last of these messages that its origin still gives out. */
  async #lastInOrigin(messages: readonly Published[]): Promise<Published | undefined> {
    const { origin } = this.#stream;
    if (origin?.mayLackMessages !== true) return messages.at(-1);
    const holds = async ({ seq }: Published): Promise<boolean> =>
      (await withRetries(() => this.#options.admin.messageAt(origin.name, seq!))) !== null;
    try {
      for (const message of messages.toReversed()) if (await holds(message)) return message;
    } catch (error) {
      // That is for the check of the origin to report.
      if (!(error instanceof LockstepError)) throw error;
      this.#stream.untested.push(SKIPPABLE.contentWithinLimits);
    }
    return undefined;
  }

  /** The settings that had changed, until they were set again. Once it has caught up, also those of now. */
  get overwritten(): Obstacle | null {
    return outdatedOf(this.#stream.revisions.changedOn(this.servers ?? []), 'had for a time');
  }

  /** Once it has caught up: the replicas that lack the latest update now. */
  get outdated(): Obstacle | null {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    const keys = [...copies]
      .filter(([server]) => this.servers?.includes(server))
      .map(([server, copy]) => [server, this.#stream.revisions.outdatedKeys(copy)] as const);
    return outdatedOf(new Map(keys.filter(([, own]) => own.length > 0)), 'has');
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
        const markers = new Map<number, string>();
        const held = await read(leader, { first: arrivals.end + 1, last }, markers);
        await arrivals.note(held, last, markers.size);
      }
      const { missing, end } = arrivals;
      if (missing.length === 0) return this.#replicasAt(end, this.#serversOf(info));
      const text = `it does not get the newest message of ${listed(missing)}`;
      const extent = { parts: ['sources', 'messages'], amounts: { messages: arrivals.lacking } };
      return { symptom: 'stuck', amount: missing.length, ...extent, text };
    };
    // A further message that only pushes on the one before it is no progress.
    const progressOf = (): number =>
      arrivals.backlog + (arrivals.missing.length === 0 ? this.#watch.stored(arrivals.end) : 0);
    return await this.#watch.until(() => this.#watch.orUnavailable(attempt()), progressOf);
  }

  catchUp(): Promise<Obstacle | null> {
    const { publisher, subjectOf } = this.#stream;
    const marker = (): Published | undefined =>
      publisher.markers.findLast((message) => subjectOf(message) !== null);
    return this.#watch.until(
      () => this.#watch.orUnavailable(this.#lag(marker())),
      this.#watch.towards(marker()?.seq),
    );
  }

  /** Waits until a short `max_age` has emptied it, with no new message that could start its timer. Its last sequence stays. */
  async expire(): Promise<Obstacle | null> {
    const { name, origin, ledger, revisions, markers, workloads, untested } = this.#stream;
    const ageMs = maxOf(revisions.possible.map((each) => limitOf(each, 'max_age') / 1e6));
    const writesMarkers = revisions.possible.some((each) =>
      isSet(each['subject_delete_marker_ttl']),
    );
    if (ageMs > AWAITED_AGE_MS || writesMarkers || workloads.has('timeToLive')) return null;
    const skip = (): null => {
      untested.push(SKIPPABLE.expiry);
      return null;
    };
    if (this.#stream.mayHaveMarkedByAge || markers.size > 0) return skip();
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
    const lastOf = (): number => this.#options.monitor.furthest(name).last;
    const before = this.#stream.hasMarkers ? lastOf() : Infinity;
    const obstacle = await this.#watch.until(attempt, () => 0, ageMs + EXPIRY_GRACE_MS);
    // The first markers of its origin may have come meanwhile.
    return obstacle !== null && before < Infinity && lastOf() > before ? skip() : obstacle;
  }

  /** If its leader is empty, waits until clients learn the same. A report may be older than an answer. */
  async showEmptiness(): Promise<Obstacle | null> {
    const { name, config, untested } = this.#stream;
    // The last acknowledgements may have come since the last poll.
    if (isQueue(config)) await this.#options.monitor.refresh();
    const attempt = (): Promise<Obstacle | null> =>
      this.#watch.orUnavailable(flawOfEmptied(name, this.#options));
    const obstacle = await this.#watch.until(attempt, () => 0, EXPIRY_GRACE_MS);
    if (obstacle?.symptom !== 'unavailable') return obstacle;
    // That wait is too short to blame a stream that does not answer.
    untested.push(SKIPPABLE.emptyInfo);
    return null;
  }

  /** Waits until the stream has removed what it must not keep, on every replica. */
  async cleanUp(seen: Seen, read: ReadCopy): Promise<Obstacle[]> {
    const { admin, monitor, stallAtMostMs } = this.#options;
    const { servers } = this;
    const { hasLeftovers } = this.#stream;
    if (servers === null) return [];
    const leftovers = new Leftovers(this.#stream, seen, { admin, monitor, servers, read });
    const late = await this.#watch.until(
      () => this.#watch.orUnavailable(leftovers.findExpired()),
      () => 0,
      EXPIRY_GRACE_MS,
    );
    // That wait is too short to blame a copy that cannot be read.
    const expired = late?.symptom === 'lingering' ? late : null;
    if (late !== expired) this.#stream.untested.push(SKIPPABLE.expiry);
    const kept = await this.#watch.until(
      () => this.#watch.orUnavailable(leftovers.find()),
      () => -leftovers.total,
      Math.min(CLEAN_UP_STALLS * stallAtMostMs.copies, hasLeftovers ? EXPIRY_GRACE_MS : Infinity),
    );
    const found =
      kept?.symptom === 'lingering'
        ? [together([expired, kept])]
        : [expired, hasLeftovers ? null : kept];
    const obstacles = found.filter((each) => each !== null);
    this.#stream.hasLeftovers ||= obstacles.length > 0;
    return obstacles;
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
    return { symptom: 'stuck', amount: 1, ...behindBy(end - state.last_seq), text };
  }

  /** Notes the servers once they all have this sequence. Other settings do not keep them from being read. */
  #replicasAt(end: number, servers: readonly string[]): Obstacle | null {
    const obstacle =
      this.#behind(end, servers) ?? this.#miscounted(servers) ?? this.#absent(servers);
    if (obstacle !== null) return obstacle;
    this.servers = servers;
    return this.outdated;
  }

  #absent(servers: readonly string[]): Obstacle | null {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    const absent = servers.filter((server) => !copies.has(server));
    const text = `it has no copy on ${listed(absent)}`;
    return absent.length === 0
      ? null
      : { symptom: 'behind', amount: absent.length, parts: ['copies'], text };
  }

  #behind(end: number, servers: readonly string[]): Obstacle | null {
    const copies = this.#options.monitor.copiesOf(this.#stream.name);
    const behind = servers.filter((server) => (copies.get(server)?.last ?? 0) < end);
    if (behind.length === 0) return null;
    const least = minOf(behind.map((server) => copies.get(server)?.last ?? 0));
    const stay = behind.length === 1 ? 'stays' : 'stay';
    const text = `${listed(behind)} ${stay} at ${grouped(least)} of ${grouped(end)}`;
    return { symptom: 'behind', amount: behind.length, ...behindBy(end - least), text };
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
    const replicas = this.#stream.revisions.possible.map(replicasOf);
    if (replicas.includes(servers.length)) return null;
    const text = `it has ${counted(servers.length, 'replica')} instead of ${replicas.at(-1)!}`;
    const amount = Math.abs(servers.length - replicas.at(-1)!);
    return { symptom: 'behind', amount, parts: ['num_replicas'], text };
  }
}

/** @param keys  by server */
function outdatedOf(keys: ReadonlyMap<string, readonly string[]>, verb: string): Obstacle | null {
  if (keys.size === 0) return null;
  const extent = countedParts([...keys.values()].flat().map(plain));
  const names = listed(extent.parts);
  const text = `its copy on ${listed([...keys.keys()])} ${verb} other settings than were set: ${names}`;
  return { symptom: 'outdated', amount: keys.size, ...extent, text };
}
