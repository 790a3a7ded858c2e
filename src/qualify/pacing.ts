/** Changes the pace of the load at two faults, where an even one would hide a bug. */
import { pushAll } from '../base/collections.js';
import { settlesWithin } from '../io/waits.js';
import { isInMemory, replicasOf, writesLate } from './config.js';
import { SIZE_MIN } from './ledger.js';
import type { StreamFaultPlan } from './plan.js';
import type { TestedStream } from './stream.js';

/**
 * Each follows the response to the one before. A server that delays its writes waits while more come, for
 * some 15 ms at most. Upstream: filestore.go, flushLoop.
 */
const BURST = { messages: 5, withinMs: 100 };
/**
 * A leader sends a heartbeat after one or two idle seconds, and gives up after ten without a quorum. The others
 * elect nobody in the first four. Upstream: raft.go, hbInterval, lostQuorumInterval and minElectionTimeout.
 */
const PAUSE = { afterMs: 1_000, forMs: 2_500 };
/** In a shorter partition, the pause would leave too few writes. */
const PARTITION_MIN_MS = 10_000;

type Stream = Pick<TestedStream, 'name' | 'config' | 'origin'> & {
  readonly publisher: Pick<TestedStream['publisher'], 'publish' | 'nextSubject' | 'pausedUntilMs'>;
};

export class Pacing implements AsyncDisposable {
  readonly #streams: readonly Stream[];
  readonly #sent: Promise<unknown>[] = [];
  readonly #timers: NodeJS.Timeout[] = [];

  constructor(streams: readonly Stream[]) {
    this.#streams = streams.filter(({ origin }) => origin === null);
  }

  /**
   * A server that acknowledges before it writes loses only its last millisecond, in which the load rarely has a
   * message. So a kill that can take every copy follows an acknowledgement at once.
   */
  async beforeKill({ action: { kind }, streams: names }: StreamFaultPlan): Promise<void> {
    if (kind !== 'kill' && kind !== 'killAll') return;
    const exposed = this.#streams.filter(
      ({ name, config, publisher }) =>
        names.includes(name) &&
        (kind === 'killAll' || replicasOf(config) === 1) &&
        !isInMemory(config) &&
        !writesLate(config) &&
        Date.now() >= publisher.pausedUntilMs,
    );
    const untilMs = performance.now() + BURST.withinMs;
    const bursts = exposed.map(async ({ publisher }) => {
      for (let left = BURST.messages; left > 0 && performance.now() < untilMs; left--)
        await publisher.publish(publisher.nextSubject(), SIZE_MIN);
    });
    pushAll(this.#sent, bursts);
    await settlesWithin(BURST.withinMs, Promise.all(bursts));
  }

  /** Call it when a fault has begun. A leader that is cut off may not commit its open writes at a heartbeat. */
  inPartition({ action }: StreamFaultPlan): void {
    if (action.kind !== 'partition' || (action.forMs ?? Infinity) < PARTITION_MIN_MS) return;
    const pause = (): void => {
      for (const { publisher } of this.#streams.filter(({ config }) => replicasOf(config) > 1))
        publisher.pausedUntilMs = Math.max(publisher.pausedUntilMs, Date.now() + PAUSE.forMs);
    };
    this.#timers.push(setTimeout(pause, PAUSE.afterMs));
  }

  /** Waits for the responses to its messages. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const timer of this.#timers) clearTimeout(timer);
    await Promise.all(this.#sent);
  }
}
