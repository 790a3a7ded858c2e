/**
 * Publishes atomic batches. A batch is stored whole and in a row, or not at all, and never without
 * its commit. Upstream: jetstream_batching.go.
 */
import { counted, grouped } from '../../base/text.js';
import type { Published } from '../ledger.js';
import { proven, type Obstacle } from '../symptoms.js';
import { asQueue, excludes, without } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const LENGTH = { min: 2, max: 5 };
/** A server keeps 50 open batches of a stream, each for 10 s. */
const EVERY_MS = 500;

export const batches: Workload = {
  topic: 'atomic batches',
  needs: { allow_atomic: true },
  unfit: (config, isCopied) => without('allow_atomic', config, isCopied) ?? asQueue(config),
  clientOf: (context) => new Batches(context),
};

interface Batch {
  readonly messages: Published[];
  readonly hasCommit: boolean;
}

class Batches implements Client {
  confirmed = 0;
  readonly load = { everyMs: EVERY_MS, atOnce: 1, step: () => this.#step() };
  readonly #context: Context;
  readonly #batches: Batch[] = [];
  #stepsSinceFaults = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  audit(seen: Seen): Obstacle[] {
    const torn = this.#batches.flatMap(({ messages, hasCommit }) => {
      const at = messages.findIndex((message) => seen.seqOf(message) !== null);
      if (at === -1) return [];
      const seq = seen.seqOf(messages[at]!)!;
      const isMisplaced = (message: Published, nth: number): boolean => {
        const [own, due] = [seen.seqOf(message), seq - at + nth];
        return own === null ? excludes(seen, due, [message]) : own !== due;
      };
      return !hasCommit || messages.some(isMisplaced) ? seq : [];
    });
    return proven(
      'torn',
      'batches',
      torn,
      (seq, amount) =>
        `it has stored a part of an atomic batch ${counted(amount, 'time')}, first at ${grouped(seq)}`,
    );
  }

  async #step(): Promise<string | null> {
    const { publisher, ledger, prng, disturbances } = this.#context;
    if (disturbances.areOn ? prng.chance('abandon', 1, 8) : this.#stepsSinceFaults++ === 0)
      this.#begin(false);
    const { messages, headers } = this.#begin(true);
    const commit = { ...headers, 'Nats-Batch-Commit': '1' };
    const { message, failure } = await publisher.send(publisher.nextSubject(), commit);
    const { seq } = message;
    if (seq !== null) {
      for (const [at, each] of messages.entries())
        ledger.acknowledge(each, seq - messages.length + at);
      this.confirmed++;
    }
    messages.push(message);
    return failure;
  }

  /** Sends all messages of a batch but the last. Returns them, and the headers of the last. */
  #begin(hasCommit: boolean): { messages: Published[]; headers: Record<string, string> } {
    const { prng, publisher } = this.#context;
    const id = `batch-${this.#batches.length}`;
    const headersOf = (at: number): Record<string, string> => {
      return { 'Nats-Batch-Id': id, 'Nats-Batch-Sequence': String(at + 1) };
    };
    const length = prng.between('length', LENGTH.min, LENGTH.max) - 1;
    const messages = Array.from({ length }, (_, at) =>
      publisher.post(publisher.nextSubject(), headersOf(at)),
    );
    this.#batches.push({ messages, hasCommit });
    return { messages, headers: headersOf(length) };
  }
}
