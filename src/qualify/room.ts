/**
 * Whether a stream has room for a message. A server that refuses too soon may count wrongly, so the
 * ledger bounds its counts.
 */
import { getOrInsert, maxOf, minOf, sumOf } from '../base/collections.js';
import { numberOf, objectOf, type Json } from '../base/json.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { discardsOld } from '../verify/retention.js';
import { factsOfConfig, FULL, FULL_REFUSAL, limitOf, mayRefuse, refusingLimits } from './config.js';
import type { Usage } from './config.js';
import { additionsIn } from './discard-new.js';
import { bytesOf, type Published } from './ledger.js';
import {
  configsIn,
  MARKER_BYTES,
  RECORD_BYTES,
  RECORD_BYTES_MAX,
  type LimitPeriod,
} from './limits.js';
import type { Draft } from './publisher.js';
import { reportsIn, type Report } from './sightings.js';
import type { TestedStream } from './stream.js';

/** More than the payload and the headers of any message of a workload. */
const WORKLOAD_SIZE_MAX = 256;
/** More messages than one step of every workload publishes. */
const STEP_MESSAGES_MAX = 200;
/** More messages than all checks after the faults publish. */
const CHECK_MESSAGES_MAX = 100_000;
/** Of one subject, to check the count that a stream reports. */
const READS_MAX = 1_000;

/** How many messages a stream gives on a subject. With more than are read, the highest number stands for them. */
async function countOn(subject: string, stream: string, admin: JetStreamAdmin): Promise<number> {
  for (let count = 0, seq = 0; count < READS_MAX; count++) {
    const next = await admin.messageFrom(stream, seq + 1, subject);
    if (next === null) return count;
    seq = next.seq;
  }
  return Number.MAX_SAFE_INTEGER;
}

function sizeMaxOf(config: Json): number {
  return Math.min(limitOf(config, 'max_bytes') - RECORD_BYTES_MAX, limitOf(config, 'max_msg_size'));
}

function fits(periods: readonly LimitPeriod[], size: number, atMs: number): boolean {
  return configsIn(periods, atMs).every((config) => size <= sizeMaxOf(config));
}

export class Room {
  readonly #stream: TestedStream;
  readonly #refused: ReadonlySet<Published>;
  /** Of the messages that it may have stored: how many each subject got, and their bytes. */
  readonly #counts = new Map<string | null, number>();
  readonly #sizes: number[] = [];
  #counted = 0;

  constructor(stream: TestedStream) {
    this.#stream = stream;
    this.#refused = new Set(stream.publisher.refused.map(({ message }) => message));
  }

  /**
   * Of messages that are to be sent at once, those that it has to take. One whose subject is full
   * gets a new one. Errors: timeout, originRefused.
   */
  async fit(drafts: readonly Draft[], admin: JetStreamAdmin): Promise<Draft[]> {
    const { name, publisher } = this.#stream;
    const { sizeMax } = this;
    const fitting: Draft[] = [];
    const counts = new Map<string, Promise<number>>();
    const hasRoom = async (draft: Draft): Promise<boolean> => {
      const subject = this.#storedAs(draft);
      const state = await admin.stateWith(name, subject);
      if (this.takes(draft, state, fitting)) return true;
      const takesWith = (count: number): boolean =>
        this.takes(draft, { ...state, subjects: { [subject]: count } }, fitting);
      // Its count of that subject may include messages that are gone.
      return (
        takesWith(0) &&
        takesWith(await getOrInsert(counts, subject, () => countOn(subject, name, admin)))
      );
    };
    for (const { subject, size } of drafts.filter((each) => each.size <= sizeMax)) {
      const [own, fresh] = [
        { subject, size },
        { subject: publisher.nextSubject(true), size },
      ];
      if (await hasRoom(own)) fitting.push(own);
      else if (await hasRoom(fresh)) fitting.push(fresh);
    }
    return fitting;
  }

