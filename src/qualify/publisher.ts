/** Publishes unique messages to one stream. No message is ever sent a second time. */
import { toErrorData } from '../base/errors.js';
import type { Prng } from '../base/prng.js';
import { passes } from '../io/waits.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { publishOnce } from '../nats/jetstream/publish.js';
import { filled } from './config.js';
import { SIZE_MIN, type Ledger, type Published } from './ledger.js';
import type { Workload } from './plan.js';

const ANSWER_WITHIN_MS = 5_000;
const TICK_MIN_MS = 20;
/** While this many messages wait for a response, new ones are left out. */
const PENDING_MAX = 256;
/** One message in this many gets a subject of its own. */
const UNIQUE_EVERY = 5;

export class Publisher {
  readonly #admin: JetStreamAdmin;
  readonly #ledger: Ledger;
  readonly #workload: Workload;
  readonly #prng: Prng;
  /** The latest message on each subject that `mark` got acknowledged. */
  markers: readonly Published[] = [];
  /** Whether a message other than a marker was acknowledged. */
  hasLoadStored = false;
  lastError = 'no response';

  constructor(admin: JetStreamAdmin, ledger: Ledger, workload: Workload, prng: Prng) {
    this.#admin = admin;
    this.#ledger = ledger;
    this.#workload = workload;
    this.#prng = prng;
  }

  /**
   * Publishes at the workload's rate until the signal, and then waits for the responses. A late
   * tick is not made up for, so that a busy machine does not turn the load into bursts.
   *
   * @param onStarted  called when the first message has its outcome
   */
  async run(signal: AbortSignal, onStarted: () => void): Promise<void> {
    const { rate, sizes } = this.#workload;
    const perTick = Math.ceil((rate * TICK_MIN_MS) / 1_000);
    const pending = new Set<Promise<void>>();
    for (let nth = 0; await passes((1_000 * perTick) / rate, signal);) {
      for (let left = perTick; left > 0 && pending.size < PENDING_MAX; left--) {
        const [subject, size] = [this.#nextSubject(nth++), this.#prng.pick('size', sizes)];
        const sent: Promise<void> = this.#publish(subject, size).then(({ seq }) => {
          this.hasLoadStored ||= seq !== null;
          pending.delete(sent);
          onStarted();
        });
        pending.add(sent);
      }
    }
    await Promise.all(pending);
  }

  /**
   * Publishes one small message on each subject, so that every mirror gets one. False: the stream
   * did not acknowledge them all.
   */
  async mark(): Promise<boolean> {
    const markers: Published[] = [];
    for (const subject of new Set(this.#workload.subjects)) {
      const message = await this.#publish(subject, SIZE_MIN);
      if (message.seq === null) return false;
      markers.push(message);
    }
    this.markers = markers;
    return true;
  }

  /** A limit for each subject never removes the only message of one, so its loss shows. */
  #nextSubject(nth: number): string {
    const { subjects, wildcards } = this.#workload;
    const subject = this.#prng.pick('subject', subjects);
    if (wildcards.length === 0 || nth % UNIQUE_EVERY !== 0) return subject;
    return filled(this.#prng.pick('wildcard', wildcards), `once${nth}`);
  }

  async #publish(subject: string, size: number): Promise<Published> {
    const message = this.#ledger.add(subject, size, Date.now());
    const text = { subject, payload: this.#ledger.payloadOf(message) };
    try {
      message.seq = (await publishOnce(this.#admin.connection, text, ANSWER_WITHIN_MS)).seq;
    } catch (error) {
      this.lastError = toErrorData(error).message;
    }
    return message;
  }
}
