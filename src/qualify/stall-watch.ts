/** The waits of one stream after the faults. Each step forward starts the limit on progress again. */
import { sumOf } from '../base/collections.js';
import { toErrorData } from '../base/errors.js';
import { duration, grouped } from '../base/text.js';
import { passes, refuseIfEnded } from '../io/waits.js';
import { API_ERROR } from '../nats/assumptions.js';
import type { JetStreamAdmin } from '../nats/jetstream/admin.js';
import { apiErrorOf } from '../nats/jetstream/requests.js';
import { POLL_MS, type ClusterMonitor } from '../testbed/monitor.js';
import { stallLimitOf, type StallLimits } from './stall-limits.js';
import type { TestedStream } from './stream.js';
import { THOUSANDTHS, VERDICTS, type Obstacle } from './symptoms.js';
import { UNCONFIRMED } from './untested.js';

export interface RecoveryOptions {
  readonly admin: JetStreamAdmin;
  readonly monitor: ClusterMonitor;
  readonly stallAtMostMs: StallLimits;
  readonly signal: AbortSignal;
  /** Called with what a stream is waiting for; null: that wait is over. */
  readonly onWait?: (stream: string, seen: string | null) => void;
}

export class StallWatch {
  /** How many waits have ended well after a failed attempt. */
  retried = 0;
  readonly #stream: TestedStream;
  readonly #options: RecoveryOptions;

  constructor(stream: TestedStream, options: RecoveryOptions) {
    this.#stream = stream;
    this.#options = options;
  }

  orUnavailable(attempt: Promise<Obstacle | null>): Promise<Obstacle | null> {
    return attempt.catch((error: unknown) => this.unavailable(toErrorData(error).message));
  }

  /** @param extent  by default all, because no later step can succeed */
  async unavailable(
    text: string,
    extent: Pick<Obstacle, 'parts' | 'amount'> = {
      parts: ['requests', 'load', ...this.#stream.workloads.keys()],
      amount: THOUSANDTHS,
    },
  ): Promise<Obstacle> {
    return (await this.vanished()) ?? { symptom: 'unavailable', ...extent, text };
  }

  /** Null: a server may still have the stream. */
  async vanished(): Promise<Obstacle | null> {
    const { admin, monitor } = this.#options;
    const { name } = this.#stream;
    const error = await admin.streamInfo(name).then(() => null, apiErrorOf);
    const hasNoCopy = monitor.answersEverywhere && monitor.copiesOf(name).size === 0;
    if (error !== API_ERROR.streamNotFound && !hasNoCopy) return null;
    const last = grouped(monitor.furthest(name).last);
    return {
      symptom: 'vanished',
      amount: 1,
      parts: ['every replica'],
      text: `no server has it; it had reached ${last}`,
    };
  }

  /** How far all its copies have come. @param upTo  later sequences do not count */
  readonly stored = (upTo: number): number =>
    sumOf([...this.#options.monitor.copiesOf(this.#stream.name).values()], ({ last }) =>
      Math.min(last, upTo),
    );

  /**
   * The progress of its copies toward what one of them has now, or toward this later sequence. What
   * the others store beyond that, such as delete markers, must not hide a copy that stands still.
   */
  towards(seq: number | null = null): () => number {
    const { last } = this.#options.monitor.furthest(this.#stream.name);
    return () => this.stored(Math.max(last, seq ?? 0));
  }

  /**
   * Errors: interrupted.
   *
   * @param timerMs  replaces the stream's limit, for what only a slow timer of the servers does
   */
  async until(
    attempt: () => Promise<Obstacle | null>,
    progressOf = this.towards(),
    timerMs?: number,
  ): Promise<Obstacle | null> {
    const { monitor, signal, onWait, stallAtMostMs: limits } = this.#options;
    const stream = this.#stream;
    const stallAtMostMs = timerMs ?? stallLimitOf(stream, limits);
    const now = (): number => performance.now() - monitor.lateMs;
    let best = { progress: -Infinity, atMs: now() };
    let longestMs = 0;
    let wasViolated = false;
    for (let failures = 0; ; failures++) {
      const startedMs = now();
      longestMs = Math.max(longestMs, startedMs - best.atMs);
      const obstacle = await attempt();
      onWait?.(stream.name, obstacle?.isFinal === true ? null : (obstacle?.text ?? null));
      if (obstacle?.isFinal === true) return obstacle;
      if (obstacle === null) {
        if (failures > 0) this.retried++;
        if (wasViolated) stream.untested.push(UNCONFIRMED);
        if (timerMs === undefined) stream.stallMs = Math.max(stream.stallMs, longestMs);
        return null;
      }
      wasViolated ||= VERDICTS[obstacle.symptom] === 'violated';
      const progress = progressOf();
      if (progress > best.progress) best = { progress, atMs: now() };
      if (startedMs > best.atMs + stallAtMostMs) {
        onWait?.(stream.name, null);
        return { ...obstacle, text: `after ${duration(stallAtMostMs)} ${obstacle.text}` };
      }
      await passes(POLL_MS, signal);
      refuseIfEnded(signal);
    }
  }
}
