/**
 * The origin of a run on real servers: a stream of ours. It is filled with the plan's made content
 * during the run, changed by faults, and read at the end. Its final content is the truth that the
 * mirror is compared with. Messages that a fault removes are read first, so that their bytes are
 * known. The mirror has to keep those that it was seen to hold.
 */
import { LockstepError, toErrorData } from '../../base/errors.js';
import type { Hasher } from '../../base/hasher.js';
import { OriginContent } from '../origin/content.js';
import { OriginStream } from '../origin/stream.js';
import type { ClusterEvent } from '../../run/driver.js';
import type { ContentChange, MadeOriginPlan, OriginAction } from '../../scenario/types.js';
import type { SeqRange, StreamState } from '../../core/stream/types.js';
import { rangeText, setOf, span, subtract } from '../../core/stream/ranges.js';
import type { LedgerReader, LedgerReport, RecordDigest } from '../../run/types.js';
import { API_ERROR, SINCE } from '../../nats/assumptions.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { RUN_BYTES_A_SECOND } from '../../nats/jetstream/load-limits.js';
import { withRetries } from '../../nats/jetstream/retry.js';
import { isAtLeast } from '../../nats/version.js';
import { unlessApiError } from '../../nats/jetstream/requests.js';
import { Pace } from '../origin/pace.js';
import { ACKNOWLEDGED_IS_KEPT } from '../../run/record.js';
import { MirrorRecord } from './mirror-record.js';
import { Publisher } from './publisher.js';
import { lastStored } from './stored.js';
import { StreamCopy } from './stream-copy.js';

/** Names that a run uses on its servers. */
export interface RunNames {
  readonly origin: string;
  readonly mirror: string;
  /** Prefix of every subject; '' on our own servers. */
  readonly prefix: string;
}

export interface DrivenOriginOptions {
  readonly plan: MadeOriginPlan;
  readonly seed: number;
  readonly hasher: Hasher;
  readonly names: RunNames;
  /** Part of the stream's configuration: how many replicas, and where. */
  readonly placing: Readonly<Record<string, unknown>>;
  readonly access: JetStreamAccess;
  /** Only its connection publishes to the stream, so its order is the order of the stream. */
  readonly admin: JetStreamAdmin;
  /** Others use these servers too. */
  readonly isShared?: boolean;
  readonly now: () => number;
  readonly onEvent: (event: ClusterEvent) => void;
}

type Change = Extract<OriginAction, { readonly kind: ContentChange }>;

const DELETES_AT_A_TIME = 32;

