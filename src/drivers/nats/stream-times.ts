/** The time of a gap and of one commit, on nats-servers that lockstep started. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { LockstepError } from '../../base/errors.js';
import { slotsOf } from '../../base/member.js';
import { openConnection } from '../../nats/connect/connection.js';
import { JetStreamAdmin } from '../../nats/jetstream/admin.js';
import { placed } from '../../nats/jetstream/placement.js';
import { publishFirst, publishOnce } from '../../nats/jetstream/publish.js';
import { refuseIfEnded } from '../../io/waits.js';
import { lastOn, type Deployment } from './deployment.js';

export interface TimedWork {
  readonly replicas: number;
  /** Bytes of payload. */
  readonly size: number;
  /** Sequences of the gap. */
  readonly gap: number;
}

const SUBJECT = 'bench';
const LOOK_EVERY_MS = 10;
const MIRRORED_WITHIN_MS = 120_000;

export class StreamTimes implements AsyncDisposable {
  readonly #site: Deployment;
  readonly #work: TimedWork;
  readonly #signal: AbortSignal;
  readonly #connection: NatsConnection;
  readonly #admin: JetStreamAdmin;

  private constructor(
    site: Deployment,
    work: TimedWork,
    signal: AbortSignal,
    connection: NatsConnection,
  ) {
    this.#site = site;
    this.#work = work;
    this.#signal = signal;
    this.#connection = connection;
    this.#admin = new JetStreamAdmin(connection, site.settings);
  }

  static async open(site: Deployment, work: TimedWork, signal: AbortSignal): Promise<StreamTimes> {
    return new StreamTimes(site, work, signal, await openConnection(site.settings, signal));
  }

  /** From the message after a gap until every replica holds it. Errors: timeout, interrupted. */
  async gapMs(): Promise<number> {
    const { names, placing } = this.#site;
    const seq = this.#work.gap + 2;
    await this.#create({ name: names.origin, subjects: [SUBJECT], ...placing.origin });
    await this.#create({ name: names.mirror, mirror: { name: names.origin }, ...placing.mirror });
    await this.#publish(publishFirst);
    await this.#mirrored(1);
    // A purge beyond the end moves the next sequence, so nothing has to be published for the gap.
    await this.#admin.purge(names.origin, { seq });
    const beganMs = performance.now();
    await this.#publish();
    await this.#mirrored(seq);
    return performance.now() - beganMs;
  }

  /** From a publish to a replicated stream until its acknowledgement, the client included. */
  async commitsMs(rate: number, seconds: number): Promise<number[]> {
    const { names, placing } = this.#site;
    await this.#create({ name: names.origin, subjects: [SUBJECT], ...placing.mirror });
    await this.#publish(publishFirst);
    const times: number[] = [];
    while (times.length < rate * seconds) {
      await sleep(1_000 / rate);
      const beganMs = performance.now();
      await this.#publish();
      times.push(performance.now() - beganMs);
    }
    return times;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#connection.close();
  }

  #create(config: Parameters<JetStreamAdmin['createStream']>[0]): Promise<void> {
    return placed(() => this.#admin.createStream({ storage: 'file', ...config }), this.#signal);
  }

  async #publish(publish: typeof publishFirst = publishOnce): Promise<void> {
    refuseIfEnded(this.#signal);
    const message = { subject: SUBJECT, payload: new Uint8Array(this.#work.size) };
    await publish(this.#connection, message, this.#site.settings.timeoutMs, this.#signal);
  }

  async #mirrored(seq: number): Promise<void> {
    const untilMs = performance.now() + MIRRORED_WITHIN_MS;
    while (performance.now() < untilMs) {
      refuseIfEnded(this.#signal);
      const looks = slotsOf(this.#work.replicas).map((slot) => lastOn(this.#site, slot));
      if ((await Promise.all(looks)).every((last) => last === seq)) return;
      await sleep(LOOK_EVERY_MS);
    }
    const text = `the mirror did not reach sequence ${seq} within ${MIRRORED_WITHIN_MS} ms`;
    throw new LockstepError('timeout', text);
  }
}
