/**
 * Publishes with `Nats-TTL`. A message stays until its time is over, and then leaves every replica.
 * Some messages have a time that outlasts the run. In a stream with delete markers the first one has a
 * subject to itself, because a marker comes only when a subject is empty, and a later message can replace it.
 */
import { maxOf } from '../../base/collections.js';
import { numberOf, type Json } from '../../base/json.js';
import { discardsOld } from '../../verify/retention.js';
import { factsOfConfig, limitOf } from '../config.js';
import { TTL_HEADER, type Published } from '../ledger.js';
import { CLOCK_SLACK_MS, configsIn, EXPIRY_GRACE_MS } from '../limits.js';
import { newestMarkers } from '../markers.js';
import { Deck } from './deck.js';
import { ownSubject, without, withoutOwnSubjects } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const SECONDS = [1, 2, 4];
/** These outlast a restart. Nothing waits for their end, but it counts if the run lasts that long. */
const MEDIUM_SECONDS = [10, 30];
const LONG_SECONDS = 1_000_000;
/** The other ways to write a time. A server that ignores units takes the long one for a second. */
const TEXTS = new Map([
  [2, '2000ms'],
  [4, '4'],
  [30, '0.5m'],
  [LONG_SECONDS, '1h16606m40s'],
]);
/** A message without a time shares the subject of some that expire, and has to outlast them. */
const PLAIN = { seconds: 0, token: 'ttl4' };
/** Servers raise a message's time to that of their delete markers, unless a subject keeps only one message. */
const MARKER_NS_MAX = 30e9;
const LONE = 'ttl';
export const MARKER_EXPIRY = 'the expiry of delete markers';

interface Marker {
  readonly seq: number;
  readonly storedMs: number;
}

export const timeToLive: Workload = {
  topic: 'message TTLs',
  needs: { allow_msg_ttl: true },
  unfit: (config, isCopied) =>
    without('allow_msg_ttl', config, isCopied) ??
    (numberOf(config['subject_delete_marker_ttl']) > MARKER_NS_MAX
      ? 'its subject_delete_marker_ttl is over 30 s'
      : withoutOwnSubjects(config)),
  clientOf: (context) => new TimeToLive(context),
};

