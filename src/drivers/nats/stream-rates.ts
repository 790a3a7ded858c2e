/**
 * Measures how fast servers accept messages, mirror them and deliver them. One stream is filled,
 * another one mirrors it, and a reader reads the mirror. These steps run one after the other, so
 * that none slows another down. The streams have a size limit, and end with the site.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { createInbox, ErrorCode } from 'nats';
import { maxOf, minOf } from '../../base/collections.js';
import { LockstepError } from '../../base/errors.js';
import type { Json } from '../../base/json.js';
import { slotsOf } from '../../base/member.js';
import { Pace } from '../origin/pace.js';
import type { JetStreamAccess } from '../../nats/jetstream/access.js';
import { untilListed } from '../../nats/jetstream/listed.js';
import type { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { checked, failureOf } from '../../nats/jetstream/requests.js';
import {
  ByteBudget,
  PUBLISHED_BESIDE,
  RUN_BYTES_A_SECOND,
} from '../../nats/jetstream/load-limits.js';
import { publishFirst, publishOnce } from '../../nats/jetstream/publish.js';
import { batchesOf, openReader } from '../../nats/jetstream/stream-reader.js';
import { refuseIfEnded } from '../../io/waits.js';
import { PublishWindow } from './publish-window.js';
import {
  lastOn,
  connectTo,
  createOn,
  type Deployment,
  type DeploymentClients,
} from './deployment.js';

/** Messages a second. */
export interface StreamRates {
  /** Each message is sent after the one before was acknowledged. */
  readonly oneByOne: number;
  readonly published: number;
  readonly mirrored: number;
  /** Null: not measured. */
  readonly read: number | null;
}

export interface StreamWork {
  readonly messages: number;
  /** Bytes of payload. */
  readonly size: number;
  readonly replicas: number;
  /** Limit on messages a second; null: as fast as the servers accept them. */
  readonly rate: number | null;
  /** Whether a consumer reads the mirror at the end. */
  readonly isRead: boolean;
}

const ONE_BY_ONE_MS = 1_000;
const ONE_BY_ONE_MOST = 5_000;
/** The status of the empty answer to a message that no stream took. */
const NO_RESPONDERS = 503;
const WINDOW = 4_096;
const LOOK_EVERY_MS = 10;
/** If no message is added for this long, a stream counts as stalled. */
const SILENT_MS = 60_000;
/** Bytes of a message besides its payload: subject, sequence, time and checksum, generously. */
const AROUND_BYTES = 256;

/** The size limit of a stream that has to hold these messages. */
export function bytesMostOf({ messages, size }: Pick<StreamWork, 'messages' | 'size'>): number {
  return 2 * messages * (size + AROUND_BYTES);
}

/**
 * Closes the site at the end, with its streams. Errors: timeout, if a stream stalls; originRefused;
 * interrupted.
 */
export async function measureStreams(
  site: Deployment,
  work: StreamWork,
  signal: AbortSignal,
): Promise<StreamRates> {
  await using _ = site;
  await using clients = await connectTo(site, signal);
  const streams = new Streams(site, work, signal, clients);
  const { oneByOne, baseMs } = await streams.publishOneByOne();
  const published = await streams.publish(baseMs);
  const mirrored = await streams.mirror();
  const read = work.isRead ? await streams.read() : null;
  return { oneByOne, published, mirrored, read };
}

class Streams {
  readonly #site: Deployment;
  readonly #work: StreamWork;
  readonly #signal: AbortSignal;
  readonly #access: JetStreamAccess;
  readonly #admin: JetStreamAdmin;
  readonly #payload: Uint8Array;
  readonly #oneByOneMost: number;
  /** Limit on what is published and read; infinite on our own servers. */
  readonly #bytesPerSecond: number;
  readonly #budget: ByteBudget;
  /** Messages that the origin acknowledged. */
  #held = 0;