export class DrivenOrigin {
  readonly ledger: LedgerReader = {
    report: () => this.#report(),
    records: (range) => Promise.resolve(this.#records(range)),
  };
  firstPublishMs: number | null = null;
  readonly mirrored = new MirrorRecord();
  /** A fault has deleted the stream, and is about to create it again. */
  isRecreating = false;
  /** Knows what is held back, for every publisher of the first stream. */
  readonly #pace = new Pace(null);
  readonly #options: DrivenOriginOptions;
  readonly #content: OriginContent;
  readonly #stream: OriginStream;
  /** Messages that faults removed, as they were before. */
  readonly #taken: StreamCopy;
  /** The messages that are left at the end. */
  readonly #left: StreamCopy;
  #present: OriginContent;
  #publisher: Publisher | null = null;
  #publishing: Promise<void> = Promise.resolve();
  #lives = 1;
  #isOver = false;

  /** Errors: usage, if the plan's origin has more gaps than can be published. */
  constructor(options: DrivenOriginOptions) {
    const { plan, hasher } = options;
    this.#options = options;
    this.#content = this.#make(plan, 0);
    this.#present = this.#content;
    this.#stream = new OriginStream(this.#content);
    this.#taken = new StreamCopy(hasher);
    this.#left = new StreamCopy(hasher);
  }

  /** The last sequence that the mirror has to reach, and the number of messages up to it. */
  get facts(): { readonly last: number; readonly messages: number } {
    return { last: this.#content.last, messages: this.#content.messages };
  }

  /**
   * The subjects that a mirror copies, so that fillers become gaps; null: there are no fillers.
   * Fillers are purged too, but the mirror could copy them before the purge.
   */
  get filter(): string | null {
    return this.#content.state().deleted === 0 ? null : `${this.#options.names.prefix}*.*`;
  }

  async create(): Promise<void> {
    const { names, placing, admin, access } = this.#options;
    const { origin: name, prefix } = names;
    const { first } = this.#present.state();
    await admin.createStream({
      name,
      subjects: [`${prefix}orders.*`, `${prefix}lockstep.sentinel`, this.#filler],
      storage: 'file',
      ...placing,
      ...(first > 1 ? { first_seq: first } : {}),
    });
    // An older server ignores `first_seq`. An empty stream that is purged up to a sequence begins
    // there.
    const isIgnored = first > 1 && !isAtLeast(access.serverVersion, SINCE.firstSeq);
    if (isIgnored) await withRetries(() => admin.purge(names.origin, { seq: first }));
  }

  /** Starts to publish. Events report the outcome. */
  serve(): void {
    this.#publish(0);
  }

  holdBack(share: number): number | null {
    if (this.#lives > 1) return null;
    const limit = this.#pace.holdBack(share, this.#content);
    this.#publisher?.publishUpTo(this.#pace.published);
    return limit;
  }

  /** Stops publishing, whatever else still runs. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#pause();
  }

  /** @param acknowledged  the highest sequence that the current stream is known to have */
  #publish(acknowledged: number): void {
    if (this.#isOver) return;
    const { plan, names, access, admin, now, onEvent, isShared = false } = this.#options;
    const publisher = new Publisher({
      connection: admin.connection,
      now,
      filler: this.#filler,
      prefix: names.prefix,
      acknowledged,
      content: this.#present,
      rate: this.#lives === 1 ? plan.rate : null,
      bytesPerSecond: isShared ? RUN_BYTES_A_SECOND : null,
      inboxPrefix: access.settings.inboxPrefix,
      lastOf: () => this.#lastStored(),
      purgeFillers: async () => {
        await admin.purge(names.origin, { filter: this.#filler });
      },
      onBegin: (atMs) => (this.firstPublishMs ??= atMs),
      note: (text) => onEvent({ kind: 'note', atMs: now(), text }),
    });
    if (this.#lives === 1) publisher.publishUpTo(this.#pace.published);
    this.#publisher = publisher;
    this.#publishing = publisher.run().catch((error: unknown) => {
      this.#failed(`publishing: ${toErrorData(error).message}`);
    });
  }

  /** Stops the publisher. Resolves when everything it sent has arrived. */
  async #pause(): Promise<void> {
    this.#publisher?.stop();
    await this.#publishing;
  }

  /** Returns false if the fault has nothing to act on at this moment. */
  async change(action: Change): Promise<boolean> {
    switch (action.kind) {
      case 'originDelete':
        return 'next' in action.range ? false : this.#delete(action.range);
      case 'originPurge':
        return typeof action.to === 'number' ? this.#purge(action.to - 1) : false;
      case 'originExpire':
        return this.#purge(this.#stream.endOf(1, action.count));
      case 'originRecreate':
        return this.#recreate(action.messages);
    }
  }

  async #delete({ first, last }: SeqRange): Promise<boolean> {
    const { names, admin } = this.#options;
    const range = { first, last: Math.min(last, this.#removable) };
    if (this.#stream.remove(range) === 0) return false;
    await this.#beforeRemoval(range);
    const seqs = [...this.#content.runs(range)].flatMap((run) =>
      Array.from({ length: run.last - run.first + 1 }, (_, at) => run.first + at),
    );
    for (let at = 0; at < seqs.length; at += DELETES_AT_A_TIME) {
      const part = seqs.slice(at, at + DELETES_AT_A_TIME);
      await Promise.all(part.map((seq) => admin.deleteMessage(names.origin, seq)));
    }
    return true;
  }

  async #purge(upTo: number): Promise<boolean> {
    const { names, admin } = this.#options;
    const range = { first: 1, last: Math.min(upTo, this.#removable) };
    if (this.#stream.remove(range) === 0) return false;
    await this.#beforeRemoval(range);
    await admin.purge(names.origin, { seq: range.last + 1 });
    return true;
  }

  async #recreate(messages: number): Promise<boolean> {
    if (this.#acknowledged === 0) return false;
    await this.#pause();
    try {
      // Messages in flight have to be stored and read before the stream is deleted.
      const last = await withRetries(() => this.#lastStored());
      await this.#beforeRemoval({ first: 1, last });
    } catch (error) {
      // The stream is unchanged, and the mirror still needs the rest of its messages.
      this.#publish(this.#acknowledged);
      throw error;
    }
    this.isRecreating = true;
    await this.#replace(messages);
    this.isRecreating = false;
    return true;
  }

  /**
   * Errors: harness, if the replacement fails halfway: the mirror then waits for messages that are
   * never published.
   */
  async #replace(messages: number): Promise<void> {
    const { names, admin, plan } = this.#options;
    const reborn = { first: 1, last: messages, messages, rate: null, gaps: [] };
    try {
      await withRetries(() => admin.deleteStream(names.origin));
      this.#present = this.#make({ ...plan, ...reborn }, this.#lives++);
      if (this.#isOver) return;
      await withRetries(() => this.create());
    } catch (error) {
      const text = `the origin could not be recreated: ${toErrorData(error).message}`;
      throw new LockstepError('harness', text);
    }
    this.#publish(0);
  }

  /**
   * Reads from the stream's leader. A follower may lag, and the messages it lacks would look lost.
   */
  async #read(copy: StreamCopy, range: SeqRange): Promise<void> {
    const { names, access, admin } = this.#options;
    const { leader } = await admin.placement(names.origin);
    await copy.read(access, { stream: names.origin, replica: leader, range });
  }

  async #beforeRemoval(range: SeqRange): Promise<void> {
    await this.#read(this.#taken, range);
    // The mirror's sequences say nothing about a recreated stream.
    if (this.#lives === 1) this.mirrored.removing(setOf([...this.#content.runs(range)]));
  }

  async #readRemaining(): Promise<StreamState> {
    const { names, access } = this.#options;
    const state = await access.api.stream(names.origin);
    await this.#read(this.#left, { first: Math.max(1, state.first), last: state.last });
    return state;
  }

  async #report(): Promise<LedgerReport> {
    const state = await unlessApiError(this.#readRemaining(), API_ERROR.streamNotFound);
    const { first = 0, last = 0, messages = 0, deleted = 0 } = state ?? {};
    const present = this.#left.held();
    this.#reportMore(last);
    const made = [...this.#content.runs({ first: 1, last: this.#stored })];
    this.#reportLost(subtract(made, present));
    const end = Math.max(this.#content.last, last);
    return {
      origin:
        this.#lives > 1 || state === null
          ? this.#content.state()
          : { first, last, messages, deleted },
      sentinel: this.#content.sentinel,
      tailGap: null,
      delivered: setOf([...made, ...present, ...this.#taken.held()]).bounds(),
      passedOver: setOf(subtract(span(1, end), present))
        .without(this.mirrored.required)
        .bounds(),
      blocks: this.#left.blocks(),
    };
  }

  #lastStored(): Promise<number> {
    const { names, admin, access } = this.#options;
    return lastStored(admin.connection, access, { stream: names.origin, subject: this.#filler });
  }

  /** Reports messages beyond the planned ones. The mirror is not to blame for them. */
  #reportMore(last: number): void {
    if (last <= this.#present.last) return;
    const more = `the origin holds ${this.#present.last + 1} to ${last}, which were not to be made`;
    this.#failed(`${more}: messages were stored twice`);
  }

  #failed(reason: string): void {
    this.#options.onEvent({ kind: 'harness', atMs: this.#options.now(), reason });
  }

  /** Sorted by sequence. A message that was removed and created again may appear twice. */
  #records(range: SeqRange): RecordDigest[] {
    const records = [...this.#left.records(range), ...this.#taken.records(range)];
    return records.sort((one, other) => one.seq - other.seq);
  }

  /** Reports messages that the origin acknowledged and lost, although no fault removed them. */
  #reportLost(absent: readonly SeqRange[]): void {
    if (this.#lives > 1) return;
    const { onEvent, now } = this.#options;
    for (const range of absent) {
      const seq = this.#stream.nextSeq(range.first);
      if (seq === undefined || seq > range.last) continue;
      onEvent({
        kind: 'violation',
        property: ACKNOWLEDGED_IS_KEPT,
        slot: null,
        seq,
        text: `the origin has lost ${rangeText(range)}`,
        atMs: now(),
      });
    }
  }

  /** The highest sequence known to have been stored before the stream was first recreated. */
  get #stored(): number {
    return this.#lives > 1 ? (this.#taken.held().at(-1)?.last ?? 0) : this.#acknowledged;
  }

  get #acknowledged(): number {
    return this.#publisher?.acknowledged ?? 0;
  }

  /**
   * The last message that a fault may remove. It must exist already, and the sentinel always stays.
   */
  get #removable(): number {
    return Math.min(this.#acknowledged, this.#content.sentinel - 1);
  }

  get #filler(): string {
    return `${this.#options.names.prefix}filler`;
  }

  #make(plan: MadeOriginPlan, life: number): OriginContent {
    const { seed, hasher } = this.#options;
    return new OriginContent(plan, {
      seed,
      hasher,
      allocate: (size) => new Uint8Array(size),
      life,
    });
  }
}
