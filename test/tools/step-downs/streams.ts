/** An origin and its mirror on three servers. Lost messages and requests are sent again. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection, PubAck, StreamInfo } from 'nats';
import { toErrorData } from '../../../src/base/errors.js';

export const PAYLOAD_BYTES = 128;
const BATCH_MESSAGES = 2_000;
const ANSWER_WITHIN_MS = 20_000;
/** A stored message is acknowledged at once. After this long, a change of leader has lost it. */
const STORED_WITHIN_MS = 5_000;
const POLL_MS = 20;
/** Several times as long as servers need to elect a leader and to replace a lost consumer. */
const PROGRESS_WITHIN_MS = 120_000;

export class Streams {
  readonly #client: NatsConnection;

  constructor(client: NatsConnection) {
    this.#client = client;
  }

  /** Stores at least `count` messages in ORDERS, waits until MR has them, and returns how many. */
  async fill(count: number): Promise<number> {
    await this.#create('ORDERS', { subjects: ['orders.>'] });
    await this.#create('MR', { mirror: { name: 'ORDERS' } });
    const stored = await reach('ORDERS', count, (last) => this.#publish(last, count));
    return reach('MR', stored, () => this.#poll('MR'));
  }

  /** Steps the mirror's leader down and returns its name, or null if a request failed. */
  async stepDown(): Promise<string | null> {
    try {
      const { cluster } = await this.#ask<StreamInfo>('STREAM.INFO.MR');
      await this.#ask('STREAM.LEADER.STEPDOWN.MR');
      return cluster?.leader ?? 'unknown';
    } catch {
      return null;
    }
  }

  /** Retries are safe: creating a stream is idempotent. */
  async #create(name: string, config: object): Promise<void> {
    const stream = { name, storage: 'file', num_replicas: 3, ...config };
    await reach(`creating ${name}`, 1, () =>
      this.#ask(`STREAM.CREATE.${name}`, stream).then(() => 1),
    );
  }

  /** Publishes a batch and returns the last sequence. The next batch makes up for lost messages. */
  async #publish(last: number, count: number): Promise<number> {
    const end = Math.min(last + BATCH_MESSAGES, count);
    for (let seq = last + 1; seq < end; seq++) this.#client.publish(...messageOf(seq));
    const ack = await this.#client
      .request(...messageOf(end), { timeout: STORED_WITHIN_MS })
      .then((answer) => answer.json<PubAck>())
      .catch(() => null);
    return ack !== null && ack.seq > 0 ? ack.seq : this.#poll('ORDERS');
  }

  /** Returns the stream's last sequence after a pause. */
  async #poll(stream: string): Promise<number> {
    await sleep(POLL_MS);
    return (await this.#ask<StreamInfo>(`STREAM.INFO.${stream}`)).state.last_seq;
  }

  async #ask<T>(subject: string, body: object = {}): Promise<T> {
    const options = { timeout: ANSWER_WITHIN_MS };
    const reply = await this.#client.request(`$JS.API.${subject}`, JSON.stringify(body), options);
    const answer = reply.json<T & { error?: { description: string } }>();
    if (answer.error !== undefined) throw new Error(`${subject}: ${answer.error.description}`);
    return answer;
  }
}

function messageOf(seq: number): [subject: string, payload: Uint8Array] {
  const payload = Buffer.alloc(PAYLOAD_BYTES);
  payload.writeUInt32BE(seq);
  return [`orders.${seq % 100}`, payload];
}

/** Repeats `step` until its result reaches the target. Throws if the result stops rising. */
async function reach(
  name: string,
  target: number,
  step: (last: number) => Promise<number>,
): Promise<number> {
  let last = 0;
  let lastError = 'none';
  let roseAt = performance.now();
  while (last < target) {
    const now = await step(last).catch((error: unknown) => {
      lastError = toErrorData(error).message;
      return sleep(POLL_MS, last);
    });
    if (now > last) [last, roseAt] = [now, performance.now()];
    else if (performance.now() - roseAt > PROGRESS_WITHIN_MS) {
      throw new Error(`${name} is stuck at ${last} of ${target}; last error: ${lastError}`);
    }
  }
  return last;
}