  constructor(
    site: Deployment,
    work: StreamWork,
    signal: AbortSignal,
    { access, admin }: DeploymentClients,
  ) {
    this.#site = site;
    this.#work = work;
    this.#signal = signal;
    this.#access = access;
    this.#admin = admin;
    this.#payload = new Uint8Array(work.size).fill(120);
    this.#oneByOneMost = Math.min(work.messages, ONE_BY_ONE_MOST);
    this.#bytesPerSecond = site.servers === null ? RUN_BYTES_A_SECOND : Infinity;
    this.#budget = new ByteBudget(this.#bytesPerSecond);
  }

  /** Returns the rate, and the mean time of an acknowledgement without the pauses in between. */
  async publishOneByOne(): Promise<{ readonly oneByOne: number; readonly baseMs: number }> {
    const { names, placing } = this.#site;
    const subjects = [this.#subject];
    await this.#make({ name: names.origin, subjects, discard: 'new', ...placing.origin });
    const { timeoutMs: timeout } = this.#site.settings;
    const message = { subject: this.#subject, payload: this.#payload };
    await publishFirst(this.#admin.connection, message, timeout, this.#signal);
    const pace = new Pace(this.#work.rate);
    const beganMs = performance.now();
    pace.begin(beganMs, 0);
    let [count, waitedMs] = [0, 0];
    do {
      refuseIfEnded(this.#signal);
      const nowMs = performance.now();
      const dueMs = Math.max(pace.dueMs(count, nowMs), this.#budget.dueMs);
      if (dueMs > nowMs) await sleep(dueMs - nowMs);
      const sentMs = performance.now();
      this.#budget.take(this.#work.size + PUBLISHED_BESIDE, sentMs);
      this.#held = (await publishOnce(this.#admin.connection, message, timeout)).seq;
      waitedMs += performance.now() - sentMs;
    } while (++count < this.#oneByOneMost && performance.now() - beganMs < ONE_BY_ONE_MS);
    return { oneByOne: perSecond(count, performance.now() - beganMs), baseMs: waitedMs / count };
  }

  /** @param baseMs  time of one acknowledgement */
  async publish(baseMs: number): Promise<number> {
    const { messages, rate, size } = this.#work;
    const { connection } = this.#admin;
    const isOurs = this.#site.servers !== null;
    const window = new PublishWindow(isOurs ? Number.POSITIVE_INFINITY : baseMs, WINDOW);
    const inbox = createInbox(this.#site.settings.inboxPrefix ?? undefined);
    const sentMs = new Float64Array(messages);
    let [sent, acknowledged] = [0, 0];
    let failure: LockstepError | null = null;
    const pace = new Pace(rate);
    const beganMs = performance.now();
    pace.begin(beganMs, 0);
    const send = (): void => {
      const nowMs = performance.now();
      const room = Math.min(window.size - (sent - acknowledged), pace.available(sent, nowMs));
      const end = Math.min(messages, sent + Math.floor(room));
      for (; sent < end && this.#budget.hasRoom(nowMs); sent++) {
        this.#budget.take(size + PUBLISHED_BESIDE, nowMs);
        sentMs[sent] = nowMs;
        connection.publish(this.#subject, this.#payload, { reply: `${inbox}.${sent}` });
      }
    };
    const listening = connection.subscribe(`${inbox}.*`, {
      callback: (error, message) => {
        if (failure !== null) return;
        try {
          if (error !== null) throw failureOf(this.#subject, error);
          // Only for a request does the client turn this status into an error.
          if (message.headers?.code === NO_RESPONDERS)
            throw failureOf(this.#subject, { code: ErrorCode.NoResponders });
          const { seq } = checked(this.#subject, message.json());
          this.#held = Math.max(this.#held, Number(seq));
          acknowledged++;
          const nowMs = performance.now();
          const number = Number(message.subject.slice(inbox.length + 1));
          window.acknowledged(nowMs - sentMs[number]!, nowMs);
          send();
        } catch (refused) {
          const isKnown = refused instanceof LockstepError;
          failure = isKnown ? refused : failureOf(this.#subject, refused);
        }
      },
    });
    try {
      await this.#reached(messages, () => {
        if (failure !== null) throw failure;
        send();
        return Promise.resolve(acknowledged);
      });
      return perSecond(messages, performance.now() - beganMs);
    } finally {
      listening.unsubscribe();
    }
  }

  /**
   * Measures from the first mirrored message until all are there, because servers take time to
   * begin.
   */
  async mirror(): Promise<number> {
    const { names, placing } = this.#site;
    const config = { name: names.mirror, mirror: { name: names.origin }, ...placing.mirror };
    const madeMs = await this.#make(config);
    const last = this.#held;
    let first: { readonly atMs: number; readonly held: number } | null = null;
    await this.#reached(last, async () => {
      const held = await this.#mirrored();
      const least = minOf(held);
      if (maxOf(held) > 0) first ??= { atMs: performance.now(), held: least };
      return least;
    });
    const { atMs, held } = first!;
    // The first look found all messages, so measure from the creation of the mirror.
    if (held === last) return perSecond(last, performance.now() - madeMs);
    return perSecond(last - held, performance.now() - atMs);
  }

  /** Last sequences of the replicas; on a user's servers, only that of the leader. */
  async #mirrored(): Promise<number[]> {
    const { names, servers } = this.#site;
    if (servers === null) {
      // A new mirror may have no leader yet.
      const info = await this.#access.api.stream(names.mirror).catch(() => null);
      return [info?.last ?? 0];
    }
    const looks = slotsOf(this.#work.replicas).map((slot) => lastOn(this.#site, slot));
    return Promise.all(looks);
  }

  async read(): Promise<number> {
    const { rate, size } = this.#work;
    const most = Math.min(this.#bytesPerSecond, (rate ?? Infinity) * (size + AROUND_BYTES));
    const bytesPerSecond = Number.isFinite(most) ? most : null;
    const range = { from: 1, to: this.#held, replica: null, bytesPerSecond };
    const beganMs = performance.now();
    const reader = await openReader(this.#access, { stream: this.#site.names.mirror, ...range });
    // The end of the loop deletes the consumer, which is not part of reading.
    let lastMs = performance.now();
    for await (const _ of batchesOf(reader)) {
      refuseIfEnded(this.#signal);
      lastMs = performance.now();
    }
    return perSecond(reader.load.messages, lastMs - beganMs);
  }

  get #subject(): string {
    return `${this.#site.names.prefix}bench`;
  }

  /** Creates a stream with the size limit of this work. Returns when the servers confirmed it. */
  async #make(config: Json & { readonly name: string }): Promise<number> {
    const { messages, size } = this.#work;
    const bytesMost = bytesMostOf({ messages: 1 + this.#oneByOneMost + messages, size });
    const whole = { storage: 'file', max_bytes: bytesMost, ...config };
    await createOn(this.#site, config.name, this.#signal, () =>
      this.#admin.createStream(whole, false),
    );
    const madeMs = performance.now();
    await untilListed(config.name, () => this.#admin.streamNames());
    return madeMs;
  }

  /** Repeats a step until all messages are there. Errors: timeout, with the number that arrived. */
  async #reached(last: number, step: () => Promise<number>): Promise<void> {
    let seen = { last: -1, atMs: performance.now() };
    for (;;) {
      refuseIfEnded(this.#signal);
      const found = await step();
      if (found >= last) return;
      const nowMs = performance.now();
      if (found > seen.last) seen = { last: found, atMs: nowMs };
      if (nowMs - seen.atMs > SILENT_MS) {
        const text = `a stream stands still at ${found} of ${last} for ${SILENT_MS} ms`;
        throw new LockstepError('timeout', text);
      }
      await sleep(LOOK_EVERY_MS);
    }
  }
}

function perSecond(messages: number, ms: number): number {
  return (messages * 1_000) / ms;
}