class TimeToLive implements Client {
  confirmed = 0;
  readonly load = { everyMs: 300, atOnce: 1, step: () => this.#step(), kind: () => this.#kind };
  readonly #context: Context;
  /** The messages that can expire during the run, with their seconds. */
  readonly #shortLived = new Map<Published | null, number>();
  readonly #seconds: Deck<number>;
  #kind: string | undefined;
  #turns = 0;
  /** The times that only the first step after the faults has, until it succeeds. */
  readonly #unproved = new Set(SECONDS.slice(1));
  /** The subject that only the first acknowledged message has. */
  #loneSubject: string | undefined;
  /** The latest reading, and the marker of that subject if it was overdue then. */
  #reading: { seen: Seen; overdue: Marker | null } | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#seconds = new Deck(context.prng, [
      ...SECONDS,
      ...MEDIUM_SECONDS,
      LONG_SECONDS,
      PLAIN.seconds,
    ]);
  }

  get untested(): string[] {
    const { overdue = null } = this.#reading ?? {};
    const hasExpired = overdue !== null && !this.#mayBeRemoved(overdue);
    return this.#markerMs > 0 && !hasExpired ? [MARKER_EXPIRY] : [];
  }

  releasedMs(_seq: number, message: Published | null): number {
    const seconds = this.#shortLived.get(message);
    return seconds === undefined ? Infinity : message!.sentMs + 1_000 * seconds - CLOCK_SLACK_MS;
  }

  isSpent(_seq: number, message: Published): boolean {
    const seconds = this.#shortLived.get(message);
    if (seconds === undefined) return false;
    return SECONDS.includes(seconds) || message.sentMs + 1_000 * seconds < Date.now();
  }

  overdueMs(message: Published): number {
    const { periods, disturbances } = this.#context;
    const seconds =
      message.sentMs < disturbances.overMs ? undefined : this.#shortLived.get(message);
    const markerMs = maxOf(
      configsIn(periods(), message.sentMs, Infinity)
        .filter((each) => each['max_msgs_per_subject'] !== 1)
        .map(markerMsOf),
    );
    const lifeMs = Math.max(1_000 * (seconds ?? Infinity), markerMs);
    return (message.acknowledgedMs ?? Infinity) + lifeMs + EXPIRY_GRACE_MS;
  }

  /** The ledger shows a message that went too early, and `isSpent` one that stays. */
  audit(seen: Seen): [] {
    if (this.#reading?.seen !== seen) this.#reading = { seen, overdue: this.#overdueIn(seen) };
    return [];
  }

  get #markerMs(): number {
    return maxOf(this.#context.configs().map(markerMsOf));
  }

  #overdueIn({ markers }: Seen): Marker | null {
    const seq = newestMarkers(markers).get(this.#loneSubject ?? null) ?? 0;
    const { storedMs = Infinity } = markers.get(seq) ?? {};
    return storedMs + this.#markerMs + EXPIRY_GRACE_MS < Date.now() ? { seq, storedMs } : null;
  }

  /** Whether anything but its own time can have removed it by now. The wait for a marker can outlast `max_age`. */
  #mayBeRemoved({ seq, storedMs }: Marker): boolean {
    const { configs, releasedMs } = this.#context;
    const ageMs = Date.now() + CLOCK_SLACK_MS - storedMs;
    const mayDiscard = configs()
      .map((each) => factsOfConfig(each))
      .some((facts) => discardsOld(facts) || (facts.maxAgeMs || Infinity) <= ageMs);
    return mayDiscard || releasedMs(seq, null) < Infinity;
  }

  async #step(): Promise<string | null> {
    if (this.#context.disturbances.areOn) {
      const needsLone = this.#loneSubject === undefined && this.#markerMs > 0;
      if (needsLone) return await this.#send(SECONDS[0]!, LONE);
      const seconds = this.#seconds.draw();
      return await (seconds === PLAIN.seconds
        ? this.#sendPlain()
        : this.#send(seconds, this.#tokenOf(seconds)));
    }
    for (const seconds of this.#unproved) {
      const failure = await this.#send(seconds);
      if (failure !== null) return failure;
      this.#unproved.delete(seconds);
    }
    return (await this.#send(SECONDS[0]!)) ?? (await this.#send(LONG_SECONDS));
  }

  /** A limit for each subject would replace a message before its time, so every second one gets a subject to itself. */
  #tokenOf(seconds: number): string {
    const isLimited = this.#context
      .configs()
      .some((config) => limitOf(config, 'max_msgs_per_subject') < Infinity);
    return isLimited && ++this.#turns % 2 === 0 ? `ttl${seconds}-${this.#turns}` : `ttl${seconds}`;
  }

  async #sendPlain(): Promise<string | null> {
    const { configs, publisher } = this.#context;
    this.#kind = 'store a message without a time';
    return (await publisher.send(ownSubject(configs()[0]!, PLAIN.token)!, {})).failure;
  }

  async #send(seconds: number, token = `ttl${seconds}`): Promise<string | null> {
    const { configs, publisher } = this.#context;
    this.#kind = `store a message for ${seconds} s`;
    const subject = ownSubject(configs()[0]!, token)!;
    const headers = { [TTL_HEADER]: TEXTS.get(seconds) ?? `${seconds}s` };
    const { message, failure } = await publisher.send(subject, headers);
    if (seconds !== LONG_SECONDS) this.#shortLived.set(message, seconds);
    if (failure === null) this.confirmed++;
    if (failure === null && token === LONE) this.#loneSubject = subject;
    return failure;
  }
}

function markerMsOf(config: Json): number {
  return numberOf(config['subject_delete_marker_ttl']) / 1e6;
}