  /** Whether its reports leave room for a message. Errors: timeout, originRefused. */
  async takesNow(draft: Draft, admin: JetStreamAdmin): Promise<boolean> {
    return this.takes(draft, await admin.stateWith(this.#stream.name, this.#storedAs(draft)));
  }

  /**
   * @param state  as the stream reports it, with the count of that subject
   * @param beside  under way at the same time. A server may count one both as stored and as proposed.
   */
  takes(next: Draft, state: Json, beside: readonly Draft[] = []): boolean {
    const { hasMarkers } = this.#stream;
    const subject = this.#storedAs(next);
    const others = [...beside, ...beside];
    const { messages, bytes } = this.#usageWith([next, ...others], state);
    const stored = Math.min(
      numberOf(objectOf(state['subjects'])[subject]),
      (this.#counts.get(subject) ?? 0) + Number(hasMarkers),
    );
    const ofSubject = stored + 1 + others.filter((each) => this.#storedAs(each) === subject).length;
    return this.#allows({ messages, bytes, ofSubject, ofMessage: next.size + RECORD_BYTES_MAX });
  }

  /** Whether it has to take a step of every workload now. @param state  as the stream reports it */
  takesSteps(state: Json): boolean {
    const drafts = Array.from({ length: STEP_MESSAGES_MAX }, () => ({ size: WORKLOAD_SIZE_MAX }));
    const { messages, bytes } = this.#usageWith(drafts, state);
    const usage = { messages, bytes, ofSubject: messages, ofMessage: 0 };
    return this.sizeMax >= WORKLOAD_SIZE_MAX && this.#allows(usage);
  }

  /** The changes that lift the limits at which it refuses messages; null: the checks reach no such limit. */
  get lifts(): Json | null {
    const { revisions, publisher, origin } = this.#stream;
    this.#countNew();
    const ofMessage =
      maxOf([this.#largest, WORKLOAD_SIZE_MAX, ...publisher.sizes]) + RECORD_BYTES_MAX;
    const messages = this.#sizes.length + CHECK_MESSAGES_MAX;
    const usage = { messages, bytes: messages * ofMessage, ofSubject: messages, ofMessage };
    const lifts = revisions.possible.flatMap((config) => [...refusingLimits(config).values()]);
    const isNear = (config: Json): boolean =>
      ofMessage > limitOf(config, 'max_msg_size') || mayRefuse(config, usage);
    // Only without the limits does it show whether they have wrongly refused a size.
    const isNeeded =
      revisions.possible.some(isNear) || (origin === null && publisher.neverAccepted.length > 0);
    if (lifts.length === 0 || !isNeeded) return null;
    return Object.fromEntries(lifts.flatMap((lift) => Object.entries(lift)));
  }

  /** Whether a new message can take the place of an old one. */
  get makesRoom(): boolean {
    return this.#stream.revisions.possible.some((config) => {
      const facts = factsOfConfig(config);
      const replaces = facts.maxPerSubject > 0 && config['discard_new_per_subject'] !== true;
      return discardsOld(facts) || replaces;
    });
  }

  /** Whether none of its limits can have refused a message so far. */
  get tookAll(): boolean {
    this.#countNew();
    const ofMessage = this.#largest + RECORD_BYTES.file;
    const takesLargest = (config: Json): boolean =>
      ['max_msg_size', 'max_bytes'].every((key) => ofMessage <= limitOf(config, key));
    return !this.mayBeFull && this.#stream.revisions.configs.every(takesLargest);
  }

  /** Whether a copy can have met a message that it does not get past. */
  get mayHaveBlocked(): boolean {
    const selected = this.#stream.sent.filter((each) => this.#stream.subjectOf(each) !== null);
    return !this.tookAll || this.tooLargeFromMs(selected) < Infinity;
  }

  /** Whether it can have been full at any time. */
  get mayBeFull(): boolean {
    return this.fullFromMs < Infinity;
  }

  /** A full stream refuses the marker without which it cannot remove a message. Upstream: filestore.go, handleRemovalOrSdm. */
  get mayBeStuck(): boolean {
    const { ownsMarkers, mayHoldMarkers, revisions, watch } = this.#stream;
    if (!ownsMarkers || !mayHoldMarkers || !this.mayBeFull) return false;
    const reports = [...watch.sightings.values()].flat();
    const messages = maxOf(reports.map((each) => each.messages)) + 1;
    const bytes = maxOf(reports.map((each) => each.bytes ?? 0)) + MARKER_BYTES + RECORD_BYTES_MAX;
    const usage = { messages, bytes, ofSubject: messages, ofMessage: 0 };
    return revisions.configs.some((config) => mayRefuse(config, usage));
  }

  /** From when on it can have lacked room for a message that was sent. Infinite: it cannot. */
  get fullFromMs(): number {
    const { ledger, origin, subjectOf, hasMarkers, isMarked } = this.#stream;
    const periods = this.#stream
      .periods(Infinity)
      .filter(({ facts }) => refusingLimits(facts.config).has(FULL));
    if (periods.length === 0) return Infinity;
    let fromMs = Infinity;
    let [messages, bytes] = [0, 0];
    const counts = new Map<string, number>();
    for (const each of ledger.messages) {
      const subject = subjectOf(each);
      // A copy never gets what its origin has refused.
      if (subject === null || (origin !== null && this.#refused.has(each))) continue;
      const markers = Number(hasMarkers && isMarked(each));
      // A stream's own marker takes the place of a message, and a copied one may not.
      const entries = origin === null ? 1 : 1 + markers;
      messages += entries;
      bytes += bytesOf(each, subject) + RECORD_BYTES.file + markers * MARKER_BYTES;
      counts.set(subject, (counts.get(subject) ?? 0) + entries);
      // A server counts a batch as if all its messages were on one subject.
      const ofSubject = origin === null ? messages : counts.get(subject)!;
      const usage = { messages, bytes, ofSubject, ofMessage: 0 };
      for (const period of periods.filter(
        ({ facts, untilMs }) => each.sentMs <= untilMs && mayRefuse(facts.config, usage),
      ))
        fromMs = Math.min(fromMs, Math.max(each.sentMs, period.fromMs));
      if (fromMs <= each.sentMs) break;
    }
    return fromMs;
  }

  /** The messages that it has refused as full, while some replica can have lacked room for them. */
  get rightlyRefused(): Set<Published> {
    const { publisher, ledger, watch, subjectOf, hasMarkers } = this.#stream;
    const counts = new Map<string | null, number>();
    /** By id: how many messages its subject can have got before. */
    const earlier = ledger.messages.map((message) => {
      const count = counts.get(subjectOf(message)) ?? 0;
      if (!this.#refused.has(message)) counts.set(subjectOf(message), count + 1);
      return count;
    });
    const periods = this.#stream.periods(Infinity);
    const reportsAt = reportsIn(watch.sightings);
    const addedTo = additionsIn(
      ledger.messages.filter(({ seq }) => seq !== null),
      { subjectOf },
    );
    /** The replica that is furthest also has what was stored since its report. */
    const fillsAt = (atMs: number): Pick<Report, 'messages' | 'bytes'>[] => {
      const reports = reportsAt(atMs);
      const last = maxOf([0, ...reports.map((each) => each.last)]);
      const added = addedTo({ last }, atMs);
      return reports.map((each) =>
        each.last < last
          ? each
          : { messages: each.messages + added.messages, bytes: (each.bytes ?? 0) + added.bytes },
      );
    };
    const lackedRoom = ({ id, sentMs, size }: Published): boolean =>
      [{ messages: 0, bytes: 0 }, ...fillsAt(sentMs)].some(({ messages, bytes = 0 }) => {
        const stored = (earlier[id] ?? 0) + Number(hasMarkers);
        const ofMessage = size + RECORD_BYTES_MAX;
        const usage = {
          messages: messages + 1,
          bytes: bytes + ofMessage,
          ofSubject: Math.min(messages, stored) + 1,
          ofMessage,
        };
        return configsIn(periods, sentMs).some((config) => mayRefuse(config, usage));
      });
    return new Set(
      publisher.refused.flatMap(({ message, response }) =>
        FULL_REFUSAL.test(response) && lackedRoom(message) ? message : [],
      ),
    );
  }

  /** The largest payload with headers that it is now sure to take and to keep. */
  get sizeMax(): number {
    return minOf(this.#stream.revisions.possible.map(sizeMaxOf));
  }

  /** The messages that fitted the limits which it can have had when they were sent. */
  get fitting(): Published[] {
    const periods = this.#stream.periods(Infinity);
    return this.#stream.ledger.messages.filter(({ size, sentMs }) => fits(periods, size, sentMs));
  }

  /** From when on a copy can have met a message that is too large for it. Infinite: it cannot. */
  tooLargeFromMs(messages: readonly Published[]): number {
    const stored = messages.filter(({ seq, isRejected }) => seq !== null || isRejected !== true);
    return minOf(
      this.#stream.periods(Infinity).flatMap(({ facts, fromMs, untilMs }) =>
        stored
          .filter(({ sentMs }) => sentMs <= untilMs)
          .filter(({ size, headerBytes = 0 }) => size + headerBytes > sizeMaxOf(facts.config))
          .map(({ sentMs }) => Math.max(sentMs, fromMs)),
      ),
    );
  }

  /** Tells whether no message of a workload was too large for it at some time. */
  get fitsWorkloads(): (atMs: number) => boolean {
    const periods = this.#stream.periods(Infinity);
    return (atMs) => fits(periods, WORKLOAD_SIZE_MAX, atMs);
  }

  #storedAs(draft: Draft): string {
    return this.#stream.subjectOf({ ...draft, id: -1, sentMs: 0, seq: null })!;
  }

  #usageWith(
    drafts: readonly Pick<Draft, 'size'>[],
    state: Json,
  ): Pick<Usage, 'messages' | 'bytes'> {
    this.#countNew();
    const held = numberOf(state['messages']);
    const bytes = Math.min(numberOf(state['bytes']), this.#bytesOfLargest(held));
    const added = sumOf(drafts, ({ size }) => size + RECORD_BYTES_MAX);
    return { messages: held + drafts.length, bytes: bytes + added };
  }

  #allows(usage: Usage): boolean {
    return !this.#stream.revisions.possible.some((config) => mayRefuse(config, usage));
  }

  get #largest(): number {
    return maxOf([this.#stream.hasMarkers ? MARKER_BYTES : 0, ...this.#sizes]);
  }

  /** No other messages of that number take more. A marker may stand in place of any. */
  #bytesOfLargest(count: number): number {
    const least = this.#stream.hasMarkers ? MARKER_BYTES : 0;
    const sizes = this.#sizes.sort((one, other) => other - one).slice(0, count);
    const bytes = sumOf(sizes, (size) => Math.max(size, least));
    return bytes + (count - sizes.length) * this.#largest + count * RECORD_BYTES.file;
  }

  #countNew(): void {
    const { ledger, subjectOf } = this.#stream;
    for (const message of ledger.messages.slice(this.#counted)) {
      if (this.#refused.has(message)) continue;
      const subject = subjectOf(message);
      this.#counts.set(subject, (this.#counts.get(subject) ?? 0) + 1);
      this.#sizes.push(bytesOf(message, subject));
    }
    this.#counted = ledger.messages.length;
  }
}
