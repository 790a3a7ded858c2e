/**
 * Publishes on one subject, and every third message with `Nats-Rollup: sub`. A rollup removes the
 * earlier messages of its subject from every replica, and nothing else.
 */
import { maxOf } from '../../base/collections.js';
import type { Published } from '../ledger.js';
import type { Obstacle } from '../symptoms.js';
import { ownSubject, revivedIn, without, withoutOwnSubjects } from './rules.js';
import type { Client, Context, Seen, Workload } from './workload.js';

const PLAIN_MESSAGES = 2;

export const rollups: Workload = {
  topic: 'rollups',
  needs: { allow_rollup_hdrs: true },
  unfit: (config, isCopied) =>
    without('allow_rollup_hdrs', config, isCopied) ?? withoutOwnSubjects(config),
  clientOf: (context) => new Rollups(context),
};

class Rollups implements Client {
  confirmed = 0;
  readonly load = { everyMs: 700, atOnce: 1, step: () => this.#step() };
  readonly #context: Context;
  readonly #subject: string;
  readonly #rollups: Published[] = [];

  constructor(context: Context) {
    this.#context = context;
    this.#subject = ownSubject(context.configs()[0]!, 'rollup')!;
  }

  releasedMs(seq: number, message: Published | null): number {
    if (message?.subject !== this.#subject) return Infinity;
    const { passedUntilMs } = this.#context.disturbances;
    const mayFollow = (rollup: Published): boolean =>
      rollup.seq === null
        ? rollup !== message && passedUntilMs(rollup.sentMs) >= message.sentMs
        : rollup.seq > seq;
    return this.#rollups.find(mayFollow)?.sentMs ?? Infinity;
  }

  audit(seen: Seen): Obstacle[] {
    const last = maxOf(this.#rollups.map((rollup) => seen.seqOf(rollup) ?? 0));
    // A copy that is behind has not come to the rollup yet.
    const copies = seen.copies.filter(({ upTo }) => upTo >= last);
    return revivedIn(
      { ...seen, copies },
      'a rollup',
      (seq, { subject }) => subject === this.#subject && seq < last,
    );
  }

  async #step(): Promise<string | null> {
    const { publisher } = this.#context;
    for (let left = PLAIN_MESSAGES; left > 0; left--) {
      const { failure } = await publisher.send(this.#subject, {});
      if (failure !== null) return failure;
    }
    const { message, failure } = await publisher.send(this.#subject, { 'Nats-Rollup': 'sub' });
    this.#rollups.push(message);
    if (failure === null) this.confirmed++;
    return failure;
  }
}
